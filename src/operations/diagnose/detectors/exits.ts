/* Findings for a server process that exited. */

import type { History, MemberEvent } from '../../../serverlog/members.ts'
import { REMAINDER } from '../../../serverlog/unexplained.ts'
import { startAfterExit } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import type { Problem } from '../problem.ts'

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
  explained: 'Read the lines before the exit. Check the data directory with "zkops data doctor".',
}

/** Finds the error that caused a process to exit. */
function findErrorBeforeExit({ member, run, time, line }: MemberEvent): MemberEvent | undefined {
  const isJustBefore = (event: MemberEvent): boolean => {
    // A log without timestamps has NaN times, so the distance is then measured in lines.
    if (!Number.isNaN(time)) return event.until <= time && time - event.until <= LAST_ERROR_WINDOW.ms
    return event.run.stream === run.stream && event.lastLine < line && line - event.lastLine <= LAST_ERROR_WINDOW.lines
  }
  // The REMAINDER event only counts errors that were not kept, so it cannot be quoted as the cause.
  return member.events.findLast(
    (event) => event.kind === 'unknown-error' && event.subject !== REMAINDER && isJustBefore(event),
  )
}

/** Groups each member's exits by reason, and reports one problem per incident. */
export function exits({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, states }) => {
    const exitEvents = states.filter(({ kind }) => kind === 'exited')
    const byReason = Map.groupBy(exitEvents, ({ advice, value: exitCode }) => advice ?? exitCode)
    return [...byReason.values()]
      .flatMap((events) => incidentsOf(events, startAfterExit))
      .map((events) => exitProblem(name, events))
  })
}

/** Describes the last of the exits. Advice for a recognized message takes precedence over the exit code's text. */
function exitProblem(memberName: string, events: readonly MemberEvent[]): Problem {
  const exit = events.at(-1)!
  const { advice, value: exitCode } = exit
  const recovery = startAfterExit(exit)
  const lastError = findErrorBeforeExit(exit)
  const reason = EXIT_REASONS[exitCode]
  const exitText = reason === undefined ? `exited with code ${exitCode}` : `exited with code ${exitCode}: ${reason}`
  const generalRemedy = lastError === undefined && reason === undefined ? EXIT_REMEDIES.silent : EXIT_REMEDIES.explained
  return {
    code: exit.code!,
    variant: advice?.variant ?? 'exit',
    severity: recovery === undefined ? 'error' : 'warning',
    message: `${memberName} ${advice?.phrase ?? exitText}`,
    remedy: advice?.remedy ?? generalRemedy,
    events,
    shown: lastError ?? exit,
    recovery,
  }
}
