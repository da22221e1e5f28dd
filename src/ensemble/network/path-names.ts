/* Name resolution faults that probes miss: those that take effect at the next bind or point to the wrong host. */
import { normalizeHost } from '../../config/ensemble.ts'
import { loadMember } from '../../config/files/load.ts'
import { hostKind } from '../../config/topology.ts'
import type { MemberProbe, PathFault } from './path-model.ts'

export async function nameFaults(probes: readonly MemberProbe[]): Promise<readonly PathFault[]> {
  const binds = await Promise.all(probes.map((probe) => bindFault(probe, probes)))
  return [...binds.flat(), ...probes.flatMap(sharedAddresses)]
}

const isLoopback = (address: string): boolean => hostKind(address) === 'loopback'
const isWildcard = (address: string): boolean => hostKind(address) === 'wildcard'

/** A server binds its quorum and election ports to the address of its own name. */
async function bindFault(own: MemberProbe, all: readonly MemberProbe[]): Promise<readonly PathFault[]> {
  const { member, names, preferred, listeners } = own
  const bound = (listeners ?? []).filter((address) => !isLoopback(address) && !isWildcard(address))
  const problems = member.addressesOf(member.id).flatMap(({ host }) => {
    if (names.get(host) == null) return []
    const next = preferred.get(host)
    const dialled = all.flatMap((other) => (other === own ? [] : (other.preferred.get(host) ?? []))).map(normalizeHost)
    if (next === undefined) return [`cannot resolve its own name ${host}, so it could not bind its ports again`]
    const wrong = isLoopback(next)
      ? bound.length > 0 || dialled.some((address) => !isLoopback(address))
      : !bound.includes(normalizeHost(next)) && bound.some((address) => dialled.includes(address))
    const kind = isLoopback(next) ? 'the loopback address ' : ''
    return wrong ? [`resolves its own name ${host} to ${kind}${next}, and would bind its ports there`] : []
  })
  if (problems.length === 0 || (await bindsAllAddresses(own))) return []
  return problems.map((problem) => ({ from: member.id, to: member.id, problem, unbound: false }))
}

async function bindsAllAddresses({ member, listeners }: MemberProbe): Promise<boolean> {
  const bytes = await member.nextConfig()
  if (bytes === null) return listeners?.some(isWildcard) === true
  const { settings, ensemble } = loadMember('zoo.cfg', bytes).member
  const addresses = ensemble.servers.get(BigInt(member.id))?.addresses ?? []
  return (
    settings.get('quorumListenOnAllIPs')?.value.toLowerCase() === 'true' ||
    addresses.some(({ host }) => isWildcard(host))
  )
}

/** A name that resolves to another member passes the probe, because that member uses the same ports. */
function sharedAddresses({ member, links, preferred, listeners }: MemberProbe): readonly PathFault[] {
  const addressOf = (host: string): string => normalizeHost(preferred.get(host) ?? host)
  // Members on one machine see each other's listeners, so those bound to this member's own address are preferred.
  const named = member.addressesOf(member.id).map(({ host }) => addressOf(host))
  const ownAddressListeners = listeners?.filter((address) => named.includes(address)) ?? []
  const own = ownAddressListeners.length > 0 ? ownAddressListeners : (listeners ?? [])
  const open = links.filter(({ port, outcome }) => port === 'election' && outcome === 'open')
  return open.flatMap(({ to, host, number }, i) => {
    const address = addressOf(host)
    const duplicate = open
      .slice(0, i)
      .find((one) => one.to !== to && one.number === number && addressOf(one.host) === address)
    const isOwn =
      number === member.electionPort && (own.includes(address) || (isLoopback(address) && listeners?.some(isWildcard)))
    if (duplicate === undefined && !isOwn) return []
    const where = duplicate === undefined ? 'its own address' : `the same address as ${duplicate.host},`
    return [{ from: member.id, to: Number(to), problem: `resolves ${host} to ${where} ${address}`, unbound: false }]
  })
}
