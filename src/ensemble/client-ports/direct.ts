/*
 * A relayed probe starts on the member's own host, so it passes every firewall. A direct probe does not, but this machine
 * need not have a route to the client ports. Its failure is a fault only with evidence of a route, and otherwise unknown.
 */
import type { ObservedMember, ObserveOptions } from '../../net/observe/model.ts'
import { hostPort } from '../../support/host-port.ts'
import { ownNames } from '../../support/own-names.ts'
import { POSSIBLE_PORT_TIMEOUT_MS, type PortAnswer } from './check.ts'
import type { ClientPortKind } from './configured.ts'
import { hasSucceeded, portName } from './judge.ts'
import type { Probe } from './probe.ts'

export interface MemberPorts {
  readonly member: ObservedMember
  readonly ports: readonly PortAnswer[]
}

export interface DirectProbe extends Pick<Probe, 'outcome'> {
  readonly kind: ClientPortKind
  readonly hasClients: boolean
  /** An earlier check has reached this port. */
  readonly wasReached: boolean
  /** The port is on this machine, so its reply shows no route to the others. */
  readonly isOwn: boolean
}

/** Behind a bastion every direct probe times out, which must not slow down the checks of an ensemble that has clients. */
const BUSY_TIMEOUT_MS = 200

const mayHaveClients = ({ answer }: ObservedMember): boolean => answer?.metrics.get('num_alive_connections') !== 0

/**
 * Corrects the answers for the ports that have replied only to a relay, or that have fallen silent. `reached` has the
 * `host:port` of those that earlier checks have reached. Throws `interrupted`.
 */
export async function withDirectProbes(
  members: readonly MemberPorts[],
  reached: readonly string[],
  access: ObserveOptions,
): Promise<readonly MemberPorts[]> {
  const candidates = members.flatMap(({ member, ports }) =>
    ports.flatMap((port) => {
      const wasReached = reached.includes(hostPort(port))
      if (!needsDirectProbe(port, wasReached)) return []
      return { port, kind: port.kind, hasClients: mayHaveClients(member), wasReached, isOwn: ownNames().has(port.host) }
    }),
  )
  const timeoutMs = candidates.every(({ hasClients }) => hasClients) ? BUSY_TIMEOUT_MS : POSSIBLE_PORT_TIMEOUT_MS
  const quickly = { ...access, timeoutMs: Math.min(access.timeoutMs, timeoutMs) }
  const firstProbes = await Promise.all(
    candidates.map(async (one) => ({ ...one, ...(await probeDirectly(one.port, quickly)) })),
  )
  // One lost packet is no fault, so a second attempt gets the whole timeout.
  const probes = await Promise.all(
    firstProbes.map(async (one) =>
      isBlocked(one, firstProbes) ? { ...one, ...(await probeDirectly(one.port, access)) } : one,
    ),
  )
  const answers = new Map(probes.map((one) => [one.port, directAnswer(one.port, one, probes)]))
  return members.map(({ member, ports }) => ({ member, ports: ports.map((port) => answers.get(port) ?? port) }))
}

function needsDirectProbe({ answer, probe, bypassesFirewall = false }: PortAnswer, wasReached: boolean): boolean {
  if (answer === 'yes') return bypassesFirewall
  return answer === 'unknown' && probe.outcome === 'silent' && wasReached
}

async function probeDirectly({ kind, host, port, probe }: PortAnswer, access: ObserveOptions): Promise<Probe> {
  const { probeCommand, probeTls } = await import('./probe.ts')
  const options = { ...access, routes: null }
  if (kind === 'plain') return probeCommand({ host, port }, options)
  const isVerified = probe.outcome === 'answered'
  return probeTls({ host, port, tls: access.tls }, { ...options, isVerified, isCertificateOptional: false })
}

/**
 * `all` has the probes of all members. A route exists if this machine has reached the port before, or reaches that of
 * another member. A refusal shows one too, but a firewall may admit nothing but the clients.
 */
export function isBlocked({ kind, outcome, wasReached }: DirectProbe, all: readonly DirectProbe[]): boolean {
  if (outcome !== 'refused' && outcome !== 'silent') return false
  if (wasReached || all.some((other) => other.kind === kind && !other.isOwn && hasSucceeded(other))) return true
  return outcome === 'refused' && all.every(({ hasClients }) => !hasClients)
}

function directAnswer(port: PortAnswer, probe: DirectProbe, all: readonly DirectProbe[]): PortAnswer {
  if (hasSucceeded(probe)) return { ...port, answer: 'yes', isReached: true }
  const failure = probe.outcome === 'refused' ? 'refuses' : 'does not answer'
  const subject = port.answer === 'yes' ? `${portName(port)} replies on its own host, but` : portName(port)
  const why = `${subject} ${failure} this machine${probe.wasReached ? ', which has reached it before' : ''}`
  if (!isBlocked(probe, all)) return { ...port, answer: 'unknown', why }
  return { ...port, answer: 'no', fault: 'unreachable', why, probe: { outcome: probe.outcome } }
}
