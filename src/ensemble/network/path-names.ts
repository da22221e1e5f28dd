/* Name resolution faults that probes miss: those that take effect at the next bind or point to the wrong host. */

import { normalizeHost } from '../../config/ensemble.ts'
import { loadMember } from '../../config/files/load.ts'
import { hostKind } from '../../config/topology.ts'
import type { MemberProbe, PathFault, ProbedLink } from './model.ts'

export async function nameFaults(probes: readonly MemberProbe[]): Promise<readonly PathFault[]> {
  const binds = await Promise.all(probes.map((probe) => bindFault(probe, probes)))
  return [...binds.flat(), ...probes.flatMap(sharedAddressFaults)]
}

const isLoopback = (address: string): boolean => hostKind(address) === 'loopback'
export const isWildcard = (address: string): boolean => hostKind(address) === 'wildcard'

/** A server binds its quorum and election ports to the address of its own name. */
async function bindFault(probe: MemberProbe, probes: readonly MemberProbe[]): Promise<readonly PathFault[]> {
  const { member } = probe
  const peers = probes.filter((other) => other !== probe)
  const problems = member
    .addressesOf(member.id)
    .map(({ host }) => bindProblem(host, probe, peers))
    .filter((problem) => problem !== undefined)
  if (problems.length === 0 || (await bindsAllAddresses(probe))) return []
  return problems.map((problem) => ({ from: member.id, to: member.id, problem, unbound: false }))
}

/** Why the peers could not reach the ports that the member would bind for its name `host`. */
function bindProblem(
  host: string,
  { names, preferred, listeners }: MemberProbe,
  peers: readonly MemberProbe[],
): string | undefined {
  const wasLookedUp = names.get(host) != null
  if (!wasLookedUp) return undefined
  const nextAddress = preferred.get(host)
  if (nextAddress === undefined) return `cannot resolve its own name ${host}, so it could not bind its ports again`

  const boundAddresses = (listeners ?? []).filter((address) => !isLoopback(address) && !isWildcard(address))
  const dialledAddresses = peers.flatMap((peer) => peer.preferred.get(host) ?? []).map(normalizeHost)
  const wouldBind = (address: string): string =>
    `resolves its own name ${host} to ${address}, and would bind its ports there`
  if (isLoopback(nextAddress)) {
    const needsExternalAddress = boundAddresses.length > 0 || dialledAddresses.some((address) => !isLoopback(address))
    return needsExternalAddress ? wouldBind(`the loopback address ${nextAddress}`) : undefined
  }

  const changesAddress = !boundAddresses.includes(normalizeHost(nextAddress))
  const peersUseOldAddress = boundAddresses.some((address) => dialledAddresses.includes(address))
  return changesAddress && peersUseOldAddress ? wouldBind(nextAddress) : undefined
}

/** Whether the next start binds a wildcard address. Without its zoo.cfg, the current listeners decide. */
async function bindsAllAddresses({ member, listeners }: MemberProbe): Promise<boolean> {
  const bytes = await member.nextConfig()
  if (bytes === null) return listeners?.some(isWildcard) === true
  const config = loadMember('zoo.cfg', bytes).member
  const addresses = config.ensemble.servers.get(BigInt(member.id))?.addresses ?? []
  if (addresses.some(({ host }) => isWildcard(host))) return true
  return config.settings.get('quorumListenOnAllIPs')?.value.toLowerCase() === 'true'
}

/** A name that resolves to another member passes the probe, because that member uses the same ports. */
function sharedAddressFaults(probe: MemberProbe): readonly PathFault[] {
  const openLinks = probe.links.filter(({ port, outcome }) => port === 'election' && outcome === 'open')
  const faults: PathFault[] = []
  for (const [i, link] of openLinks.entries()) {
    const problem = sharedAddressProblem(link, openLinks.slice(0, i), probe)
    if (problem !== undefined) faults.push({ from: probe.member.id, to: Number(link.to), problem, unbound: false })
  }
  return faults
}

function sharedAddressProblem(
  { to, host, number }: ProbedLink,
  earlierLinks: readonly ProbedLink[],
  probe: MemberProbe,
): string | undefined {
  const address = resolvedAddress(host, probe)
  const duplicate = earlierLinks.find(
    (earlier) => earlier.to !== to && earlier.number === number && resolvedAddress(earlier.host, probe) === address,
  )
  if (duplicate !== undefined) return `resolves ${host} to the same address as ${duplicate.host}, ${address}`

  const reachesItself = number === probe.member.electionPort && listensOn(address, probe)
  return reachesItself ? `resolves ${host} to its own address ${address}` : undefined
}

/** Whether the probing member's own election port accepts connections to `address`. */
function listensOn(address: string, probe: MemberProbe): boolean {
  const { member, listeners } = probe
  if (listeners == null) return false
  if (isLoopback(address) && listeners.some(isWildcard)) return true

  // Members on one machine see each other's listeners, so those bound to this member's own address are preferred.
  const ownAddresses = member.addressesOf(member.id).map(({ host }) => resolvedAddress(host, probe))
  const ownListeners = listeners.filter((listener) => ownAddresses.includes(listener))
  return ownListeners.length > 0 ? ownListeners.includes(address) : listeners.includes(address)
}

/** The address that the probing member would use for a host. */
export function resolvedAddress(host: string, { preferred }: MemberProbe): string {
  return normalizeHost(preferred.get(host) ?? host)
}
