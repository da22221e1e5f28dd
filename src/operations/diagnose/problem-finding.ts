/* Words a problem as a finding, with its evidence and its remedy. */

import { DATA_FINDINGS } from '../../datadir/startup/findings.ts'
import { LOG_FINDINGS } from '../../formats/txnlog/findings.ts'
import { CLIENT_LOG_FINDINGS } from '../../serverlog/client-findings.ts'
import { SERVER_LOG_FINDINGS } from '../../serverlog/findings.ts'
import type { FindingCatalogue } from '../../support/finding.ts'
import { rhythmOf } from './detectors/rhythm.ts'
import type { Draft } from './draft.ts'
import { clientInquiry, serverInquiry } from './next.ts'
import { lastTime, occurrences, type Problem, type Recovery, secondsText } from './problem.ts'
import { isoOrNull } from './result.ts'

const CATALOGUE: FindingCatalogue = {
  ...LOG_FINDINGS,
  ...DATA_FINDINGS,
  ...SERVER_LOG_FINDINGS,
  ...CLIENT_LOG_FINDINGS,
}

const AFTER_FULL_DISK =
  'The failed write may have left a torn record, after which a start drops the rest of that log. Check the files with zkops data doctor.'

/** A server logs the same error for both, so each is an alternative to the other. */
const SHORT_LOG = ['log.empty', 'log.header-short']

export function findingOf(problem: Problem, cause: Problem | undefined, isRecurring: boolean): Draft {
  const { code, severity, message, events, shown, recovery } = problem
  const time = isoOrNull(events[0]!.time)
  const until = isoOrNull(lastTime(events))
  const alternatives = alternativesOf(problem)
  const isStillRecurring = isRecurring && severity !== 'info' && recovery === undefined
  const periodMs = isStillRecurring ? rhythmOf(events)?.periodMs : undefined
  const rhythm = periodMs ? `; ${rhythmText(problem, periodMs)}, last at ${hoursAndMinutes(until!)}` : ''
  const outcome = recovery === undefined ? rhythm : recoveryText(recovery)
  const variant = problem.variant ?? shown.advice?.variant
  return {
    code,
    ...(variant === undefined ? {} : { variant }),
    severity,
    message: message + outcome,
    source: 'log',
    file: shown.run.stream.file,
    line: shown.line,
    excerpt: shown.text,
    ...(shown.member.id === null ? {} : { member: String(shown.member.id) }),
    ...(problem.sharedBy && { sharedBy: problem.sharedBy.map(({ id }) => String(id)) }),
    ...(time === null || until === null ? {} : { time, until }),
    count: shown.kind === 'session-expired' ? shown.value : occurrences(events),
    ...(periodMs === undefined ? {} : { periodMs }),
    recovered: recovery !== undefined,
    ...(alternatives.length === 0 ? {} : { alternatives }),
    ...(cause === undefined ? {} : { consequenceOf: cause.code }),
    remedy: remedyOf(problem),
    inquiry: shown.member.isClient ? clientInquiry(problem) : serverInquiry(problem),
  }
}

/** The period is that of the bursts, so it would contradict a count of far more records. */
function rhythmText({ events }: Problem, periodMs: number): string {
  const periods = (lastTime(events) - events[0]!.time) / periodMs + 1
  const hasBursts = occurrences(events) >= 2 * periods
  return `it returns ${hasBursts ? 'in bursts ' : ''}about every ${secondsText(periodMs)}`
}

const recoveryText = ({ text, mayBeDown }: Recovery): string => (mayBeDown ? `; ${text}` : `; recovered: ${text}`)

const hoursAndMinutes = (isoTime: string): string => isoTime.slice('YYYY-MM-DDT'.length, 'YYYY-MM-DDTHH:MM'.length)

function remedyOf({ code, recovery, remedy, shown }: Problem): string {
  if (code === 'data.disk-full' && recovery) return AFTER_FULL_DISK
  return remedy ?? shown.advice?.remedy ?? CATALOGUE[code]!.remedy
}

/** The codes of other faults that produce the same log message. */
function alternativesOf({ code, shown }: Problem): readonly string[] {
  if (SHORT_LOG.includes(code)) return SHORT_LOG.filter((other) => other !== code)
  if (shown.advice?.variant === 'address-not-local') return ['data.other-id']
  if (code !== 'data.no-valid-snapshot') return shown.rule.alternatives ?? []

  // The reason is in the earlier record about the last snapshot that this start skipped.
  const snapshotFailure = shown.member.events.findLast(
    (event) => event.run === shown.run && event.code === 'data.snapshot-failed',
  )
  return snapshotFailure?.rule.alternatives ?? []
}
