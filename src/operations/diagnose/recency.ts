/* A fault that logs no recovery is active if it still recurs at the end of the evidence, and otherwise has stopped. */
import { lastTime, occurrences, type Problem } from './problem.ts'

export const QUIET_MS = 5 * 60_000
/** Occurrences that are further apart belong to separate incidents. */
export const MAX_PAUSE_MS = 3_600_000
const PERIODIC = 3

/** A periodic fault has stopped only after two missed occurrences. Returns false if the events have no timestamps. */
export function hasStopped({ events }: Pick<Problem, 'events'>, end: number): boolean {
  const [last, count] = [lastTime(events), occurrences(events)]
  const period = count < PERIODIC ? 0 : Math.min(MAX_PAUSE_MS, (last - events[0]!.time) / (count - 1))
  return end - last > Math.max(QUIET_MS, 2 * period)
}
