/* Findings for records that no rule explains: errors, exceptions and warnings. */

import { adviceFor } from '../../../serverlog/advice/index.ts'
import type { History, MemberEvent } from '../../../serverlog/members.ts'
import { REMAINDER } from '../../../serverlog/unexplained.ts'
import type { Severity } from '../../../support/finding.ts'
import { lastTime, namesOf, occurrences, type Problem } from '../problem.ts'

const MAX_ERRORS = 10
const MAX_WARNINGS = 4
const MAX_CAUSE_LENGTH = 160
const FLOOD_THRESHOLD = { count: 100, perMinute: 60, shareOfLines: 0.2 }

/** The events of all members that have the same message. */
type Group = readonly MemberEvent[]

/** How one category of unexplained records is reported. */
interface Category {
  readonly code: string
  readonly severity: Severity
  readonly description: string
  readonly noun: 'errors' | 'warnings'
  /** The number of groups that get a finding of their own. */
  readonly maxListed: number
}

const SERVER_ERRORS: Category = {
  code: 'diagnose.unknown-error',
  severity: 'warning',
  description: 'an error that no rule explains',
  noun: 'errors',
  maxListed: MAX_ERRORS,
}
/** These are only notes, so no more of them are listed than of warnings. */
const APPLICATION_ERRORS: Category = {
  code: 'diagnose.unknown-error',
  severity: 'info',
  description: 'an error that does not come from ZooKeeper',
  noun: 'errors',
  maxListed: MAX_WARNINGS,
}
const FLOODS: Category = {
  code: 'diagnose.log-flood',
  severity: 'warning',
  description: 'one warning over and over',
  noun: 'warnings',
  maxListed: MAX_WARNINGS,
}
const RARE_WARNINGS: Category = {
  code: 'diagnose.unknown-warning',
  severity: 'info',
  description: 'a warning that no rule explains',
  noun: 'warnings',
  maxListed: MAX_WARNINGS,
}

/** `quoted` are the events that other findings show as their evidence. */
export function unexplained({ events }: History, quoted: ReadonlySet<MemberEvent>): readonly Problem[] {
  const groupsOf = (kind: string): readonly Group[] => {
    const unquotedEvents = events.filter((event) => event.kind === kind && !quoted.has(event))
    return [...Map.groupBy(unquotedEvents, (event) => `${isFromApplication(event)} ${event.subject}`).values()]
  }

  const warnings = groupsOf('unknown-warning')
  const errors = groupsOf('unknown-error')
  const applicationErrors = errors.filter(([first]) => isFromApplication(first!))
  const serverErrors = errors.filter((group) => !applicationErrors.includes(group))
  const floods = warnings.filter(isFlood)
  const rareWarnings = warnings.filter((group) => !isFlood(group))
  return [
    ...summarize(serverErrors, SERVER_ERRORS),
    ...summarize(applicationErrors, APPLICATION_ERRORS),
    ...summarize([...floods, ...groupsOf('flood')], FLOODS).map(withAdvice),
    ...summarize(rareWarnings, RARE_WARNINGS),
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
function isFlood(group: Group): boolean {
  return group.some(({ subject, count, value: perMinute, line, lastLine }) => {
    if (subject === REMAINDER || count < FLOOD_THRESHOLD.count) return false
    return perMinute >= FLOOD_THRESHOLD.perMinute || count >= FLOOD_THRESHOLD.shareOfLines * (lastLine - line)
  })
}

/** Returns one problem for each of the most frequent and most recent groups, and one that summarizes the rest. */
function summarize(groups: readonly Group[], category: Category): readonly Problem[] {
  const { description, noun, maxListed } = category
  const listedGroups = groupsToList(groups, maxListed)
  const problems = listedGroups.map((group) =>
    problemOf(group, category, `${description}: ${rootCauseText(group[0]!.text)}`),
  )

  const unlistedEvents = groups
    .filter((group) => !listedGroups.includes(group))
    .flat()
    .sort((a, b) => a.order - b.order)
  if (unlistedEvents.length === 0) return problems
  const remainder = problemOf(unlistedEvents, category, `further ${noun} that are not listed`)
  return [...problems, { ...remainder, variant: 'remainder' }]
}

/** Half of the places go to the most frequent groups, and the rest to the latest ones. */
function groupsToList(groups: readonly Group[], limit: number): readonly Group[] {
  const candidates = groups.filter(([first]) => first!.subject !== REMAINDER)
  const mostFrequent = candidates.toSorted((a, b) => occurrences(b) - occurrences(a)).slice(0, limit / 2)
  const latestFirst = candidates.toSorted((a, b) => lastTime(b) - lastTime(a) || b.at(-1)!.order - a.at(-1)!.order)
  return [...new Set([...mostFrequent, ...latestFirst])].slice(0, limit)
}

function problemOf(events: readonly MemberEvent[], { code, severity }: Category, description: string): Problem {
  const shown = events[0]!
  const message = `${namesOf(events)} logged ${description}`
  return { code, severity, message, events, shown, recurs: !shown.member.isClient }
}

/** The deepest cause in the text of an event, or its message. */
export function rootCauseText(text: string): string {
  // For example, "Cannot save: IOException: disk full" becomes "IOException: disk full".
  const summary = /^.*?: (\w*(?:Exception|Error)\b.*)/.exec(text)?.[1] ?? text
  return summary.length > MAX_CAUSE_LENGTH ? `${summary.slice(0, MAX_CAUSE_LENGTH)}...` : summary
}
