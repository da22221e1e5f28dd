/*
 * Chooses the directories and ports of a new member. One on the host of a surviving member takes over that
 * installation, and is called in place. A directory comes from the first of: the member's own entry, the flags, that
 * survivor, the inventory, and the copied configuration.
 */

import { existsSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { isAdminOptIn } from '../../config/admin-server.ts'
import { normalizeHost } from '../../config/ensemble.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import type { JoinerPaths } from '../../config/joiner/inputs.ts'
import { type Member, settingOf } from '../../config/member.ts'
import type { MemberPaths } from '../../config/profiles/generated-value.ts'
import type { NewMember } from '../../config/profiles/members.ts'
import type { Release } from '../../config/release.ts'
import { GUESSED_ADMIN_PORT } from '../../net/observe/model.ts'
import { peerOf } from '../config/joiner/service-source.ts'
import type { Source } from '../config/joiner/source.ts'
import type { MembersOptions, SurvivingServer, WantedMembers } from './members.ts'

const PLAIN_CONF_DIR = '/etc/zookeeper'
const PLAIN_DATA_DIR = '/var/lib/zookeeper'

/** What a new member is modelled on. */
export interface Origin {
  /** The survivor whose installation the member takes over. */
  readonly survivor: SurvivingServer | undefined
  /** The inventory's entry for that survivor, or else for the member. */
  readonly listed: InventoryServer | undefined
  /** The configuration whose settings the member copies. */
  readonly source: Source
  /** The installation that `source` was read from, if known. */
  readonly peer: ReturnType<typeof peerOf>
}

export function originOf(
  member: NewMember,
  id: number,
  wanted: WantedMembers,
  { from, zookeeperHome }: MembersOptions,
): Origin {
  const survivor = survivorAt(member, wanted.survivors)
  const listed = survivor?.server ?? wanted.listing?.serverAt(id, member.line.addresses[0]!.host)
  // A member that takes over a survivor keeps the settings of that survivor, unless --from names others.
  const source = from === undefined && survivor !== undefined ? survivor.source : wanted.source
  return { survivor, listed, source, peer: peerOf({ source, zookeeperHome }) }
}

/** Members that share a host are told apart by their quorum ports. */
function survivorAt({ line, onHost }: NewMember, survivors: readonly SurvivingServer[]): SurvivingServer | undefined {
  const { host, quorumPort } = line.addresses[0]!
  const survivorsOnHost = survivors.filter(({ server }) => normalizeHost(server.host) === normalizeHost(host))
  const survivor = survivorsOnHost.find(({ server }) => server.ports.quorum === quorumPort)
  if (survivor !== undefined) return survivor
  const isAloneOnHost = onHost === null
  return isAloneOnHost ? survivorsOnHost[0] : undefined
}

type Directories = { readonly [Key in keyof MemberPaths]?: string | null | undefined }

/** The directories for all members: those of the command line, and those of the copied configuration. */
interface DirectoryDefaults {
  readonly flags: Directories
  readonly inherited: Directories
}

export function directoryDefaults(
  { survivors, plain, base }: WantedMembers,
  options: MembersOptions,
): DirectoryDefaults {
  const flags = { confDir: options.confDir, dataDir: options.dataDir, logDir: options.dataLogDir }
  const inherited = survivors[0] ?? {
    confDir: plain ? PLAIN_CONF_DIR : installedDirectory(base),
    dataDir: settingOf(base, 'dataDir')?.value ?? PLAIN_DATA_DIR,
    logDir: settingOf(base, 'dataLogDir')?.value,
  }
  return { flags, inherited }
}

/**
 * Guesses the directory in which a local zoo.cfg was installed. A file under /etc or in a ZooKeeper installation is in
 * place. Any other is a copy, whose original was probably next to its dynamicConfigFile.
 */
function installedDirectory(base: Member): string {
  const directory = dirname(resolve(base.file))
  const dynamic = settingOf(base, 'dynamicConfigFile')?.value ?? ''
  if (directory.startsWith('/etc/') || existsSync(join(directory, '../bin/zkServer.sh'))) return directory
  return isAbsolute(dynamic) ? dirname(dynamic) : PLAIN_CONF_DIR
}

export function pathsOf(
  member: NewMember,
  origin: Origin,
  defaults: DirectoryDefaults,
): Pick<JoinerPaths, 'confDir' | 'configName' | 'dataDir' | 'logDir'> {
  return {
    confDir: directoryOf('confDir', member, origin, defaults)!,
    configName: origin.peer === undefined ? undefined : basename(origin.peer.config),
    dataDir: directoryOf('dataDir', member, origin, defaults),
    logDir: directoryOf('logDir', member, origin, defaults),
  }
}

function directoryOf(
  key: keyof MemberPaths,
  member: NewMember,
  { survivor, listed }: Origin,
  { flags, inherited }: DirectoryDefaults,
): string | undefined {
  // Members that share a host each get a subdirectory.
  const perMember = (directory?: string | null): string | undefined => {
    if (directory == null) return undefined
    return member.onHost === null ? directory : `${directory}/${member.id}`
  }
  const requested = member.own[key] ?? perMember(flags[key])
  if (requested !== undefined) return requested
  if (survivor !== undefined) return survivor[key] ?? undefined

  const inInventory = {
    confDir: listed?.config && dirname(listed.config),
    dataDir: listed?.dataDir,
    logDir: listed?.dataLogDir,
  }
  return inInventory[key] ?? perMember(inherited[key])
}

/** Undefined leaves a port as it is in the copied zoo.cfg. Members that share a host get consecutive ports. */
export function portsOf(
  member: NewMember,
  isInPlace: boolean,
  { base, plain }: WantedMembers,
  release: Release,
): Pick<JoinerPaths, 'adminPort' | 'securePort'> {
  // `onHost` is the member's position among those on its host, or null if it has the host to itself.
  const offset = member.onHost ?? 0
  const nextAdminPort = Number(settingOf(base, 'admin.serverPort')?.value ?? GUESSED_ADMIN_PORT) + offset
  const nextSecurePort = Number(settingOf(base, 'secureClientPort')?.value) + offset

  const needsOwnPort = member.onHost !== null && !isInPlace
  // Setting the port enables the AdminServer in releases where it is off by default.
  const enablesAdmin = plain && isAdminOptIn(release)
  const defaultAdminPort = needsOwnPort || enablesAdmin ? nextAdminPort : undefined
  const adminPort = member.adminPort ?? defaultAdminPort
  const hasAdminServer = release.minor !== 4
  return {
    adminPort: hasAdminServer ? adminPort : undefined,
    securePort: isInPlace ? undefined : (member.secure?.port ?? nextSecurePort),
  }
}
