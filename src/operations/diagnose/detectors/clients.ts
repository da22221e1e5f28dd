/* The problems in the logs of clients, correlated with those of the servers. */

import { phraseOf } from '../../../serverlog/advice/advice.ts'
import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { listText } from '../../../support/plural.ts'
import { mayBeAtLeast, mayBeAtMost, mayBeBetween } from '../incidents/unknown-times.ts'
import { type Problem, recoveredAt } from '../problem.ts'

/** A client reconnects within this time while a server restarts or a leader is elected. */
const RECONNECT_MS = 30_000
/** A later successful connection shows that these faults have ended. */
const CONNECTION_FAULT = new Set([
  'client.closed',
  'client.connect-timeout',
  'client.refused',
  'client.status-failed',
  'client.timeout',
  'client.tls',
  'client.unreachable',
  'client.unresolved',
  'client.wrong-protocol',
])
const AUTH_FAILURE_WITHOUT_REASON = /\bAuth(?:entication)? failed(?:\.|, init| \(|$)/
const PORT_OF_SINGLE_ADDRESS = /^[^,]*:(\d+)$/
const MAX_ADDRESSES = 3

/** Reports one problem for each kind of fault in each client log. */
export function clientProblems({ clients, members }: History): readonly Problem[] {
  return clients.flatMap((client) => {
    const connections = client.events.filter(({ kind }) => kind === 'client-connected')
    const faults = groupDefinedBy(client.events, (event) =>
      isEcho(event, client.events) ? undefined : event.clientFault,
    )
    const hasNonSaslFault = [...faults.keys()].some(({ code }) => code.startsWith('client.') && code !== 'client.sasl')
    return [...faults].map(([fault, events]) =>
      clientProblem(fault, events, { name: client.name, connections, hasNonSaslFault }, members),
    )
  })
}

type ClientFault = NonNullable<MemberEvent['clientFault']>

interface ClientLog {
  readonly name: string
  readonly connections: readonly MemberEvent[]
  readonly hasNonSaslFault: boolean
}

function clientProblem(
  fault: ClientFault,
  events: readonly MemberEvent[],
  log: ClientLog,
  members: readonly Member[],
): Problem {
  const shown = events.at(-1)!
  const isAboutConnection = fault.category !== undefined || CONNECTION_FAULT.has(fault.code)
  const reconnection = isAboutConnection && fault.category !== 'ordinary' ? reconnectionAfter(shown, log) : undefined
  const isBrief = reconnection !== undefined && alwaysReconnectedSoon(events, log)
  // A client without a JAAS login connects anyway.
  const isUnresolved = reconnection === undefined && fault.code.startsWith('client.') && fault.variant !== 'no-login'
  // A disabled four-letter command does not affect sessions.
  const preventsSession = isUnresolved && fault.code !== 'client.not-whitelisted'
  const severity = preventsSession ? 'error' : 'warning'

  const addresses = [...new Set(events.flatMap(({ subject }) => subject ?? []))].slice(-MAX_ADDRESSES)
  const decoded = shown.decoded === undefined ? '' : `: its length field is ${shown.decoded}`
  const port = isUnresolved ? portNote(shown.subject, members) : ''
  return {
    code: fault.code,
    variant: fault.variant,
    severity: isHarmless(fault, events, log, isBrief) ? 'info' : severity,
    message: `${log.name} ${phraseOf(fault.phrase, listText(addresses))}${decoded}${port}`,
    remedy: fault.remedy,
    events,
    shown,
    recovery: reconnection && recoveredAt('connected', reconnection.time),
  }
}

/**
 * An event stands for repeated records up to `until`. A connection event that began earlier therefore also counts if
 * its last record is later than that of the fault.
 */
function reconnectionAfter(event: MemberEvent, { connections }: ClientLog): MemberEvent | undefined {
  return connections.find(
    ({ order, until }) => (order > event.order && mayBeAtLeast(until, event.until)) || until > event.until,
  )
}

/** Requires a reconnection after the last event. */
function alwaysReconnectedSoon(events: readonly MemberEvent[], log: ClientLog): boolean {
  return events.every((event) => mayBeAtMost(reconnectionAfter(event, log)!.time - event.time, RECONNECT_MS))
}

function isHarmless(fault: ClientFault, events: readonly MemberEvent[], log: ClientLog, isBrief: boolean): boolean {
  // The value of a client's event is 1 if the application logged it as an error, and otherwise 0.
  if (fault.category === 'ordinary') return events.every(({ value }) => value === 0)
  if (fault.variant === 'no-login' && log.hasNonSaslFault) return true
  return isBrief && (fault.category === 'transient' || fault.code === 'server.connection-loss')
}

/** Whether a record merely repeats another fault with a more generic message. */
function isEcho({ clientFault, text, time }: MemberEvent, clientEvents: readonly MemberEvent[]): boolean {
  const isNear = (other: MemberEvent): boolean =>
    mayBeBetween(time, other.time - RECONNECT_MS, other.until + RECONNECT_MS)
  if (clientFault?.code === 'server.node-exists') {
    return clientEvents.some((other) => other.code === 'client.broker-registered' && isNear(other))
  }
  // Kafka and Curator report an authentication failure even if the client just has no JAAS section.
  const lacksReason = clientFault?.code === 'client.sasl' && AUTH_FAILURE_WITHOUT_REASON.test(text)
  return lacksReason && clientEvents.some((other) => other.clientFault?.variant === 'no-login' && isNear(other))
}

/** Compares the port that a client dialed with those on which the servers listen. */
function portNote(address: string | undefined, members: readonly Member[]): string {
  const port = PORT_OF_SINGLE_ADDRESS.exec(address ?? '')?.[1]
  const ports = [...new Set(members.flatMap(({ clientPorts }) => clientPorts ?? []))]
  if (port === undefined || ports.includes(Number(port))) return ''
  const elector = members.find(({ electionAddress }) => electionAddress?.endsWith(`:${port}`))
  if (elector !== undefined) return `; ${port} is the election port of ${elector.name}`
  return ports.length === 0
    ? ''
    : `; the server logs show the client port ${listText(ports.map(String), 'or')}, not ${port}`
}
