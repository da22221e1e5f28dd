/* Probes the election port of a joiner from this machine, if no member can run the probe. */

import { normalizeHost } from '../../config/ensemble.ts'
import type { Link } from '../../ensemble/network/model.ts'
import { OUTCOME_TEXT } from '../../ensemble/network/text.ts'
import { reach } from '../../net/reach.ts'
import { notChecked, type PreCheck, refused } from './check-result.ts'
import type { JoinerObservation } from './observe.ts'

export const JOINER_PORTS = 'ports reachable from the members'
const MAX_TIMEOUT_MS = 2000

/** This machine is not a member, so only a refused connection is conclusive. */
export async function joinerPortsFromHere(
  check: string,
  { id, line, member }: JoinerObservation,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<PreCheck> {
  const ports = line.addresses.flatMap(({ host, electionPort: number }) => (number === null ? [] : [{ host, number }]))
  const options = { timeoutMs: Math.min(timeoutMs, MAX_TIMEOUT_MS), routes: null, signal }
  const probes = await Promise.all(ports.map(({ host, number }) => reach(host, number, options)))
  const where = electionPorts(ports)
  const unknown = (detail: string): PreCheck => notChecked(check, JOINER_PORTS, detail)
  if (probes.length === 0) return unknown('the entry has no election port')
  if (probes.some(({ outcome }) => outcome === 'open')) return unknown(`${where} accepts connections from this host`)
  const { outcome } = probes[0]!
  if (outcome !== 'refused') return unknown(`${where} is unreachable from this host (${OUTCOME_TEXT[outcome]})`)
  return isForwarded(member, line)
    ? unknown(`the election port is closed from here, but server ${id} is reached through another address`)
    : refused(check, JOINER_PORTS, `no listener on ${where}`, 'refused.joiner-unreachable')
}

/** A server that responds at an address other than its entry's may be on a network that this machine cannot reach. */
function isForwarded(
  { address, answer }: JoinerObservation['member'],
  { addresses, client }: JoinerObservation['line'],
): boolean {
  if (answer === null) return false
  const otherPort = client !== null && address.clientPort !== null && client.port !== address.clientPort
  return otherPort || addresses.every(({ host }) => normalizeHost(host) !== normalizeHost(address.host))
}

export function electionPorts(links: readonly Pick<Link, 'host' | 'number'>[]): string {
  return [...new Set(links.map(({ host, number }) => `${host}:${number}`))].join(', ')
}
