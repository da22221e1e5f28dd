/*
 * A connection that never got a session or a valid server id is a probe. Its rejected handshake, such as TLS on a
 * plaintext port, can look like a fault, but counts as one only if the attempts continue.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { PLAINTEXT_CLIENT } from '../../../serverlog/rules/runtime.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { listText } from '../../../support/plural.ts'
import { mayBeAtLeast, mayBeAtMost } from '../incidents/unknown-times.ts'
import { lastTime, occurrences, seriesOf } from '../problem.ts'

/** The kinds of events that a parse error can be classified as. */
const MAY_BE_UNPARSABLE = /^(?:oversized|unlisted|unknown|sasl|client-mismatch)/

/** Clients and members retry at least this often. */
const SERIES_GAP_MS = 90_000
/** This many attempts, over at least this time, come from a real client or member. */
const RETRIES = { count: 3, ms: 2000 }
/** A scanner also tries one protocol several times. */
const RETRIES_IN_SCAN = { count: 10, ms: 5 * 60_000 }
/** A log without role changes that ends this soon after a record may be an excerpt around that record. */
const EXCERPT_MS = 10_000
const FREQUENT_PROBES = 10
const MAX_CALLERS = 3
const SENDER_ADDRESS = /message from \/?(\S+):\d+ /

/** The advice variants for a handshake that failed before the caller had identified itself. */
const REJECTED_GREETING = /^(?:plaintext-port|plaintext-peer|protocol|no-certificate|no-common-cipher|aborted)$/
/** Other protocols cause these errors, but so do real clients and members. They count as probes only during a scan. */
const UNPARSABLE = /Unreasonable length|Len error|Invalid server id|InitialMessageException|OutOfBounds|BufferUnderflow/
/** The record names a leader or a session, so the other side was a real member or client. */
const IDENTIFIED = /(?:following|observing) the leader|session 0x[1-9a-f]/

/** Reclassifies probe events as foreign-protocol events. `isComplete` returns false for a log that is an excerpt. */
export function markProbes({ members }: History, isComplete: (member: Member) => boolean): void {
  for (const member of members) {
    const knownProbes = member.events.filter(({ code }) => code === 'diagnose.foreign-protocol')
    const suspects = groupDefinedBy(member.events, (event) =>
      isRejectedHandshake(event) || isUnparsable(event) ? `${event.code} ${event.advice?.variant}` : undefined,
    )
    for (const series of [...suspects.values()].flatMap((events) => seriesOf(events, SERIES_GAP_MS))) {
      const mayBeExcerpt = member.states.length === 0 && !isComplete(member)
      const isExcerpt = mayBeExcerpt && mayBeAtMost(member.lastTime - lastTime(series), EXCERPT_MS)
      if (!isProbe(series, knownProbes, isExcerpt)) continue
      for (const event of series) {
        Object.assign(event, { kind: 'foreign-protocol', code: 'diagnose.foreign-protocol', advice: undefined })
      }
    }
  }
}

function isProbe(series: readonly MemberEvent[], knownProbes: readonly MemberEvent[], isExcerpt: boolean): boolean {
  if (isDuringScan(series, knownProbes)) return !keepsRetrying(series, RETRIES_IN_SCAN)
  // An excerpt ends too early to show whether the attempts continued.
  if (isExcerpt) return false
  return series.every(isRejectedHandshake) && !keepsRetrying(series, RETRIES)
}

function isRejectedHandshake({ advice, rule, kind, text }: MemberEvent): boolean {
  if (kind === 'sasl-failure') return text.includes('Learner not trying to authenticate')
  const isRejected = kind === 'tls-failure' || kind === 'client-mismatch'
  return isRejected && REJECTED_GREETING.test(advice?.variant ?? '') && rule.literal !== PLAINTEXT_CLIENT
}

/** Whether zkops provokes this record when it tests which protocol a port uses, or connects without a certificate. */
export function mayBeFromZkops(event: MemberEvent): boolean {
  return isRejectedHandshake(event) && /^(?:plaintext-port|no-certificate|aborted)$/.test(event.advice?.variant ?? '')
}

function isUnparsable({ kind, text }: MemberEvent): boolean {
  return MAY_BE_UNPARSABLE.test(kind) && UNPARSABLE.test(text) && !IDENTIFIED.test(text)
}

function keepsRetrying(series: readonly MemberEvent[], { count, ms }: typeof RETRIES): boolean {
  return occurrences(series) >= count && mayBeAtLeast(lastTime(series) - series[0]!.time, ms)
}

/** A scanner tries several protocols, whereas a monitor always uses the same one. */
function isDuringScan(series: readonly MemberEvent[], knownProbes: readonly MemberEvent[]): boolean {
  const from = series[0]!.time - SERIES_GAP_MS
  const to = lastTime(series) + SERIES_GAP_MS
  const addresses = series.flatMap(({ text }) => SENDER_ADDRESS.exec(text)?.[1] ?? [])
  const nearbyProbes = knownProbes
    .filter(({ time, until }) => mayBeAtMost(time, to) && mayBeAtLeast(until, from))
    .filter(({ subject }) => subject === undefined || addresses.every((address) => address === subject))
  return new Set(nearbyProbes.map(({ decoded }) => decoded)).size > 1
}

/** A few probes of one kind are not reported, unless the log is an excerpt that shows nothing else. */
export function isOccasionalProbe(events: readonly MemberEvent[]): boolean {
  const { code, member, decoded } = events[0]!
  const isUniform = events.every((event) => decoded !== undefined && event.decoded === decoded)
  return (
    code === 'diagnose.foreign-protocol' &&
    isUniform &&
    occurrences(events) < FREQUENT_PROBES &&
    member.states.length > 0
  )
}

/** Completes a sentence that starts with the members. */
export function probeText(events: readonly MemberEvent[]): string {
  const callers = listText([...new Set(events.flatMap(({ subject }) => subject ?? []))].slice(-MAX_CALLERS))
  const origin = (preposition: string): string => (callers === '' ? '' : ` ${preposition} ${callers}`)
  if (events[0]!.code === 'diagnose.client-on-election-port') {
    return `had a ZooKeeper client${origin('at')} connect to the election port instead of the client port`
  }
  const [greeting, ...others] = new Set(events.map(({ decoded }) => decoded))
  let detail = ''
  if (others.length > 0) detail = ', as in a port scan'
  else if (greeting) detail = `: the request starts with ${greeting}`
  return `closed connections${origin('from')} that did not identify themselves as a client or member${detail}`
}
