/* Trims a member's logs to the requested period. */

import { type LogLine, parseLine } from '../../../serverlog/layout.ts'
import { instantsAt, offsetName, type TimeZone, timeZoneOf } from '../../../support/time-zone.ts'
import type { RawLog } from './read-logs.ts'

export interface Excerpt extends Pick<RawLog, 'source' | 'name' | 'text' | 'isTruncated'> {
  /** The time zone of the log's timestamps. */
  readonly timeZone: string | null
  /** Whether the log ended before the period, and its last lines were kept anyway. */
  readonly isOlder: boolean
}

export interface Period {
  /** The start of the period, according to the member's clock. */
  readonly sinceMs: number
  readonly nowMs: number
  readonly timeZone: string | null
  /** A server that is down may have failed before the period began. */
  readonly keepsLastLines: boolean
}

const LAST_LINES = 500
/** The offsets of time zones are multiples of 15 minutes, and at most 14 hours. */
const ZONE_STEP_MS = 900_000
const MAX_OFFSET_MS = 14 * 3_600_000
/** The maximum delay before a record is written to its file. */
const WRITE_DELAY_MS = 2500
/** Logs that end within this time of each other are taken to be from the same last run of the server. */
const SAME_END_MS = 60_000
/** Excludes transaction logs, snapshots and other binary files. */
const BINARY = /^(?:ZKLG|ZKSN|\x1f\x8b|\x82SNAPPY|JAVA PROFILE|\x7fELF)/

export function excerptsOf(logs: readonly RawLog[], period: Period): readonly Excerpt[] {
  const trimmedLogs = logs
    .filter(({ text }) => text.trim() !== '' && !BINARY.test(text))
    .map((log) => trimToPeriod(log, period))
  const recentLogs = trimmedLogs.filter(({ excerpt }) => excerpt.text.trim() !== '')
  if (recentLogs.length > 0 || !period.keepsLastLines) return recentLogs.map(({ excerpt }) => excerpt)
  // Nothing was logged in the period, so the logs that were written last may show why the server stopped.
  const end = Math.max(...trimmedLogs.map(({ endMs }) => endMs))
  return trimmedLogs
    .filter(({ endMs }) => endMs >= end - SAME_END_MS)
    .map(({ excerpt, lines }) => ({ ...excerpt, text: lines.slice(-LAST_LINES).join('\n'), isOlder: true }))
}

interface TrimmedLog {
  readonly excerpt: Excerpt
  /** All lines, including those before the period. */
  readonly lines: readonly string[]
  readonly endMs: number
}

const hasTimestamp = ({ clock }: LogLine): boolean => !Number.isNaN(clock)
const statesOffset = ({ offset }: LogLine): boolean => !Number.isNaN(offset)

function trimToPeriod(log: RawLog, period: Period): TrimmedLog {
  const { source, name, modifiedMs } = log
  const lines = log.text.split('\n')
  const year = new Date(period.nowMs).getUTCFullYear()
  const parse = (line: string): LogLine => parseLine(line, () => year)
  const isRecord = (line: string): boolean => hasTimestamp(parse(line))

  const lastRecordIndex = lines.findLastIndex(isRecord)
  const lastRecord = lastRecordIndex === -1 ? undefined : parse(lines[lastRecordIndex]!)
  const timeZone = zoneOf(lastRecord, modifiedMs, period.timeZone)
  const zone = timeZoneOf(timeZone ?? 'UTC')!
  const endMs = modifiedMs ?? endOfOutput(lastRecord, zone, period)

  // A clock is a local time as the log prints it, before any offset is subtracted.
  const sinceClock = period.sinceMs + zone(period.sinceMs)
  const firstInPeriod = lines.findIndex((line) => {
    const record = parse(line)
    return statesOffset(record) ? record.clock - record.offset >= period.sinceMs : record.clock >= sinceClock
  })

  // The JVM and the start script print errors without a timestamp, so lines before and after all records are kept.
  let startIndex: number
  if (firstInPeriod === -1) {
    startIndex = endMs >= period.sinceMs ? lastRecordIndex + 1 : lines.length
  } else {
    const hasOlderRecord = lines.slice(0, firstInPeriod).some(isRecord)
    startIndex = hasOlderRecord ? firstInPeriod : 0
  }

  const text = lines.slice(startIndex).join('\n')
  const isTruncated = log.isTruncated && startIndex === 0
  return { excerpt: { source, name, text, isTruncated, timeZone, isOlder: false }, lines, endMs }
}

/** The output of a command has no modification time. Without a usable timestamp, it counts as current. */
function endOfOutput(lastRecord: LogLine | undefined, zone: TimeZone, { nowMs }: Period): number {
  const { clock = Number.NaN, offset = Number.NaN } = lastRecord ?? {}
  if (Number.isNaN(clock)) return nowMs
  return clock - (Number.isNaN(offset) ? zone(clock) : offset)
}

/**
 * A JVM can have its own time zone, which is inferred from the last record and the file's modification time. For
 * example, a last record of 14:00:01 in a file modified at 12:00:02 UTC gives +02:00. If the difference is no possible
 * offset, the file was modified later, and the expected zone applies.
 */
function zoneOf(
  lastRecord: LogLine | undefined,
  modifiedMs: number | undefined,
  expectedZone: string | null,
): string | null {
  if (lastRecord === undefined || modifiedMs === undefined || statesOffset(lastRecord)) return expectedZone
  const offset = Math.round((lastRecord.clock - modifiedMs) / ZONE_STEP_MS) * ZONE_STEP_MS
  const timeMs = lastRecord.clock - offset
  if (Math.abs(offset) > MAX_OFFSET_MS || Math.abs(timeMs - modifiedMs) > WRITE_DELAY_MS) return expectedZone
  const isExpected = expectedZone !== null && instantsAt(lastRecord.clock, timeZoneOf(expectedZone)!).includes(timeMs)
  return isExpected ? expectedZone : offsetName(offset)
}
