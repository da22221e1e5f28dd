/*
 * How a member is installed. Pure. templates/exec/peer.sh prints these sections, in which ENTRY is "MODE OWNER GROUP PATH":
 *
 *   account USER, groups          the groups of the account follow, and those of the server
 *   cwd, launcher, java PATH      of the server
 *   arguments, variables          one on each line; only the variables that a launcher or Java reads
 *   service NAME                  its unit or init script
 *   by-hand OPEN-FILES            it has neither; the command that zkServer.sh would run without the caller's flags follows
 *   unit, drop-in, init-script, variable-file, file ENTRY    the content follows
 *   conf, directory ENTRY         the directory of its configuration, and others that it needs
 *   private, needed PATH          a file that the service reads, or the server, and that is not copied
 *   program PATH                  an executable file in the commands that start the unit
 */
import { posix } from 'node:path'
import { type Section, utf8 } from '../../../net/remote/frame.ts'
import { shellWords } from '../../../support/shell-words.ts'

export interface Attributes {
  /** In octal. */
  readonly mode: string
  readonly owner: string
  readonly group: string
}

export interface PeerEntry extends Attributes {
  readonly path: string
}

export const FILE_ROLES = ['unit', 'drop-in', 'init-script', 'variable-file', 'file'] as const

export interface PeerFile extends PeerEntry {
  readonly role: (typeof FILE_ROLES)[number]
  /** One character per byte. */
  readonly text: string
}

/** A server that has no unit and no init script. */
export interface ByHand {
  readonly openFiles: string
  /** The words of the command that the launcher derives from its files and `variables` alone. */
  readonly plainCommand: readonly string[]
}

/** Arguments, variables and files may contain secrets. */
export interface Peer {
  readonly id: number
  readonly config: string
  readonly user: string
  /** The groups of the account. The first is its primary group. */
  readonly memberOf: readonly string[]
  /** Those of the server, which its unit may extend. */
  readonly groups: readonly string[]
  readonly cwd: string
  readonly launcher: string | undefined
  readonly java: string | undefined
  /** The command line of its JVM. Empty if it is unknown. */
  readonly command: readonly string[]
  readonly variables: ReadonlyMap<string, string>
  /** Undefined if it was started by hand. */
  readonly unit: string | undefined
  readonly byHand: ByHand | undefined
  readonly files: readonly PeerFile[]
  readonly confDir: PeerEntry
  /** The attributes of zoo.cfg and the files beside it, by name. */
  readonly confFiles: ReadonlyMap<string, Attributes>
  readonly directories: readonly PeerEntry[]
  /** The files of the service that only their owner may read. */
  readonly privateFiles: readonly string[]
  /** The files that its JVM flags name, such as agents and JAAS files. */
  readonly neededFiles: readonly string[]
  /** The executable files that its unit needs for a start, copied or not. */
  readonly programs: readonly string[]
}

/** A server has no use for the groups that make a login an administrator. */
const ADMIN_GROUPS = ['sudo', 'wheel', 'admin', 'adm', 'docker', 'lxd']

type Received = Pick<Section, 'kind' | 'detail' | 'body'>

/** Parses an ENTRY such as "640 root zookeeper /etc/zookeeper/zoo.cfg". The path may contain spaces. */
function entryOf(detail: string): PeerEntry {
  const [mode = '', owner = '', group = '', ...path] = detail.split(' ')
  return { mode, owner, group, path: posix.resolve('/', path.join(' ')) }
}

/** Undefined unless the member has a service or a launcher that can be copied. */
export function parsePeer(
  sections: readonly Received[],
  { id, config, confNames }: Pick<Peer, 'id' | 'config'> & { readonly confNames: readonly string[] },
): Peer | undefined {
  const sectionsOf = (kind: string): readonly Received[] => sections.filter((section) => section.kind === kind)
  const details = (kind: string): readonly string[] => [...new Set(sectionsOf(kind).map(({ detail }) => detail))]
  const firstDetail = (kind: string): string | undefined => details(kind)[0] || undefined
  const lines = (kind: string): readonly string[] =>
    utf8(sectionsOf(kind)[0]?.body ?? '')
      .split('\n')
      .filter(Boolean)

  const files = FILE_ROLES.flatMap((role) =>
    sectionsOf(role).map((section): PeerFile => ({ ...entryOf(section.detail), role, text: section.body })),
  )
  const hasService = files.some(({ role }) => role === 'unit' || role === 'init-script')
  const isByHand = sectionsOf('by-hand').length > 0
  const [primaryGroup, ...otherGroups] = lines('account')
  if (primaryGroup === undefined || !(hasService || isByHand)) return undefined

  const launcher = firstDetail('launcher')
  const plainCommand = shellWords(lines('by-hand').at(-1) ?? '').words
  // A service can add groups to those of the account. A server that was started by hand only inherited its caller's.
  const serviceGroups = lines('groups').filter((name) => hasService && !otherGroups.includes(name))
  // systemd knows the init scripts zookeeper and zookeeper.sh as zookeeper.service.
  const unit = firstDetail('service')?.replace(/(\.sh|\.service)?$/, '.service')
  return {
    id,
    config: posix.normalize(config),
    user: firstDetail('account')!,
    memberOf: [primaryGroup, ...otherGroups.filter((name) => !ADMIN_GROUPS.includes(name))],
    groups: serviceGroups,
    cwd: firstDetail('cwd') ?? '/',
    launcher: launcher && posix.normalize(launcher),
    java: firstDetail('java'),
    command: lines('arguments'),
    variables: new Map(lines('variables').map(parseVariable)),
    unit,
    byHand: isByHand ? { openFiles: firstDetail('by-hand') ?? 'infinity', plainCommand } : undefined,
    files,
    confDir: entryOf(firstDetail('conf') ?? ''),
    // Each configuration file has a section that is named after it, with its ENTRY as the detail.
    confFiles: new Map(confNames.flatMap((name) => details(name).map((text) => [name, entryOf(text)] as const))),
    directories: details('directory').map(entryOf),
    privateFiles: details('private'),
    neededFiles: details('needed'),
    programs: details('program').map(posix.normalize),
  }
}

function parseVariable(line: string): [name: string, value: string] {
  return [line.split('=', 1)[0]!, line.slice(line.indexOf('=') + 1)]
}

const CLASS_PATH_OPTION = /^--?(cp|class-?path)(=|$)/

/** `@FILE` names a file with further options. */
const isOption = (word: string): boolean => word.startsWith('-') || word.startsWith('@')

/** The options of a JVM without its class path. An option with a separate value becomes one word. */
export function jvmOptions(command: readonly string[]): readonly string[] {
  const mainClassIndex = command.findIndex((word) => word.startsWith('org.apache.zookeeper.server.'))
  if (mainClassIndex < 0) return []
  const words = command.slice(1, mainClassIndex)
  return words.flatMap((word, i) => {
    if (!isOption(word) || CLASS_PATH_OPTION.test(word)) return []
    const nextWord = words[i + 1]
    const hasSeparateValue = word.startsWith('--') && nextWord !== undefined && !isOption(nextWord)
    return hasSeparateValue ? `${word}=${nextWord}` : word
  })
}
