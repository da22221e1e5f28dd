/*
 * Reads the configuration for a joiner from a member's host. A script there prints one named section for each file or
 * fact. Companions are the files beside zoo.cfg, and `peer` describes the member's service and account.
 */

import { buildMember, flagSettings } from '../../../config/files/load.ts'
import { readConfig } from '../../../config/files/read-member.ts'
import type { InventoryServer } from '../../../config/inventory/inventory.ts'
import { parseProperties } from '../../../config/java/properties.ts'
import { COMPANION_NAMES } from '../../../config/joiner/inputs.ts'
import { parseJvmFlags } from '../../../config/jvm-env.ts'
import { type Member, settingsOf } from '../../../config/member.ts'
import { installationLibrary } from '../../../datadir/installation/script.ts'
import type { Target } from '../../../ensemble/inventory/target.ts'
import { containerOf } from '../../../net/platform/container.ts'
import { type Section, utf8 } from '../../../net/remote/frame.ts'
import { packagedScript, runScript } from '../../../net/remote/script.ts'
import { isCode } from '../../../support/errors.ts'
import { CONFIG_NAME } from '../generate/service.ts'
import { hasPlaceholder } from '../generate/templates.ts'
import { withCallerEnvironment } from './caller-environment.ts'
import { launcherOf } from './member-files.ts'
import { jvmOptions, type Peer, parsePeer } from './peer.ts'
import type { MemberUnit } from './service-source.ts'
import type { Source } from './source.ts'
import { unitOf } from './unit-names.ts'

/** Why a member's files could not be read. */
type ReadFailure = string

export const isReadFailure = (result: Source | ReadFailure): result is ReadFailure => typeof result === 'string'

export const NO_READABLE_MEMBER = 'there is no access to the zoo.cfg of a running member'

/** Reads the files of the first of these members whose executor works. Otherwise returns the reason. */
export async function inventorySource(
  target: Target,
  ids: readonly number[],
  signal: AbortSignal,
): Promise<Source | ReadFailure> {
  const { isLocalHost } = await import('../../../hosts/member-host.ts')
  const { configPathOf } = await import('../../../hosts/survey/locate.ts')
  let problem = NO_READABLE_MEMBER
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
    : [installationLibrary(), ...['existing', 'settings', 'peer'].map(packagedScript)]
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
  const member = parseMember(bytesOf, { id, config, companions, peer })
  const hasOwnCommands = (server.restart !== null || server.start !== null) && unitOf(server) === undefined
  return {
    members: [member],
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

interface RemoteMember extends Pick<Source, 'companions' | 'peer'> {
  readonly id: number
  /** The path of zoo.cfg on the member's host. */
  readonly config: string
}

function parseMember(bytesOf: (section: string) => Buffer, { id, config, companions, peer }: RemoteMember): Member {
  const { properties } = readConfig(config, bytesOf(CONFIG_NAME))
  // The dynamic file only supplies the membership. It has no path on this machine, so the result omits it.
  const dynamic = { file: config, settings: settingsOf(config, parseProperties(bytesOf('dynamic'))) }
  const member = buildMember(config, properties, launcherOf(companions), dynamic, id)
  // The flags of the running JVM override those in the launcher's files.
  const flags = new Map([...member.flags, ...flagSettings(parseJvmFlags(config, jvmOptions(peer?.command ?? [])))])
  return { ...member, flags, dynamic: null }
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
