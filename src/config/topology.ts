/* Derives hosts and failure domains from server entries. */
import { bracketed, unbracketed } from '../support/host-port.ts'
import { type Ensemble, readEnsemble, type ServerLine, votersOf } from './ensemble.ts'
import { ipv4, ipv6, isLoopback } from './java/inet.ts'
import { isTrue } from './java/values.ts'
import { configuredKeys, type Member, memberId, settingOf } from './member.ts'
import { isSince, type Release } from './release.ts'
import type { Facts } from './rules/rule.ts'

export type HostKind = 'wildcard' | 'loopback' | 'other'

export function hostKind(host: string): HostKind {
  const address = ipv4(host) ?? ipv6(unbracketed(host))
  if (address === '0.0.0.0' || address === '0:0:0:0:0:0:0:0' || host === '*') return 'wildcard'
  if (host === '' || /^localhost(\.localdomain)?$/i.test(host)) return 'loopback'
  return address !== undefined && isLoopback(address) ? 'loopback' : 'other'
}

/** True if this configuration starts an ensemble member rather than a standalone server. */
export function isEnsembleMember(member: Member): boolean {
  const allowsStandalone = member.settings.get('standaloneEnabled')?.value.toLowerCase() !== 'false'
  const minVoters = allowsStandalone ? 2 : 1
  return votersOf(member.ensemble).length >= minVoters
}

/** Whether server entries may be missing because the dynamic file or a line could not be read. */
export function isMembershipUnknown({ settings, ensemble }: Member): boolean {
  return ensemble.unreadable.length > 0 || (settings.has('dynamicConfigFile') && ensemble.servers.size === 0)
}

/** The member's own entry, or all entries if its id is unknown. Rules report only what is true for all of them. */
export function ownEntries(member: Member): readonly ServerLine[] {
  const ownId = memberId(member)
  return [...member.ensemble.servers.values()].filter(({ id }) => ownId === null || id === ownId)
}

/** Returns each voter's failure domain: its zone, or else its group. Empty if any voter has neither. */
export function domainsOf(member: Member, facts: Facts): ReadonlyMap<bigint, string> {
  const domains = new Map<bigint, string>()
  const groups = [...member.ensemble.groups].flatMap(([group, ids]) => ids.map((id) => [id, `group ${group}`] as const))
  const groupOf = new Map(groups)
  for (const { id } of votersOf(member.ensemble)) {
    const domain = facts.zones.get(id) ?? groupOf.get(id)
    if (domain === undefined) return new Map()
    domains.set(id, domain)
  }
  return domains
}

/** Whether the AdminServer of a release starts only with admin.enableServer=true. */
export function isAdminOptIn(release: Release): boolean {
  return isSince(release, '3.10.0')
}

/** The AdminServer keys that a member sets in its file or by flags, except admin.enableServer. */
export function adminSettings(member: Member): readonly string[] {
  return configuredKeys(member).filter((key) => key.startsWith('admin.') && key !== 'admin.enableServer')
}

/** `enabled` is the value of admin.enableServer. */
export function runsAdminServer(enabled: string | undefined, release: Release): boolean {
  const hasAdminServer = release.minor > 4
  if (!hasAdminServer) return false
  return isAdminOptIn(release) ? isTrue(enabled) : enabled !== 'false'
}

/** Returns the bind address of the AdminServer, or null if it is disabled. */
export function adminAddress(member: Member, release: Release): string | null {
  if (!runsAdminServer(settingOf(member, 'admin.enableServer')?.value, release)) return null
  return settingOf(member, 'admin.serverAddress')?.value ?? '0.0.0.0'
}

/** Returns the host of each server id, taken from the first file that does not use a wildcard for it. */
export function advertisedHosts(members: readonly Member[]): ReadonlyMap<bigint, string> {
  const hosts = new Map<bigint, string>()
  for (const { ensemble } of members) {
    for (const { id, addresses } of ensemble.servers.values()) {
      const host = addresses[0]?.host
      if (host !== undefined && !hosts.has(id) && hostKind(host) !== 'wildcard') hosts.set(id, host)
    }
  }
  return hosts
}

/** A member may list its own host as 0.0.0.0. Its real host then appears only in the other members' server lists. */
export function wildcardEntries({ servers }: Ensemble): readonly ServerLine[] {
  return [...servers.values()].filter(({ addresses }) => addresses.some(({ host }) => hostKind(host) === 'wildcard'))
}

/** Returns an entry with a loopback host, if the list also has another host, from which that entry is unreachable. */
export function unreachableLoopback(lines: readonly ServerLine[]): ServerLine | undefined {
  const isLocal = ({ addresses }: ServerLine): boolean => addresses.every(({ host }) => hostKind(host) === 'loopback')
  return lines.every(isLocal) ? undefined : lines.find(isLocal)
}

/** The host of an entry: `0.0.0.0` in `0.0.0.0:2888:3888`, or `[::]` in `[::]:2888:3888`. */
const LEADING_HOST = /^(\[[^\]]*\]|[^:]*)/

/** Resolves wildcard hosts from the other members' lists, or else from the inventory. Unresolved ones are kept. */
export function withPeerHosts<T extends Ensemble>(
  ensemble: T,
  others: readonly Ensemble[],
  inventoryServers: readonly { readonly id: number; readonly host: string }[] = [],
): T {
  const servers = new Map(ensemble.servers)
  for (const { id, setting, addresses } of wildcardEntries(ensemble)) {
    const peerHosts = others.flatMap((other) => other.servers.get(id)?.addresses[0]?.host ?? [])
    const inventoryHosts = inventoryServers.filter((server) => BigInt(server.id) === id).map((server) => server.host)
    const host = [...peerHosts, ...inventoryHosts].find((candidate) => hostKind(candidate) !== 'wildcard')
    // In an entry with several addresses, it is unknown which of them the host stands for.
    if (host === undefined || addresses.length > 1) continue
    const value = setting.value.replace(LEADING_HOST, () => bracketed(host))
    const resolvedEntry = readEnsemble([{ ...setting, value }]).servers.get(id)
    if (resolvedEntry !== undefined) servers.set(id, resolvedEntry)
  }
  return { ...ensemble, servers }
}

/**
 * Continues the numbering of the other members' hosts, such as `zk-0.zk` and `zk-1.zk`, to this server. Undefined unless
 * at least two hosts follow one rule and none departs from it. The result is a guess until that server answers there.
 */
export function numberedHost({ servers }: Ensemble, id: bigint): string | undefined {
  const guesses = [...servers.values()].flatMap((other) => {
    const host = other.addresses[0]?.host ?? ''
    if (hostKind(host) === 'wildcard') return []
    return [shiftHostNumber(host, id - other.id)]
  })
  return guesses.length > 1 && new Set(guesses).size === 1 ? guesses[0] : undefined
}

/** A host name whose first label ends in a number. */
const NUMBERED_HOST = /^([a-z][^.:]*?)(\d+)(\..*)?$/i

/** Turns `zk-01.example` into `zk-03.example` for a distance of 2. Undefined if there is no such host name. */
function shiftHostNumber(host: string, distance: bigint): string | undefined {
  const [, prefix, digits, domain = ''] = NUMBERED_HOST.exec(host) ?? []
  if (digits === undefined) return undefined
  const number = BigInt(digits) + distance
  if (number < 0n) return undefined
  return `${prefix}${String(number).padStart(digits.length, '0')}${domain}`
}
