/*
 * A new server's service and install script. The service comes from the first of these that is available:
 *
 * 1. A peer: a member whose host was inspected, so that its service, files and accounts can be copied.
 * 2. The text of a member's unit, with the paths adapted.
 * 3. The template, which --zookeeper-home always selects.
 */

import { posix } from 'node:path'
import type { SiteFile } from '../../../change/install/site.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { joinerFinding } from '../../../config/joiner/findings.ts'
import type { CopiedText } from '../../../config/joiner/host-findings.ts'
import { settingOf } from '../../../config/member.ts'
import { startedUnit } from '../../../ensemble/supervisor/systemctl.ts'
import { packagedScript } from '../../../net/remote/script.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'
import {
  APACHE_LAUNCHER,
  CONFIG_NAME,
  configPathOf,
  DEFAULT_HOME,
  DEFAULT_USER,
  type Installer,
  type InstallPaths,
  installScript,
  plainRequirements,
  quoteForUnit,
  type Requirements,
  serviceUnit,
} from '../generate/service.ts'
import { byHandCommands, byHandFiles } from './by-hand.ts'
import { adaptedText, copyOf, instanceMoves, type Moves, type ServiceCopy } from './copy.ts'
import type { GeneratedJoiner } from './member-files.ts'
import type { Peer } from './peer.ts'
import { peerRequirements } from './peer-requirements.ts'
import { serviceFunctions } from './service-functions.ts'
import type { Source } from './source.ts'

/** A unit of which only the text is known. */
export interface MemberUnit {
  readonly text: string
  /** The path of the member's zoo.cfg on its own host. */
  readonly config: string
}

export interface ServiceInputs {
  readonly source: Source
  /** If set, the unit comes from the template even if a member has one. */
  readonly zookeeperHome: string | undefined
  /** The source is the installation that the files replace. */
  readonly hasOwnSettings?: boolean
}

type Target = Required<Omit<InstallPaths, 'commands'>>

/** The part of an installer that depends on where its service comes from. */
interface Service extends Pick<Installer, 'user' | 'requires' | 'origin' | 'commands' | 'fallbackCommands'> {
  readonly files: readonly SiteFile[]
  readonly copy: ServiceCopy
}

export const DEFAULT_UNIT = 'zookeeper.service'
const OPEN_FILES = 65_536
const SERVICE_COMMAND = /\bservice +([\w.@-]+) +(?:re)?start\b/
/** Captures the program in a value of ExecStart, after systemd's prefix characters and an opening quote. */
const EXEC_START_PROGRAM = /^[-@+!"]*(\/[^\s"]+)/

/** The unit that a server's commands control, such as `sudo systemctl restart zookeeper@{id}`. */
export function unitOf({ id, restart, start }: InventoryServer): string | undefined {
  const commands = `${restart?.command ?? ''};${start?.command ?? ''}`.replaceAll('{id}', String(id))
  const name = startedUnit(commands) ?? SERVICE_COMMAND.exec(commands)?.[1]
  if (name === undefined || name.includes('{')) return undefined
  return name.endsWith('.service') ? name : `${name}.service`
}

/** The member whose installation is copied. */
export function peerOf({ source, zookeeperHome }: ServiceInputs): Peer | undefined {
  return zookeeperHome === undefined ? source.peer : undefined
}

/** The files that a new server gets from the member, besides zoo.cfg. */
export function copiedTexts(inputs: ServiceInputs): readonly CopiedText[] {
  const companions = inputs.source.companions.map(({ name, bytes }) => ({ path: name, text: `${Buffer.from(bytes)}` }))
  return [...companions, ...(peerOf(inputs)?.files ?? [])]
}

const privateFileOf = ({ source }: ServiceInputs): string | undefined =>
  source.companions.find(({ isPrivate }) => isPrivate)?.name

const hasInitScript = ({ files }: Peer): boolean => files.some(({ role }) => role === 'init-script')

/**
 * The peer's unit, with the new id in place of its own. An instance keeps its name unless `confDir` differs from the
 * peer's, because its paths may depend on that name.
 */
export function unitLike(peer: Peer | undefined, id: bigint, confDir: string): string | undefined {
  if (peer?.unit === undefined) return undefined
  const keepsName = hasInitScript(peer) || (peer.unit.includes('@') && confDir === peer.confDir.path)
  if (keepsName) return peer.unit
  const trailingPeerId = new RegExp(`(?<=[-_@a-z])${peer.id}(?=\\.service$)`)
  return peer.unit.replace(trailingPeerId, String(id))
}

/** With `bundle`, the script also installs a restored tree, and keeps the old data under that undo id. */
export function installerOf(
  joiner: Omit<GeneratedJoiner, 'directory'>,
  inputs: ServiceInputs,
  bundle?: string,
): Installer {
  const { own, unit } = joiner
  const sourcePeer = peerOf(inputs)
  // An init script can start only the server that it was written for.
  const isForOtherServer = sourcePeer !== undefined && hasInitScript(sourcePeer) && sourcePeer.unit !== unit
  const peer = isForOtherServer ? undefined : sourcePeer
  const target = targetOf(joiner, inputs)
  const { confDir, dataDir, logDir } = target
  const names = joiner.files.flatMap(({ name }) => (name === 'myid' ? [] : [name]))
  const confPaths = new Map(
    names.map((name) => [name, name === CONFIG_NAME ? configPathOf(target) : `${confDir}/${name}`]),
  )
  const { copy, files, ...service } =
    peer === undefined ? unitService(target, inputs, bundle) : peerService(peer, joiner, target, inputs, confPaths)

  const hasOwnSettings = String(inputs.hasOwnSettings ?? false)
  const restoreValues = bundle === undefined ? {} : { bundle, hasOwnSettings, swap: packagedScript('swap').trimEnd() }
  const template = bundle === undefined ? 'config/install-joiner.sh' : 'config/install-restored.sh'
  const script = installScript(template, {
    ...restoreValues,
    id: String(own.id),
    confDir: quoted(confDir),
    dataDir: quoted(dataDir),
    logDir: quoted(logDir),
    unit: quoted(unit),
    user: quoted(service.user),
    confFiles: names.join(' '),
    service: serviceFunctions(copy, target.configName, service.requires.groups, privateFileOf(inputs)),
  })

  // The staged name of each file that is always installed, by its path on the host.
  const destinations = new Map([
    ...[...confPaths].map(([name, path]) => [path, name] as const),
    ...copy.files.filter(({ unless }) => unless === undefined).map(({ path, name }) => [path, name] as const),
  ])
  const stagedFiles = [...joiner.files, ...files, { name: 'install.sh', bytes: Buffer.from(script) }]
  return { ...target, ...service, line: own.line, files: stagedFiles, destinations }
}

/** The server resolves relative paths against its working directory. */
function targetOf({ own, paths, unit }: Omit<GeneratedJoiner, 'directory'>, inputs: ServiceInputs): Target {
  const sourceMember = inputs.source.members[0]!
  // A leading dash tells systemd to ignore a missing directory.
  const unitDirectory = directives(copiedUnit(inputs), 'WorkingDirectory').at(-1)?.replace(/^-/, '')
  const cwd = peerOf(inputs)?.cwd ?? unitDirectory ?? ''
  const absolute = (path: string): string => posix.resolve('/', cwd, path)
  const confDir = absolute(paths.confDir)
  const dataDir = absolute(paths.dataDir ?? settingOf(sourceMember, 'dataDir')!.value)
  const logDir = absolute(paths.logDir ?? settingOf(sourceMember, 'dataLogDir')?.value ?? dataDir)
  return { id: Number(own.id), confDir, configName: paths.configName ?? CONFIG_NAME, dataDir, logDir, unit }
}

/** Maps the member's paths to the new server's. If two of the member's paths are equal, the later pair wins. */
function movesOf({ source }: ServiceInputs, config: string, target: Target): Moves {
  const sourceMember = source.members[0]!
  return [
    [settingOf(sourceMember, 'dataLogDir')?.value, target.logDir],
    [settingOf(sourceMember, 'dataDir')?.value, target.dataDir],
    [posix.dirname(config), target.confDir],
    [config, configPathOf(target)],
  ]
}

/** Unless the unit names the configuration directory, zkServer.sh looks for zoo.cfg in the installation directory. */
function confDirSetting(texts: readonly string[], config: string, { confDir }: Target): string {
  const oldConfDir = posix.dirname(config)
  const findsConfig = confDir === oldConfDir || texts.some((text) => text.includes(oldConfDir))
  return findsConfig ? '' : `\n[Service]\nEnvironment=${quoteForUnit(`ZOOCFGDIR=${confDir}`)}\n`
}

function peerService(
  peer: Peer,
  { sharesHost = false }: Pick<GeneratedJoiner, 'sharesHost'>,
  target: Target,
  inputs: ServiceInputs,
  confPaths: ReadonlyMap<string, string>,
): Service {
  const { id, user, byHand } = peer
  const setting = confDirSetting(
    peer.files.map(({ text }) => text),
    peer.config,
    target,
  )
  const files = peer.files.map((file) => (file.role === 'unit' ? { ...file, text: file.text + setting } : file))
  const ownMoves = movesOf(inputs, peer.config, target)
  const moves = [...instanceMoves(peer, target.unit, ownMoves), ...ownMoves]
  const generatedFiles = byHand === undefined ? [] : byHandFiles(peer, byHand, target)
  const copy = copyOf(
    { ...peer, files },
    { ...target, moves, keepsFiles: sharesHost, privateFile: privateFileOf(inputs) },
    confPaths,
    generatedFiles,
  )

  const fallbackCommands =
    copy.initScript === undefined ? byHandCommands(peer, target) : initScriptCommands(copy.initScript)
  const texts = [...copiedTexts(inputs), ...generatedFiles].map(({ text }) => text)
  return {
    user,
    copy,
    files: copy.files.map(({ name, bytes }) => ({ name, bytes })),
    origin: { id, isByHand: byHand !== undefined, hasConfDir: copy.confDir !== undefined },
    requires: peerRequirements(peer, target, { copy, moves, confPaths, texts }),
    fallbackCommands,
    // A member that is replaced in place gets no unit.
    commands: inputs.hasOwnSettings && byHand !== undefined ? fallbackCommands : undefined,
  }
}

function initScriptCommands(path: string): InstallPaths['commands'] {
  return { start: `${quoted(path)} start`, stop: `${quoted(path)} stop` }
}

/** A service from the text of a member's unit, or from the template. */
function unitService(target: Target, inputs: ServiceInputs, bundle: string | undefined): Service {
  const { source } = inputs
  const memberUnit = copiedUnit(inputs)
  const zookeeperHome = inputs.zookeeperHome ?? source.home ?? DEFAULT_HOME
  const text = memberUnit === undefined ? templateUnit(target, zookeeperHome) : adaptedUnit(memberUnit, inputs, target)
  const requires = memberUnit === undefined ? templateRequirements(source, zookeeperHome) : unitRequirements(memberUnit)
  const { groups } = requires
  // The install script recognizes its own unit by the first line.
  const header = `# Generated by zkops${bundle === undefined ? ' config joiner' : ''}.\n`
  return {
    user: directives(memberUnit, 'User').at(-1) ?? source.user ?? DEFAULT_USER,
    files: [{ name: target.unit, bytes: Buffer.from(header + text) }],
    copy: { isCopied: false, memberOf: [], groups, files: [], directories: [], confDir: undefined, confFiles: [] },
    requires,
  }
}

function unitRequirements(unit: MemberUnit): Requirements {
  const launcher = EXEC_START_PROGRAM.exec(directives(unit, 'ExecStart').at(-1) ?? '')?.[1]
  const groupLists = [...directives(unit, 'Group'), ...directives(unit, 'SupplementaryGroups')]
  return {
    ...plainRequirements(launcher, undefined),
    groups: groupLists.flatMap((list) => list.split(/\s+/)),
    // A file with a leading dash is optional, and therefore not required.
    serviceFiles: directives(unit, 'EnvironmentFile').filter((path) => path.startsWith('/')),
  }
}

function templateRequirements({ members }: Source, zookeeperHome: string): Requirements {
  const selectedJava = members[0]!.jvm?.java
  // Null means that a launcher file computes the path, which therefore cannot be checked.
  const java = selectedJava === null ? undefined : (selectedJava ?? 'java')
  return plainRequirements(zookeeperHome + APACHE_LAUNCHER, java)
}

function templateUnit({ id, confDir, dataDir, logDir }: Target, zookeeperHome: string): string {
  const paths = { confDir: quoteForUnit(confDir), dataDir: quoteForUnit(dataDir), logDir: quoteForUnit(logDir) }
  return serviceUnit({ id: String(id), ...paths, openFiles: OPEN_FILES, zookeeperHome })
}

function adaptedUnit({ text, config }: MemberUnit, inputs: ServiceInputs, target: Target): string {
  const adapted = adaptedText(
    text.replace(/^# Generated by zkops.*\n/gm, ''),
    target.id,
    movesOf(inputs, config, target),
  )
  return adapted + confDirSetting([text], config, target)
}

/** Where the unit expects ZooKeeper, as part of an instruction. */
export function homeText(inputs: ServiceInputs): string {
  const copiesService = peerOf(inputs) !== undefined || copiedUnit(inputs) !== undefined
  if (copiesService) return 'at the same path as on the members'
  if (inputs.zookeeperHome !== undefined) return `in ${inputs.zookeeperHome}`
  return `in ${inputs.source.home ?? DEFAULT_HOME} (or pass --zookeeper-home)`
}

/** Reports the files that the service reads, and that are not copied. */
export function serviceFindings(inputs: ServiceInputs): readonly Finding[] {
  const paths =
    peerOf(inputs)?.privateFiles ??
    directives(copiedUnit(inputs), 'EnvironmentFile').map((path) => path.replace(/^-/, ''))
  if (paths.length === 0) return []
  const files = paths.map((value) => ({ key: 'EnvironmentFile', value }))
  const message = `the new member needs the environment files of the unit: ${paths.join(', ')}`
  return [joinerFinding('joiner.own-files', 'info', message, { evidence: { files } })]
}

/** A unit that systemd generated from an init script is of no use without that script. */
function copiedUnit({ source: { unit: memberUnit }, zookeeperHome }: ServiceInputs): MemberUnit | undefined {
  const text = memberUnit?.text ?? ''
  const isSelfContained = /^ExecStart=./m.test(text) && !/^SourcePath=/m.test(text)
  return zookeeperHome === undefined && isSelfContained ? memberUnit : undefined
}

function directives(unit: MemberUnit | undefined, key: string): readonly string[] {
  return [...(unit?.text.matchAll(new RegExp(`^${key}=(.*)$`, 'gm')) ?? [])]
    .map(([, value]) => value!.trim())
    .filter(Boolean)
}
