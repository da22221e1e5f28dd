/* Name resolution faults that probes miss: those that take effect at the next bind or point to the wrong host. */
import { normalizeHost } from '../../config/ensemble.ts'
import { loadMember } from '../../config/files/load.ts'
import { hostKind } from '../../config/topology.ts'
import { groupBy } from '../../support/group.ts'
import { hostPort } from '../../support/host-port.ts'
import type { MemberProbe, PathFault, ProbedLink } from './model.ts'
import { traceConnection } from './probe.ts'
import type { Socket } from './script.ts'

export async function nameFaults(probes: readonly MemberProbe[]): Promise<readonly PathFault[]> {
  const binds = await Promise.all(probes.map((probe) => bindFault(probe, probes)))
  return [...binds.flat(), ...probes.flatMap(sharedAddressFaults)]
}

const isLoopback = (address: string): boolean => hostKind(address) === 'loopback'
const isWildcard = (address: string): boolean => hostKind(address) === 'wildcard'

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
function sharedAddressFaults({ member, links, preferred, listeners }: MemberProbe): readonly PathFault[] {
  const addressOf = (host: string): string => normalizeHost(preferred.get(host) ?? host)
  // Members on one machine see each other's listeners, so those bound to this member's own address are preferred.
  const ownAddresses = member.addressesOf(member.id).map(({ host }) => addressOf(host))
  const ownAddressListeners = listeners?.filter((address) => ownAddresses.includes(address)) ?? []
  const ownListeners = ownAddressListeners.length > 0 ? ownAddressListeners : (listeners ?? [])
  const openLinks = links.filter(({ port, outcome }) => port === 'election' && outcome === 'open')
  return openLinks.flatMap(({ to, host, number }, i) => {
    const address = addressOf(host)
    const duplicate = openLinks
      .slice(0, i)
      .find((earlier) => earlier.to !== to && earlier.number === number && addressOf(earlier.host) === address)
    const reachesOwnWildcard = isLoopback(address) && listeners?.some(isWildcard)
    const isOwn = number === member.electionPort && (ownListeners.includes(address) || reachesOwnWildcard)
    if (duplicate === undefined && !isOwn) return []
    const where = duplicate === undefined ? 'its own address' : `the same address as ${duplicate.host},`
    return [{ from: member.id, to: Number(to), problem: `resolves ${host} to ${where} ${address}`, unbound: false }]
  })
}

/** An open link to an election port whose resolved `address` is not known to belong to the member `to`. */
interface Doubt {
  readonly from: MemberProbe
  readonly to: MemberProbe
  readonly link: ProbedLink
  readonly address: string
}

/**
 * Decides whether the host in a member's entry for server N leads to server N. Any ensemble's election port accepts a
 * probe, and an address that N does not have may still be translated to it. So a connection is traced: while it is
 * open, it must appear among the sockets of N.
 * Links with one of the `knownFaults` are left out. Throws `interrupted`.
 */
export async function misdirectedLinks(
  probes: readonly MemberProbe[],
  knownFaults: readonly PathFault[],
  signal: AbortSignal,
): Promise<readonly PathFault[]> {
  const doubts = probes
    .flatMap((from) => doubtsOf(from, probes))
    .filter(({ from, to }) => !knownFaults.some((fault) => fault.from === from.member.id && fault.to === to.member.id))
  const seenSockets = new Map(probes.map((probe) => [probe, probe.sockets]))
  const faults: PathFault[] = []
  // Traces run one at a time, so that one connection is not taken for another.
  for (const group of groupBy(doubts, ({ link, address }) => `${link.to} ${address}`).values()) {
    const { from, to, link, address } = group[0]!
    const sockets = await traceConnection(
      from.member.executor!,
      { host: address, port: link.number },
      to.member.executor!,
      signal,
    )
    if (sockets === undefined) continue
    if (!hasNewConnection(seenSockets.get(to)!, sockets, link.number)) faults.push(...group.map(faultOf))
    seenSockets.set(to, [...seenSockets.get(to)!, ...sockets])
  }
  return faults
}

/**
 * An address that the server does not have is doubted if the entry has changed, or if the two members are connected
 * without translation. Otherwise it is taken for a proxy, which may forward nothing until it has received data.
 */
function doubtsOf(from: MemberProbe, probes: readonly MemberProbe[]): readonly Doubt[] {
  return from.links.flatMap((link) => {
    const to = probes.find(({ member }) => String(member.id) === link.to)
    if (link.outcome !== 'open' || to?.listeners == null || link.number !== to.member.electionPort) return []
    // The host of a container listens on a published port, but has no sockets for the connections that it forwards.
    const isPublishedPort = to.sockets.length === 0 && to.listeners.some(isWildcard)
    if (isPublishedPort) return []

    const targetAddresses = [...to.listeners, ...to.sockets.map(({ local }) => local.host)]
    const address = normalizeHost(from.preferred.get(link.host) ?? link.host)
    // An existing connection to an address that the target really has shows that nothing translates between the two.
    const isDirect = from.sockets.some(
      ({ remote }) => hostKind(remote.host) === 'other' && targetAddresses.includes(remote.host),
    )
    const isDoubted = !targetAddresses.includes(address) && (isDirect || from.member.hasChanged(to.member.id))
    return isDoubted ? [{ from, to, link, address }] : []
  })
}

function hasNewConnection(before: readonly Socket[], now: readonly Socket[], port: number): boolean {
  const earlier = new Set(before.map(({ remote }) => hostPort(remote)))
  return now.some(({ local, remote }) => local.port === port && !earlier.has(hostPort(remote)))
}

function faultOf({ from, to, link: { host, number }, address }: Doubt): PathFault {
  const resolved = address === normalizeHost(host) ? '' : ` (${address})`
  const problem = `would use ${hostPort({ host, port: number })}${resolved} for server ${to.member.id}, but that address leads to another server`
  return { from: from.member.id, to: to.member.id, problem, unbound: false }
}
