/*
 * A relayed probe starts on the member's own host, so it passes every firewall. A direct probe does not, but this machine
 * need not have a route to the client ports. Its failure counts only where no client is connected either.
 */
import type { ObservedMember, ObserveOptions } from '../../net/observe/model.ts'
import { hostPort } from '../../support/host-port.ts'
import { POSSIBLE_PORT_TIMEOUT_MS, type PortAnswer } from './check.ts'
import type { ProbeOutcome } from './probe.ts'

export interface MemberPorts {
  readonly member: ObservedMember
  readonly ports: readonly PortAnswer[]
}

export interface DirectProbe {
  readonly outcome: ProbeOutcome
  readonly hasClients: boolean
}

const mayHaveClients = ({ answer }: ObservedMember): boolean => answer?.metrics.get('num_alive_connections') !== 0

/** Corrects the answers for the plaintext ports that have replied only to a relay. Throws `interrupted`. */
export async function withDirectProbes(
  members: readonly MemberPorts[],
  access: ObserveOptions,
): Promise<readonly MemberPorts[]> {
  const candidates = members.flatMap(({ member, ports }) =>
    ports
      .filter(({ kind, answer, bypassesFirewall }) => kind === 'plain' && answer === 'yes' && bypassesFirewall)
      .map((port) => ({ port, hasClients: mayHaveClients(member) })),
  )
  if (candidates.every(({ hasClients }) => hasClients)) return members

  const { probeCommand } = await import('./probe.ts')
  const options = { ...access, routes: null, timeoutMs: Math.min(access.timeoutMs, POSSIBLE_PORT_TIMEOUT_MS) }
  const probes = await Promise.all(
    candidates.map(async (one) => ({ ...one, ...(await probeCommand(one.port, options)) })),
  )
  const blockedPorts = probes.filter((probe) => isBlocked(probe, probes)).map(({ port }) => port)
  return members.map(({ member, ports }) => ({
    member,
    ports: ports.map((port) => (blockedPorts.includes(port) ? asBlocked(port) : port)),
  }))
}

/**
 * `all` has the probes of all members. Silence may mean that this machine has no route, so only a refusal counts. A
 * firewall may also admit nothing but the clients, so either it admits this machine elsewhere, or no member has a client.
 */
export function isBlocked({ outcome, hasClients }: DirectProbe, all: readonly DirectProbe[]): boolean {
  if (outcome !== 'refused' || hasClients) return false
  return all.some((other) => other.outcome === 'answered') || all.every((other) => !other.hasClients)
}

function asBlocked(port: PortAnswer): PortAnswer {
  const why = `client port ${hostPort(port)} replies on its own host, but refuses this machine and has no client`
  return { ...port, answer: 'no', fault: 'unreachable', why, probe: { outcome: 'refused' } }
}
