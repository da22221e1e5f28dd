/* Findings for records that no rule explains: exits, other errors and exceptions, and warnings. */
import { adviceFor } from '../../serverlog/advice/index.ts'
import type { History, MemberEvent } from '../../serverlog/members.ts'
import { REMAINDER } from '../../serverlog/unexplained.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { lastTime, namesOf, occurrences, type Problem, restartAfter } from './problem.ts'
import { incidentsOf } from './recency.ts'

const MAX_ERRORS = 10
const MAX_WARNINGS = 4
const MAX_CAUSE_LENGTH = 160
const FLOOD = { count: 100, perMinute: 60, shareOfLines: 0.2 }
/** An error logged within this window before an exit is treated as its cause. */
const LAST_ERROR_WINDOW = { ms: 5000, lines: 100 }
/** The values of the server's ExitCode. */
const EXIT_REASONS: Readonly<Record<number, string>> = {
  10: 'a snapshot could not be written',
  12: 'a commit from the leader did not match the next pending transaction',
  13: 'the sync with the leader failed',
  14: 'the election port could not be opened',
}

const EXIT_REMEDIES = {
  silent:
    'Find the reason in the lines before the exit, or in the console output of the server (logs/zookeeper-*.out).',
  explained: 'Read the lines before the exit. Run zkops data doctor on the data directory.',
}

/** Finds the error that caused a process to exit. */
function lastErrorOf({ member, run, time, line }: MemberEvent): MemberEvent | undefined {
  const isJustBefore = (event: MemberEvent): boolean => {
    if (!Number.isNaN(time)) return event.until <= time && time - event.until <= LAST_ERROR_WINDOW.ms
    return event.run.stream === run.stream && event.lastLine < line && line - event.lastLine <= LAST_ERROR_WINDOW.lines
  }
  return member.events.findLast(
    (event) => event.kind === 'unknown-error' && event.subject !== REMAINDER && isJustBefore(event),
  )
}

export function exits({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, states }) =>
    [...groupBy(states, ({ kind, value, advice }) => (kind === 'exited' ? (advice ?? value) : undefined)).values()]
      .flatMap((all) => incidentsOf(all, restartAfter))
      .map((events): Problem => {
        const exit = events.at(-1)!
        const code = exit.value
        const recovery = restartAfter(exit)
        const lastError = lastErrorOf(exit)
        const reason = EXIT_REASONS[code] === undefined ? '' : `: ${EXIT_REASONS[code]}`
        return {
          code: exit.code!,
          variant: exit.advice?.variant ?? 'exit',
          severity: recovery === undefined ? 'error' : 'warning',
          message: `${name} ${exit.advice?.phrase ?? `exited with code ${code}${reason}`}`,
          remedy:
            exit.advice?.remedy ??
            (lastError === undefined && reason === '' ? EXIT_REMEDIES.silent : EXIT_REMEDIES.explained),
          events,
          shown: lastError ?? exit,
          recovery,
        }
      }),
  )
}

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
  const rare = warnings.filter((group) => !isFlood(group))
  return [
    ...summarize(serverErrors, 'diagnose.unknown-error', 'warning', 'an error that no rule explains'),
    ...summarize(applicationErrors, 'diagnose.unknown-error', 'info', 'an error that does not come from ZooKeeper'),
    ...summarize([...floods, ...groupsOf('flood')], 'diagnose.log-flood', 'warning', 'one warning over and over').map(
      withAdvice,
    ),
    ...summarize(rare, 'diagnose.unknown-warning', 'info', 'a warning that no rule explains'),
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
  const noun = code === 'diagnose.unknown-error' ? 'errors' : 'warnings'
  const limit = noun === 'errors' && severity !== 'info' ? MAX_ERRORS : MAX_WARNINGS
  const named = groups.filter(([first]) => first!.subject !== REMAINDER)
  const frequent = [...named].sort((a, b) => occurrences(b) - occurrences(a)).slice(0, limit / 2)
  const latest = [...named].sort((a, b) => lastTime(b) - lastTime(a) || b.at(-1)!.order - a.at(-1)!.order)
  const listed = new Set([...new Set([...frequent, ...latest])].slice(0, limit))
  const others = groups.flatMap((group) => (listed.has(group) ? [] : group)).sort((a, b) => a.order - b.order)

  const problem = (events: readonly MemberEvent[], what: string): Problem => ({
    code,
    severity,
    message: `${namesOf(events)} logged ${what}`,
    events,
    shown: events[0]!,
    recurs: !events[0]!.member.isClient,
  })
  const problems = [...listed].map((events) => problem(events, `${description}: ${rootCauseText(events[0]!.text)}`))
  if (others.length > 0) {
    problems.push({ ...problem(others, `further ${noun} that are not listed`), variant: 'remainder' })
  }
  return problems
}

/** The deepest cause in the text of an event, or its message. */
export function rootCauseText(text: string): string {
  const summary = /^.*?: (\w*(?:Exception|Error)\b.*)/.exec(text)?.[1] ?? text
  return summary.length > MAX_CAUSE_LENGTH ? `${summary.slice(0, MAX_CAUSE_LENGTH)}...` : summary
}
