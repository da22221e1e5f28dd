/* Trims a member's logs to the requested period. */
import { type LogLine, parseLine } from '../../../serverlog/layout.ts'
import { instantsAt, offsetName, timeZoneOf } from '../../../support/time.ts'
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
const ZONE_STEP_MS = 900_000
const MAX_OFFSET_MS = 14 * 3_600_000
/** The maximum delay before a record is written to its file. */
const WRITE_DELAY_MS = 2500
const SAME_END_MS = 60_000
/** Excludes transaction logs, snapshots and other binary files. */
const BINARY = /^(?:ZKLG|ZKSN|\x1f\x8b|\x82SNAPPY|JAVA PROFILE|\x7fELF)/

export function excerptsOf(logs: readonly RawLog[], period: Period): readonly Excerpt[] {
  const all = logs.filter(({ text }) => text.trim() !== '' && !BINARY.test(text)).map((log) => cut(log, period))
  const recent = all.filter(({ excerpt }) => excerpt.text.trim() !== '')
  if (recent.length > 0 || !period.keepsLastLines) return recent.map(({ excerpt }) => excerpt)
  const end = Math.max(...all.map(({ endMs }) => endMs))
  return all
    .filter(({ endMs }) => endMs >= end - SAME_END_MS)
    .map(({ excerpt, lines }) => ({ ...excerpt, text: lines.slice(-LAST_LINES).join('\n'), isOlder: true }))
}

function cut(log: RawLog, period: Period): { excerpt: Excerpt; lines: readonly string[]; endMs: number } {
  const { source, name, modifiedMs } = log
  const lines = log.text.split('\n')
  const year = new Date(period.nowMs).getUTCFullYear()
  const parse = (line: string): LogLine => parseLine(line, () => year)

  const last = lines.findLastIndex((line) => !Number.isNaN(parse(line).clock))
  const timeZone = zoneOf(last === -1 ? undefined : parse(lines[last]!), modifiedMs, period.timeZone)
  const zone = timeZoneOf(timeZone ?? 'UTC')!

  const sinceClock = period.sinceMs + zone(period.sinceMs)
  const first = lines.findIndex((line) => {
    const { clock, offset } = parse(line)
    return Number.isNaN(offset) ? clock >= sinceClock : clock - offset >= period.sinceMs
  })

  const { clock = Number.NaN, offset = Number.NaN } = last === -1 ? {} : parse(lines[last]!)
  const lastRecordMs = (): number => clock - (Number.isNaN(offset) ? zone(clock) : offset)
  const endMs = modifiedMs ?? (lastRecordMs() || period.nowMs)

  // The JVM and the start script print their errors without a timestamp.
  const undated = endMs >= period.sinceMs ? last + 1 : lines.length
  let from = undated
  if (first !== -1) {
    const hasOlderRecord = lines.slice(0, first).some((line) => !Number.isNaN(parse(line).clock))
    from = hasOlderRecord ? first : 0
  }
  const text = lines.slice(from).join('\n')
  return {
    excerpt: { source, name, text, isTruncated: log.isTruncated && from === 0, timeZone, isOlder: false },
    lines,
    endMs,
  }
}

/** A JVM can have its own time zone, which is inferred from the last record and the file's modification time. */
function zoneOf(last: LogLine | undefined, modifiedMs: number | undefined, expected: string | null): string | null {
  if (last === undefined || modifiedMs === undefined || !Number.isNaN(last.offset)) return expected
  const offset = Math.round((last.clock - modifiedMs) / ZONE_STEP_MS) * ZONE_STEP_MS
  const timeMs = last.clock - offset
  if (Math.abs(offset) > MAX_OFFSET_MS || Math.abs(timeMs - modifiedMs) > WRITE_DELAY_MS) return expected
  const isExpected = expected !== null && instantsAt(last.clock, timeZoneOf(expected)!).includes(timeMs)
  return isExpected ? expected : offsetName(offset)
}
