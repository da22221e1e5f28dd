/*
 * Extracts the fields of a fault's event from its log record: the code, the advice, the peer and the measured value.
 * The subject is what the record is about, such as an address.
 */

import { addressText } from './address.ts'
import { adviceFor } from './advice/index.ts'
import type { LogEvent } from './events.ts'
import { detachedCopy, type Match, recordLines } from './evidence.ts'
import { foreignBytes } from './foreign-bytes.ts'
import type { EventKind } from './rules/rule.ts'
import { MAX_ID_DIGITS } from './runs.ts'

const PEER_KINDS: ReadonlySet<EventKind> = new Set(['peer-unreachable', 'peer-unresolved', 'unlisted-peer'])
/** The literals of the rules for the election port, such as "Invalid server id" and "unrecognized protocol version". */
const ELECTION_PORT_LITERAL = / id$|version$/
type Details = Pick<LogEvent, 'code' | 'advice' | 'subject'>

export function detailsOf(match: Match, code: string | undefined): Details {
  const text = recordLines(match).join('\n')
  const advice = adviceFor(code, text)
  const subject = advice?.subject?.exec(text)?.[1] ?? match.groups?.address
  return { code: advice?.code ?? code, advice, subject: subject && detachedCopy(addressText(subject)) }
}

/** `lastCaller` is the source address of the last connection to the election port. */
export function symptomDetails(match: Match, lastCaller: string | undefined): Details & Pick<LogEvent, 'decoded'> {
  const { rule, groups } = match
  const details = detailsOf(match, rule.code)
  if (groups?.bytes === undefined) return { ...details, decoded: undefined }

  // The election port first reads an id or version of eight bytes. The other ports read a length of four.
  const isElectionPort = ELECTION_PORT_LITERAL.test(rule.literal)
  const decoded = foreignBytes(groups.bytes, isElectionPort ? 8 : 4).description
  const caller = isElectionPort ? lastCaller : undefined
  return { ...details, subject: details.subject ?? caller, decoded }
}

/** Whether a later record improves on a failure that has only the generic code, by another code or by a reason. */
export function isMoreSpecific({ code, advice }: Details, failure: LogEvent): boolean {
  if (failure.code !== 'diagnose.start-failed') return false
  const isVague = failure.advice === undefined || failure.advice.variant === 'no-reason'
  if (code !== failure.code) return true
  return isVague && advice !== undefined && advice.variant !== 'no-reason'
}

export function peerIn(kind: EventKind, groups: Match['groups']): number | undefined {
  if (!PEER_KINDS.has(kind) || groups?.subject === undefined) return undefined
  return Number(groups.subject.slice(0, MAX_ID_DIGITS))
}

/** The duration or length in a message, or the number of transactions by which a client is ahead. */
export function valueIn(groups: Match['groups']): number {
  return groups?.seen === undefined ? Number(groups?.value ?? 0) : Number(groups.seen) - Number(groups.own)
}
