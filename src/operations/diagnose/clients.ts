/* Findings from client logs, correlated with the server logs. */

import { phraseOf } from '../../serverlog/advice/advice.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { listText, type Problem, recoveredAt } from './problem.ts'

/** A client reconnects within this time while a server restarts or a leader is elected. */
const RECONNECT_MS = 30_000
const MAX_ADDRESSES = 3

export function clientProblems({ clients, members }: History): readonly Problem[] {
  return clients.flatMap((client) => {
    const connections = client.events.filter(({ kind }) => kind === 'client-connected')
    const reconnection = (event: MemberEvent): MemberEvent | undefined =>
      connections.find(({ order, until }) => (order > event.order && !(until < event.until)) || until > event.until)
    const faults = groupBy(client.events, (event) => (isEcho(event, client.events) ? undefined : event.clientFault))
    const hasOtherFault = [...faults.keys()].some(({ code }) => code.startsWith('client.') && code !== 'client.sasl')
    return [...faults].map(([fault, events]): Problem => {
      const shown = events.at(-1)!
      const isAboutConnection = fault.category !== undefined || /^client\.(?!broker|sasl|not-)/.test(fault.code)
      const end = isAboutConnection && fault.category !== 'ordinary' ? reconnection(shown) : undefined
      const isBrief =
        end !== undefined && events.every((event) => !(reconnection(event)!.time - event.time > RECONNECT_MS))
      const isHarmless =
        fault.category === 'ordinary'
          ? events.every(({ value }) => value === 0)
          : (fault.variant === 'no-login' && hasOtherFault) ||
            (isBrief && (fault.category === 'transient' || fault.code === 'server.connection-loss'))
      const isOpen = end === undefined && fault.code.startsWith('client.') && fault.variant !== 'no-login'
      const severity: Severity = isHarmless
        ? 'info'
        : isOpen && fault.code !== 'client.not-whitelisted'
          ? 'error'
          : 'warning'
      const addresses = [...new Set(events.flatMap(({ subject }) => subject ?? []))].slice(-MAX_ADDRESSES)
      const decoded = shown.decoded === undefined ? '' : `: its length field is ${shown.decoded}`
      const port = isOpen ? portNote(shown.subject, members) : ''
      return {
        code: fault.code,
        variant: fault.variant,
        severity,
        message: `${client.name} ${phraseOf(fault.phrase, listText(addresses))}${decoded}${port}`,
        remedy: fault.remedy,
        events,
        shown,
        recovery: end && recoveredAt('connected', end.time),
      }
    })
  })
}

/** Whether a record merely repeats another fault with a more generic message. */
function isEcho({ clientFault, text, time }: MemberEvent, all: readonly MemberEvent[]): boolean {
  const isNear = (other: MemberEvent): boolean =>
    !(time < other.time - RECONNECT_MS || time > other.until + RECONNECT_MS)
  if (clientFault?.code === 'server.node-exists')
    return all.some((other) => other.code === 'client.broker-registered' && isNear(other))
  // Kafka and Curator report an authentication failure even if the client just has no JAAS section.
  const isBare = clientFault?.code === 'client.sasl' && /\bAuth(?:entication)? failed(?:\.|, init| \(|$)/.test(text)
  return isBare && all.some((other) => other.clientFault?.variant === 'no-login' && isNear(other))
}

/** Compares the port that a client dialed with those on which the servers listen. */
function portNote(address: string | undefined, members: readonly Member[]): string {
  const port = /^[^,]*:(\d+)$/.exec(address ?? '')?.[1]
  const ports = [...new Set(members.flatMap(({ clientPorts }) => clientPorts ?? []))]
  if (port === undefined || ports.includes(Number(port))) return ''
  const elector = members.find(({ electionAddress }) => electionAddress?.endsWith(`:${port}`))
  if (elector !== undefined) return `; ${port} is the election port of ${elector.name}`
  return ports.length === 0
    ? ''
    : `; the server logs show the client port ${listText(ports.map(String), 'or')}, not ${port}`
}
