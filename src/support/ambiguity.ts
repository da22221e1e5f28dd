/* The error for a value with two readings that select different data. The CLI prints the command for each reading. */

import { type Reading, ZkopsError } from './errors.ts'
import { isoTime, type ParsedTime } from './time.ts'

/** A time without a zone, on a machine that is not on UTC. */
export interface ZonelessTime {
  readonly timeMs: number
  readonly localMs: number
}

export const isZoneless = <Time extends ParsedTime>(time: Time | undefined): time is Time & ZonelessTime =>
  time?.localMs !== undefined

/** The earlier of the readings of a time. */
export const earliestMs = ({ timeMs, localMs = timeMs }: ParsedTime): number => Math.min(timeMs, localMs)

/** The later of the readings of a time, or the end of its day if it is a date. */
export function latestMs({ timeMs, localMs = timeMs, endOfDayMs = timeMs }: ParsedTime): number {
  return Math.max(timeMs, localMs) + (endOfDayMs - timeMs)
}

/** Whether only one reading of `since` includes this time. */
export function isBetweenReadings(timeMs: number, since: ZonelessTime): boolean {
  return timeMs >= since.timeMs !== timeMs >= since.localMs
}

/** `why` is a clause, such as "its readings select different znodes". */
export function ambiguousTime({ timeMs, localMs }: ZonelessTime, why: string): ZkopsError {
  const readings: Reading[] = [
    { meaning: `this machine's zone (${isoTime(localMs)})`, flags: ['--time-zone', 'local'] },
    { meaning: `UTC (${isoTime(timeMs)})`, flags: ['--time-zone', 'UTC'] },
  ]
  return new ZkopsError('usage.ambiguous-time', `the time has no zone, and ${why}`, { readings })
}
