/* Generates the new members' configurations, with a survivor's settings and only the new servers as members. */

import { existsSync } from 'node:fs'
import { basename, dirname, isAbsolute, join, resolve } from 'node:path'
import { normalizeHost } from '../../config/ensemble.ts'
import { loadMember } from '../../config/files/load.ts'
import { readMember } from '../../config/files/read-member.ts'
import type { InventoryServer } from '../../config/inventory/inventory.ts'
import {
  completeJoiner,
  type Joiner,
  listedEntry,
  plainPortFindings,
  withMembersPorts,
} from '../../config/joiner/addresses.ts'
import { type JoinerPaths, joinerFiles } from '../../config/joiner/joiner.ts'
import { type Member, type Setting, settingOf } from '../../config/member.ts'
import { memberLine, type NewMember, newMembers } from '../../config/profiles/members.ts'
import type { MemberPaths } from '../../config/profiles/values.ts'
import type { Release } from '../../config/release.ts'
import { isAdminOptIn } from '../../config/topology.ts'
import type { RequiredProperty } from '../../datadir/write/server-needs.ts'
import { GUESSED_ADMIN_PORT } from '../../net/observe/model.ts'
import type { Refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { unitName } from '../config/generate/files.ts'
import { inventoryMembers } from '../config/generate/from-inventory.ts'
import { checkedPath } from '../config/generate/options.ts'
import type { Installer } from '../config/generate/service.ts'
import type { Listing } from '../config/joiner/listing.ts'
import { type GeneratedJoiner, parserRefusal } from '../config/joiner/member-files.ts'
import { installerOf } from '../config/joiner/service.ts'
import { peerOf } from '../config/joiner/service-source.ts'
import type { Source } from '../config/joiner/source.ts'
import { sourceOf } from '../config/joiner/source.ts'
import { unitLike, unitOf } from '../config/joiner/unit-names.ts'
import { withRequired } from '../snapshot/build/server-settings.ts'

export interface MembersOptions {
  /** A survivor's zoo.cfg. */
  readonly from: string | undefined
  /** `ID=HOST…` entries, which take precedence over the inventory's servers. */
  readonly servers: readonly string[]
  readonly inventory?: string | undefined
  readonly ensemble?: string | undefined
  /** Paths on the new members. Undefined keeps the survivor's path. */
  readonly confDir: string | undefined
  readonly dataDir: string | undefined
  readonly dataLogDir: string | undefined
  readonly zookeeperHome?: string | undefined
}

/** A survivor that was read through its `exec`. */
export interface SurvivingServer extends MemberPaths {
  readonly server: InventoryServer
  readonly source: Source
}

export interface WantedMembers {
  /** The configuration whose settings the new members copy. */
  readonly base: Member
  readonly source: Source
  readonly survivors: readonly SurvivingServer[]
  readonly listing: Listing | undefined
  /** True if no survivor's zoo.cfg was supplied, so minimal settings are used. */
  readonly plain: boolean
  readonly members: readonly NewMember[]
  /** The complete server.N entry of each of `members`, in the same order. */
  readonly joiners: readonly Joiner[]
  /** Group and weight lines. */
  readonly groups: readonly Setting[]
  readonly zookeeper: string | null
  readonly findings: readonly Finding[]
}

export interface GeneratedMember extends Pick<GeneratedJoiner, 'own' | 'files' | 'paths'> {
  readonly installer: Installer
  /** The id of the survivor whose installation this member takes over. */
  readonly survivor: number | undefined
}

export const PLAIN_SETTINGS = 'tickTime=2000\ninitLimit=10\nsyncLimit=5\n'
const PLAIN_CONF_DIR = '/etc/zookeeper'
const PLAIN_DATA_DIR = '/var/lib/zookeeper'

/** Throws `usage` for an invalid server entry, and `input.*` for an unreadable file. */
export function wantedMembers(
  { from, servers, inventory, ensemble }: MembersOptions,
  survivors: readonly SurvivingServer[] = [],
  listing?: Listing,
): WantedMembers {
  const plain: Source = {
    members: [loadMember('zoo.cfg', Buffer.from(PLAIN_SETTINGS)).member],
    companions: [],
    mode: undefined,
  }
  const source = from === undefined ? (survivors[0]?.source ?? plain) : sourceOf([readMember(from).member])
  const base = source.members[0]!
  const entries = survivors.length === 0 ? servers : withMembersPorts(servers, base)
  const isListed = inventory !== undefined && servers.length === 0
  const wanted = isListed
    ? inventoryMembers(inventory, ensemble)
    : { members: entries.map(memberLine), settings: [], zookeeper: null, findings: [] }
  const members = newMembers(wanted.members)
  const joiners = members.map((member) =>
    joinerFor(member, isListed ? listedEntry(member.given, base) : member.given, base),
  )
  // Only 3.10 accepts a TLS client address in a server.N entry.
  const impliedRelease = joiners.some(({ line }) => line.secureClient) ? '3.10' : null
  return {
    base,
    source,
    survivors,
    listing,
    plain: source === plain,
    members,
    zookeeper: wanted.zookeeper ?? impliedRelease,
    findings: [...wanted.findings, ...joiners.flatMap(({ line }) => plainPortFindings(base, line))],
    joiners,
    groups: wanted.settings.map((text) => {
      const [key = '', value = ''] = text.split('=')
      return { key, value, file: inventory!, line: 0 }
    }),
  }
}

/** The client address defaults to that of a survivor. If the survivor has no plaintext port, none is added. */
function joinerFor({ id, onHost }: NewMember, entry: string, base: Member): Joiner {
  const joiner = completeJoiner(id, entry, base, onHost ?? undefined)
  if (joiner !== undefined) return joiner
  throw new ZkopsError('usage', `server ${id} has no plaintext port: pass --from with a zoo.cfg that has TLS settings`)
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

/** Where the directories of a new member can come from, in order of precedence after its own entry. */
interface DirectorySources {
  readonly flags: Directories
  /** The survivor whose installation the member takes over. If there is one, the sources below are not used. */
  readonly survivor: SurvivingServer | undefined
  readonly listed: InventoryServer | undefined
  readonly inherited: Directories
}

function directoryOf(
  key: keyof MemberPaths,
  member: NewMember,
  { flags, survivor, listed, inherited }: DirectorySources,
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
function portsOf(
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

/** Generates each member's files, and a refusal if the release would reject them. `bundle` is the undo id of install.sh. */
export function generateMembers(
  wanted: WantedMembers,
  release: Release,
  options: MembersOptions,
  required: readonly RequiredProperty[],
  bundle: string,
): { readonly generated: readonly GeneratedMember[]; readonly refused: Refusal | null } {
  const { plain, members, joiners, groups, survivors, listing } = wanted
  const setting = (key: string): string | undefined => settingOf(wanted.base, key)?.value
  const zookeeperHome = options.zookeeperHome && checkedPath('--zookeeper-home', options.zookeeperHome)
  // Keep the survivor's layout: a static list or a dynamic file.
  const supportsDynamicFile = release.minor !== 4
  const copiesStaticList = !plain && setting('dynamicConfigFile') === undefined
  const layout = supportsDynamicFile && !copiesStaticList ? 'dynamic' : 'static'
  const flags = { confDir: options.confDir, dataDir: options.dataDir, logDir: options.dataLogDir }
  const inherited = survivors[0] ?? {
    confDir: plain ? PLAIN_CONF_DIR : installedDirectory(wanted.base),
    dataDir: setting('dataDir') ?? PLAIN_DATA_DIR,
    logDir: setting('dataLogDir'),
  }

  let refused: Refusal | null = null
  const generated = members.map((member, i): GeneratedMember => {
    const { onHost, line } = member
    const own = joiners[i]!
    const survivor = survivorAt(member, survivors)
    const listed = survivor?.server ?? listing?.serverAt(Number(own.id), line.addresses[0]!.host)
    // A member that takes over a survivor keeps the settings of that survivor, unless --from names others.
    const source = options.from === undefined && survivor !== undefined ? survivor.source : wanted.source
    const base = source.members[0]!

    const directory = (key: keyof MemberPaths) => directoryOf(key, member, { flags, survivor, listed, inherited })
    const peer = peerOf({ source, zookeeperHome })
    const paths = {
      confDir: directory('confDir')!,
      configName: peer === undefined ? undefined : basename(peer.config),
      dataDir: directory('dataDir'),
      logDir: directory('logDir'),
      ...portsOf(member, survivor !== undefined, wanted, release),
    }
    const inputs = { base, release, present: groups, joiners, companions: source.companions, layout, paths } as const
    const files = withRequired(joinerFiles(own, inputs), required, base)
    refused ??= parserRefusal(own.id, files, inputs) ?? null

    // An existing systemd unit keeps its name. A new one is named like that of the source, unless the host is shared.
    const newUnit = onHost === null ? unitLike(peer, own.id, paths.confDir) : undefined
    const inventoryUnit = listed === undefined ? undefined : unitOf(listed)
    const unit = inventoryUnit ?? survivor?.source.peer?.unit ?? newUnit ?? unitName(member)
    const hasOwnSettings = source === survivor?.source
    const installer = installerOf({ own, files, paths, unit }, { source, zookeeperHome, hasOwnSettings }, bundle)
    return { own, files, paths, installer, survivor: survivor?.server.id }
  })
  return { generated, refused }
}
