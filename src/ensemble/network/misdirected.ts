/*
 * Decides whether the host in a member's entry for server N leads to server N. Any ensemble's election port accepts a
 * probe, and an address that N does not have may still be translated to it. So a connection is traced: while it is
 * open, it must appear among the sockets of N.
 */

import { normalizeHost } from '../../config/ensemble.ts'
import { hostKind } from '../../config/topology.ts'
import type { Socket } from '../../hosts/survey/socket-scripts.ts'
import { hostPort } from '../../support/host-port.ts'
import type { MemberProbe, PathFault, ProbedLink } from './model.ts'
import { isWildcard, resolvedAddress } from './path-names.ts'
import { traceConnection } from './probe.ts'

/** An open link to an election port whose resolved `address` is not known to belong to the member `to`. */
interface Doubt {
  readonly from: MemberProbe
  readonly to: MemberProbe
  readonly link: ProbedLink
  readonly address: string
}

/** Links with one of the `knownFaults` are left out. Throws `interrupted`. */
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
  for (const group of Map.groupBy(doubts, ({ link, address }) => `${link.to} ${address}`).values()) {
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
    const address = resolvedAddress(link.host, from)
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
