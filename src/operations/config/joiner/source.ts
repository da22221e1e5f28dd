/* The configuration that a joiner's files are copied from: local files, or a member's files read through its executor. */

import { dirname, join, resolve } from 'node:path'
import { buildMember, flagSettings } from '../../../config/files/load.ts'
import { isProblem } from '../../../config/files/problem.ts'
import { modeForCopies } from '../../../config/files/read-by-others.ts'
import { configsAt, readConfig } from '../../../config/files/read-member.ts'
import { readBytes } from '../../../config/files/server-view.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { COMPANION_NAMES, type JoinerFile } from '../../../config/joiner/joiner.ts'
import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { type Member, settingOf, settingsOf } from '../../../config/member.ts'
import { withPeerHosts } from '../../../config/topology.ts'
import { installationLibrary } from '../../../datadir/installation/script.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { type Section, utf8 } from '../../../net/remote/frame.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { isCode } from '../../../support/errors.ts'
import { namesIn } from '../../../support/file-status.ts'
import type { Finding } from '../../../support/finding.ts'
import { CONFIG_NAME } from '../generate/service.ts'
import { hasPlaceholder } from '../generate/templates.ts'
import { withCallerEnvironment } from './by-hand.ts'
import { companionsOf, launcherOf } from './member-files.ts'
import { jvmOptions, type Peer, parsePeer } from './peer.ts'
import { type MemberUnit, unitOf } from './service.ts'

export interface Source {
  /** The first member is copied, and the others must agree with it. */
  readonly members: readonly Member[]
  /** The files beside zoo.cfg that are copied with it, such as java.env. */
  readonly companions: readonly JoinerFile[]
  /** The mode of the new files, or undefined for the default. */
  readonly mode: number | undefined
  /** How the member is installed, if its host was asked. */
  readonly peer?: Peer | undefined
  readonly unit?: MemberUnit | undefined
  /** The member's installation directory. */
  readonly home?: string | undefined
  /** The owner of its data, if the inventory starts it without systemd. */
  readonly user?: string | undefined
  /** The size of its newest snapshot. */
  readonly snapshotBytes?: number
  /** Its transaction logs are on another device than its snapshots. */
  readonly separatesLogs?: boolean
  readonly findings?: readonly Finding[]
}

/** Why a member's files could not be read. */
type ReadFailure = string

export const isReadFailure = (result: Source | ReadFailure): result is ReadFailure => typeof result === 'string'

const CONF_DIR_VARIABLE = /\bZOOCFGDIR=(\/[^\s"']*)/

/** Throws `input.*`. */
export function localSource(path: string): Source {
  const configs = configsAt(path).map(({ file }) => readConfig(file))
  const lists = configs.map(({ ensemble }) => ensemble)
  const members = configs.map((member) => ({ ...member, ensemble: withPeerHosts(member.ensemble, lists) }))
  return sourceOf(members)
}

export function sourceOf(members: readonly Member[]): Source {
  const sourceMember = members[0]!
  return {
    members,
    companions: companionsOf(sourceMember),
    mode: modeForCopies(sourceMember),
    unit: unitBeside(sourceMember),
  }
}

/** `config generate` puts the unit next to zoo.cfg. */
function unitBeside(member: Member): MemberUnit | undefined {
  const directory = dirname(member.file)
  const name = namesIn(directory).find((file) => /^zookeeper(-\d+)?\.service$/.test(file))
  if (name === undefined) return undefined
  const bytes = readBytes(join(directory, name))
  if (isProblem(bytes)) return undefined
  const text = Buffer.from(bytes).toString()
  const defaultConfDir = dirname(settingOf(member, 'dynamicConfigFile')?.value ?? resolve(member.file))
  const confDir = CONF_DIR_VARIABLE.exec(text)?.[1] ?? defaultConfDir
  return { text, config: `${confDir}/zoo.cfg` }
}

/** Reads the files of the first of these members whose executor works. Otherwise returns the reason. */
export async function inventorySource(
  target: Target,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<Source | ReadFailure> {
  const { isLocalHost } = await import('../../../ensemble/member-host.ts')
  const { configPathOf } = await import('../../../ensemble/survey/locate.ts')
  let problem = 'the inventory has no "config" and "exec" for a running member'
  for (const server of target.servers.filter(({ id }) => ids.includes(id))) {
    const config = await configPathOf(server, signal)
    if (config === null || (server.exec === null && !isLocalHost(server.host))) continue
    const source = await remoteSource(server, config, signal).catch((error) =>
      isCode(error, 'usage') ? error.message : Promise.reject(error),
    )
    if (!isReadFailure(source)) return source
    problem = source
  }
  return problem
}

/** Reads a member's files in one round trip (templates/exec/settings.sh and peer.sh). Otherwise returns the reason. */
export async function remoteSource(
  server: InventoryServer,
  config: string,
  signal: AbortSignal,
): Promise<Source | ReadFailure> {
  const args = [config, unitOf(server) ?? '', ...COMPANION_NAMES]
  // A container has no service to copy.
  const scripts = containerOf(server)
    ? ['processes', 'settings'].map(packagedScript)
    : [installationLibrary(), ...['settings', 'peer'].map(packagedScript)]
  const { sections, failure } = await runScript(server, scripts.join('\n'), { args, signal })
  if (failure !== undefined) return failure.message
  return sourceFromSections(sections, server, config)
}

function sourceFromSections(
  sections: readonly Section[],
  server: InventoryServer,
  config: string,
): Source | ReadFailure {
  const { id } = server
  const sectionOf = (kind: string): Section | undefined => sections.find((section) => section.kind === kind)
  const bytesOf = (kind: string): Buffer => Buffer.from(sectionOf(kind)?.body ?? '', 'latin1')
  const denial = sectionOf('denied')
  if (denial !== undefined) return `cannot read ${denial.detail} of server ${id}: permission denied`
  if (!sectionOf(CONFIG_NAME)) return `${config} does not exist on server ${id}`

  const peer = parsePeer(sections, { id, config, confNames: [CONFIG_NAME, ...COMPANION_NAMES] })
  const companionFiles = COMPANION_NAMES.filter(sectionOf).map((name) => ({ name, bytes: bytesOf(name) }))
  const companions = withCallerEnvironment(companionFiles, peer, launcherOf(companionFiles))
  const { properties } = readConfig(config, bytesOf(CONFIG_NAME))
  // The dynamic file only supplies the membership. It has no path on this machine, so the result omits it.
  const dynamic = { file: config, settings: settingsOf(config, parseProperties(bytesOf('dynamic'))) }
  const member = buildMember(config, properties, launcherOf(companions), dynamic, id)
  // The flags of the running JVM override those in the launcher's files.
  const flags = new Map([...member.flags, ...flagSettings(parseJvmFlags(config, jvmOptions(peer?.command ?? [])))])
  const hasOwnCommands = (server.restart !== null || server.start !== null) && unitOf(server) === undefined
  return {
    members: [{ ...member, flags, dynamic: null }],
    companions,
    // The files may contain secrets.
    mode: 0o600,
    ...(scriptsCopyService() ? { peer } : { unit: peer && mergedUnit(peer) }),
    home: sectionOf('home')?.detail,
    user: hasOwnCommands ? sectionOf('owner')?.detail : undefined,
    snapshotBytes: Number(sectionOf('size')?.detail) || 0,
    separatesLogs: sectionOf('separate') !== undefined,
  }
}

/**
 * Whether the install scripts can copy a whole service. A user's templates that were ejected from an earlier release
 * install only one unit file, so they get `mergedUnit` instead.
 */
function scriptsCopyService(): boolean {
  return ['joiner', 'restored'].every((name) => hasPlaceholder(`config/install-${name}.sh`, 'service'))
}

/** The unit and its drop-ins as one file. */
function mergedUnit({ files, config }: Peer): MemberUnit {
  const texts = files.filter(({ role }) => role === 'unit' || role === 'drop-in').map(({ text }) => utf8(text))
  return { text: texts.join('\n'), config }
}
