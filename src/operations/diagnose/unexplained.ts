/* Findings for records that no rule explains: errors, exceptions and warnings. */

import { adviceFor } from '../../serverlog/advice/index.ts'
import type { History, MemberEvent } from '../../serverlog/members.ts'
import { REMAINDER } from '../../serverlog/unexplained.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { lastTime, namesOf, occurrences, type Problem } from './problem.ts'

const MAX_ERRORS = 10
const MAX_WARNINGS = 4
const MAX_CAUSE_LENGTH = 160
const FLOOD = { count: 100, perMinute: 60, shareOfLines: 0.2 }

/** `quoted` are the events that other findings show as their evidence. */
export function unexplained({ events }: History, quoted: ReadonlySet<MemberEvent>): readonly Problem[] {
  const groupsOf = (kind: string): readonly (readonly MemberEvent[])[] => [
    ...groupBy(events, (event) =>
      event.kind === kind && !quoted.has(event) ? `${isFromApplication(event)} ${event.subject}` : undefined,
    ).values(),
  ]
  const warnings = groupsOf('unknown-warning')
  const errors = groupsOf('unknown-error')
  const applicationErrors = errors.filter(([first]) => isFromApplication(first!))
  const serverErrors = errors.filter((group) => !applicationErrors.includes(group))
  const floods = warnings.filter(isFlood)
  const rareWarnings = warnings.filter((group) => !isFlood(group))
  return [
    ...summarize(serverErrors, 'diagnose.unknown-error', 'warning', 'an error that no rule explains'),
    ...summarize(applicationErrors, 'diagnose.unknown-error', 'info', 'an error that does not come from ZooKeeper'),
    ...summarize([...floods, ...groupsOf('flood')], 'diagnose.log-flood', 'warning', 'one warning over and over').map(
      withAdvice,
    ),
    ...summarize(rareWarnings, 'diagnose.unknown-warning', 'info', 'a warning that no rule explains'),
  ]
}

/** Some warnings show a fault only if they repeat. */
function withAdvice(flood: Problem): Problem {
  const advice = flood.variant === undefined ? adviceFor(flood.code, flood.shown.text) : undefined
  if (advice === undefined) return flood
  const { code = flood.code, variant, phrase, remedy } = advice
  return { ...flood, code, variant, remedy, message: `${namesOf(flood.events)} ${phrase}` }
}

/** Whether a record in an application's log came from the application rather than its ZooKeeper client. */
function isFromApplication({ member, run }: MemberEvent): boolean {
  return member.isClient && !run.isClient
}

/**
 * An event stands for all repetitions of one warning. It is a flood if there are many, and they either come fast or
 * fill a large share of the lines between the first and the last. The subject REMAINDER collects different messages, so
 * it is never a flood.
 */
function isFlood(group: readonly MemberEvent[]): boolean {
  return group.some(({ subject, count, value: perMinute, line, lastLine }) => {
    if (subject === REMAINDER || count < FLOOD.count) return false
    return perMinute >= FLOOD.perMinute || count >= FLOOD.shareOfLines * (lastLine - line)
  })
}

/** Returns one problem for each of the most frequent and most recent groups, and one that summarizes the rest. */
function summarize(
  groups: readonly (readonly MemberEvent[])[],
  code: string,
  severity: Severity,
  description: string,
): readonly Problem[] {
  const isAboutErrors = code === 'diagnose.unknown-error'
  const noun = isAboutErrors ? 'errors' : 'warnings'
  // Errors of an application are only notes, and get as few places as warnings.
  const limit = isAboutErrors && severity !== 'info' ? MAX_ERRORS : MAX_WARNINGS
  const distinctGroups = groups.filter(([first]) => first!.subject !== REMAINDER)
  // Half of the places go to the most frequent groups, and the rest to the latest ones.
  const mostFrequent = [...distinctGroups].sort((a, b) => occurrences(b) - occurrences(a)).slice(0, limit / 2)
  const latestFirst = [...distinctGroups].sort((a, b) => lastTime(b) - lastTime(a) || b.at(-1)!.order - a.at(-1)!.order)
  const rankedGroups = [...new Set([...mostFrequent, ...latestFirst])]
  const listedGroups = new Set(rankedGroups.slice(0, limit))
  const unlistedEvents = groups
    .flatMap((group) => (listedGroups.has(group) ? [] : group))
    .sort((a, b) => a.order - b.order)

  const problem = (events: readonly MemberEvent[], what: string): Problem => ({
    code,
    severity,
    message: `${namesOf(events)} logged ${what}`,
    events,
    shown: events[0]!,
    recurs: !events[0]!.member.isClient,
  })
  const problems = [...listedGroups].map((events) =>
    problem(events, `${description}: ${rootCauseText(events[0]!.text)}`),
  )
  if (unlistedEvents.length > 0) {
    problems.push({ ...problem(unlistedEvents, `further ${noun} that are not listed`), variant: 'remainder' })
  }
  return problems
}

/** The deepest cause in the text of an event, or its message. */
export function rootCauseText(text: string): string {
  // For example, "Cannot save: IOException: disk full" becomes "IOException: disk full".
  const summary = /^.*?: (\w*(?:Exception|Error)\b.*)/.exec(text)?.[1] ?? text
  return summary.length > MAX_CAUSE_LENGTH ? `${summary.slice(0, MAX_CAUSE_LENGTH)}...` : summary
}
