/*
 * Finds the code for a pasted message. The message is first scanned as if it were a log. If that yields no fault, it is
 * compared with the routine messages, with known fragments and with the errors of clients.
 */

import { fromChunks } from '../io/pieces.ts'
import type { FindingExplanation } from '../support/finding.ts'
import { addressText } from './address.ts'
import { type Advice, phraseOf } from './advice/advice.ts'
import { adviceFor } from './advice/index.ts'
import { EventStore } from './event-store.ts'
import type { LogEvent } from './events.ts'
import { SERVER_LOG_FINDINGS } from './findings.ts'
import { WITHOUT_CONTEXT } from './message-fragments.ts'
import { EXCEPTION_NAME, normalizeMessage } from './pasted-message.ts'
import { scanLog } from './read.ts'
import { causeExcerpt, deepestCause, isServerText } from './record.ts'
import { type ClientFault, clientFaultOf, dialedIn } from './rules/client.ts'
import { RULES } from './rules/index.ts'
import { QUIET_SERVER, routineOf } from './rules/routine.ts'

export interface MessageCode {
  readonly code: string
  /** Other codes that can cause the same message. */
  readonly alternatives: readonly string[]
  /** Overrides parts of the code's explanation with details from the message. */
  readonly details?: Partial<FindingExplanation>
}

export const APPLICATION_EVIDENCE = 'An exception or a message in the log of an application.'
const ROUTINE: MessageCode = { code: 'diagnose.routine', alternatives: [] }
/** The catalogue describes a burst of expiries, whereas a pasted message shows only one. */
const ONE_EXPIRY: MessageCode = {
  code: 'diagnose.session-expiry',
  alternatives: [],
  details: {
    summary: 'A session expired, and its ephemeral znodes were deleted.',
    cause: 'The client sent nothing for its session timeout. That is routine if it ended without closing the session.',
    evidence: '"Expiring session". zkops diagnose warns if 10 or more sessions expire within 10 seconds.',
  },
}

const PROBLEM_LEVEL = /\b(?:WARN|WARNING|ERROR|SEVERE|FATAL)\b/

/** Undefined for an unknown message. */
export async function codeOfServerMessage(message: string): Promise<MessageCode | undefined> {
  const text = normalizeMessage(message)
  const event = await mostSpecificEvent(text)
  if (event === undefined || isAmbiguousLength(event, text)) return codeWithoutEvent(text)
  return codeOfEvent(event, text)
}

/** Scans the text as a log, and returns the fault whose rule has the highest precedence. */
async function mostSpecificEvent(text: string): Promise<LogEvent | undefined> {
  const store = new EventStore()
  // The year is arbitrary, because the times of the events are not used.
  await scanLog('-', fromChunks([Buffer.from(text)].values()), { store, zone: undefined, year: 2000 })
  const faults = store.all().filter(({ code, kind }) => code !== undefined && !kind.startsWith('unknown-'))
  return faults.sort((a, b) => RULES.indexOf(a.rule) - RULES.indexOf(b.rule))[0]
}

/** "Unreasonable length" can come from a file or from the network, unless the text mentions a leader or a learner. */
function isAmbiguousLength({ rule, kind }: LogEvent, text: string): boolean {
  return rule.literal === 'Unreasonable length' && kind === 'oversized-packet' && !/leader|Learner/i.test(text)
}

/** Tries, in this order: a routine message, a known fragment, a client's error, and an excerpt of routine lines. */
function codeWithoutEvent(text: string): MessageCode | undefined {
  const lines = text.split('\n')
  const routine = routineOf(lines[0]!, causeExcerpt(lines, deepestCause(lines)))
  // A partial transaction is routine in a log, but has a code of its own that explains it.
  if (routine !== undefined && !/Last transaction was partial/.test(text)) {
    return { ...ROUTINE, details: { cause: routine.reason } }
  }

  const [, code, ...alternatives] = WITHOUT_CONTEXT.find(([pattern]) => pattern.test(text)) ?? []
  if (code === 'diagnose.session-expiry') return ONE_EXPIRY
  if (code !== undefined) return { code, alternatives, details: detailsOf(adviceFor(code, text), undefined) }
  const fault = isServerText(text) ? undefined : clientFaultOf(text)
  if (fault !== undefined) return codeOfClientFault(fault, dialedIn(text), undefined)

  const excerptCode = routineExcerpt(lines)
  if (excerptCode !== undefined) return excerptCode
  return QUIET_SERVER.test(text) ? ROUTINE : undefined
}

/** An excerpt without exceptions is routine if all of its warnings and errors are. */
function routineExcerpt(lines: readonly string[]): MessageCode | undefined {
  if (lines.some((line) => line.match(EXCEPTION_NAME) !== null)) return undefined
  const routines = lines.filter((line) => PROBLEM_LEVEL.test(line)).map((line) => routineOf(line, undefined))
  const [first] = routines
  if (first === undefined || routines.includes(undefined)) return undefined
  return { ...ROUTINE, details: { cause: first.reason } }
}

function codeOfEvent({ code, rule, advice, clientFault, subject, decoded, kind }: LogEvent, text: string): MessageCode {
  if (clientFault !== undefined) return codeOfClientFault(clientFault, subject, decoded)
  // A single stray connection is routine, but the cause and remedy of the finding still explain it.
  if (code === 'diagnose.foreign-protocol') {
    const { cause, remedy } = SERVER_LOG_FINDINGS[code]
    return {
      ...ROUTINE,
      details: { summary: `The number is ${decoded}: a program sends another protocol.`, cause, remedy },
    }
  }
  if (kind === 'session-expired') return ONE_EXPIRY
  if (kind === 'join-failed' && subject !== undefined) {
    const summary = `The server cannot connect to the quorum port of the leader at ${subject}.`
    return { code: code!, alternatives: [], details: { summary } }
  }
  const details = detailsOf(advice ?? adviceFor(code, text), subject)
  return { code: code!, alternatives: rule.alternatives ?? [], details }
}

function detailsOf(advice: Advice | undefined, subject: string | undefined): Partial<FindingExplanation> {
  if (advice === undefined) return {}
  const { phrase, remedy } = advice
  return phrase === undefined ? { remedy } : { summary: `The server ${phraseOf(phrase, subject)}.`, remedy }
}

function codeOfClientFault(
  { code, phrase, remedy }: ClientFault,
  address: string | undefined,
  decoded: string | undefined,
): MessageCode {
  const server = address ? addressText(address) : undefined
  const lengthNote = decoded ? `: its length field is ${decoded}` : ''
  const details: { summary: string; evidence?: string; remedy?: string } = {
    summary: `The client ${phraseOf(phrase, server)}${lengthNote}.`,
  }
  if (code.startsWith('server.')) details.evidence = APPLICATION_EVIDENCE
  if (remedy !== undefined) details.remedy = remedy
  return { code, alternatives: [], details }
}
