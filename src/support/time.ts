/* Parses times that users type, or paste from server logs, zkCli and other tools. */

import { DAY_MS, durationMs } from './duration.ts'
import { ZkopsError } from './errors.ts'
import { firstInstant, instantsAt, localZone, type TimeZone, timeZoneOf } from './time-zone.ts'

export interface ParsedTime {
  /** Milliseconds since 1970. */
  readonly timeMs: number
  /** The input interpreted in this machine's zone, if UTC was assumed and the two differ. */
  readonly localMs?: number
  /** The last millisecond of the day, if the input was a date alone. */
  readonly endOfDayMs?: number
}

type Fields = Readonly<Record<string, string | undefined>>

const MONTHS = ['jan', 'feb', 'mar', 'apr', 'may', 'jun', 'jul', 'aug', 'sep', 'oct', 'nov', 'dec']
const MONTH = `(?<month>${MONTHS.join('|')})`
const WEEKDAY = '(?:(?:mon|tue|wed|thu|fri|sat|sun),? )?'
const YEAR = String.raw`(?<year>\d{4})`
const DAY = String.raw`(?<day>\d\d?)`
const CLOCK = String.raw`(?<hour>\d\d?):(?<minute>\d\d)(?::(?<second>\d\d)(?:[.,](?<fraction>\d{1,9}))?)?(?: ?(?<half>[ap]m)\b)?`
// Go prints an abbreviation after the offset.
const ZONE = String.raw`(?: ?(?:(?<offset>[+-][\d:]+)(?: [a-z]{2,4}[tck])?|(?<zone>[a-z][\w/+:-]*)))?`

const FORMATS: readonly RegExp[] = [
  // ISO 8601 and log4j: 2026-11-24 13:22:58,843
  String.raw`${YEAR}[-/](?<month>\d\d?)[-/]${DAY}(?:[T ]${CLOCK}${ZONE})?`,
  // ISO 8601 basic format, as in the names of backups: 20261124T132258Z
  String.raw`${YEAR}(?<month>\d\d)(?<day>\d\d)T(?<hour>\d\d)(?<minute>\d\d)(?<second>\d\d)?${ZONE}`,
  // zkCli and date(1): Tue Nov 24 13:22:58 UTC 2026
  `${WEEKDAY}${MONTH} ${DAY} ${CLOCK}${ZONE} ${YEAR}`,
  // RFC 2822: Tue, 24 Nov 2026 13:22:58 GMT
  `${WEEKDAY}${DAY} ${MONTH} ${YEAR}(?: ${CLOCK}${ZONE})?`,
].map((format) => new RegExp(`^${format}$`, 'i'))

const DATE_WITH_YEAR_LAST = /^\d\d?[./-]\d\d?[./-]\d{2,4}\b/

/** Thirteen digits after `@`, or thirteen that begin with 1 or 2 (the years 2001 to 2065). */
const UNIX_MILLISECONDS = /^(@\d|[12])\d{12}$/

/** Up to ten digits after `@`, or ten that begin with 1, and an optional fraction. */
const UNIX_SECONDS = /^(?:@(\d{1,10})|(1\d{9}))(?:\.(\d{1,9}))?$/

/** Parses a timestamp, a Unix time or an age. A timestamp without a zone is in `zone`, or else UTC. Throws `usage`. */
export function parseTime(input: string, nowMs: number, zone?: TimeZone): ParsedTime {
  const time = timeOf(input, nowMs, zone)
  if (time !== undefined) return time
  throw invalidTime(
    input,
    'expected ISO 8601 such as 2026-11-22T10:00:00Z, a Unix time, or an age such as 15m or 1h30m',
  )
}

/** Like `parseTime`, but undefined if the input does not have the form of a time. */
export function timeOf(input: string, nowMs: number, zone?: TimeZone): ParsedTime | undefined {
  const text = input
    .replace(/\s+/g, ' ')
    .trim()
    .replace(/^\[(.*)\]$/, '$1')
  const unixMs = unixTimeMs(text)
  if (unixMs !== undefined) return { timeMs: unixMs }
  // "0" could mean now or 1970.
  const ageMs = text === '0' ? undefined : durationMs(text.replace(/ ago$/i, ''))
  if (ageMs !== undefined) return { timeMs: nowMs - ageMs }
  if (DATE_WITH_YEAR_LAST.test(text)) {
    throw invalidTime(input, 'the order of day and month is ambiguous; write the date as YYYY-MM-DD')
  }
  const fields = FORMATS.map((format) => format.exec(text)?.groups).find((groups) => groups !== undefined)
  return fields === undefined ? undefined : timestamp(input, fields, zone)
}

/** Seconds or milliseconds since 1970. Without `@`, only digits that cannot be a date such as 2026112413 qualify. */
export function unixTimeMs(text: string): number | undefined {
  if (UNIX_MILLISECONDS.test(text)) return Number(text.replace('@', ''))
  const match = UNIX_SECONDS.exec(text)
  if (match === null) return undefined
  const [, markedSeconds, bareSeconds, fraction] = match
  return Number(markedSeconds ?? bareSeconds) * 1000 + fractionMs(fraction)
}

/** ISO 8601 in UTC. A value outside the range of dates, as in a damaged record, is shown as a number. */
export function isoTime(timeMs: number): string {
  return new Date(timeMs).toJSON() ?? `${timeMs} ms`
}

function timestamp(input: string, fields: Fields, defaultZone: TimeZone | undefined): ParsedTime {
  const clockMs = wallClockMs(input, fields)
  const zone = zoneIn(input, fields, defaultZone)
  const isDate = fields.hour === undefined
  if (zone === undefined) {
    // UTC is assumed. The local reading is returned too, in case the user meant that one.
    const localMs = firstInstant(clockMs, localZone)
    return {
      timeMs: clockMs,
      ...(localMs === clockMs ? {} : { localMs }),
      ...(isDate ? { endOfDayMs: clockMs + DAY_MS - 1 } : {}),
    }
  }
  if (isDate) return { timeMs: firstInstant(clockMs, zone), endOfDayMs: firstInstant(clockMs + DAY_MS, zone) - 1 }
  const instants = instantsAt(clockMs, zone)
  if (instants.length === 1) return { timeMs: instants[0]! }
  if (instants.length === 0) throw invalidTime(input, 'a daylight saving change skips this time')
  throw invalidTime(input, `a daylight saving change repeats this time; pass ${instants.map(isoTime).join(' or ')}`)
}

function zoneIn(input: string, fields: Fields, defaultZone: TimeZone | undefined): TimeZone | undefined {
  const name = fields.offset ?? fields.zone
  if (name === undefined) return defaultZone
  const zone = timeZoneOf(name)
  if (zone !== undefined) return zone
  const isAbbreviation = /^[A-Z]{3,5}$/.test(name)
  if (!isAbbreviation) throw invalidTime(input, `unknown time zone "${name}"`)
  // An abbreviation such as CST stands for several zones, so --time-zone decides which one is meant.
  if (defaultZone !== undefined) return defaultZone
  throw invalidTime(input, `the time zone ${name} is ambiguous or unknown; pass --time-zone with a name or an offset`)
}

/** Converts the date and time fields to milliseconds, as if they were UTC. */
function wallClockMs(input: string, fields: Fields): number {
  const numericField = (name: string): number => Number(fields[name] ?? 0)
  const month = /^\d/.test(fields.month!) ? numericField('month') - 1 : MONTHS.indexOf(fields.month!.toLowerCase())
  const date = new Date(0)
  date.setUTCFullYear(numericField('year'), month, numericField('day'))
  // Date moves a day that does not exist, such as February 30, into another month.
  if (date.getUTCMonth() !== month) throw invalidTime(input, 'this date does not exist')

  const half = fields.half?.toLowerCase()
  const hour = hourOfDay(numericField('hour'), half)
  const minute = numericField('minute')
  const second = numericField('second')
  const ms = ((hour * 60 + minute) * 60 + second) * 1000 + fractionMs(fields.fraction)
  const exceedsHalfDay = half !== undefined && numericField('hour') > 12
  const hasInvalidField = exceedsHalfDay || minute > 59 || second > 59
  // Exactly 24:00:00 is valid: ISO 8601 allows it for the end of a day.
  if (hasInvalidField || ms > DAY_MS) {
    throw invalidTime(input, 'this time of day does not exist')
  }
  return date.getTime() + ms
}

/** `half` is "am" or "pm" for a 12-hour clock. */
function hourOfDay(hour: number, half: string | undefined): number {
  if (half === undefined) return hour
  return (hour % 12) + (half === 'pm' ? 12 : 0)
}

function fractionMs(digits = ''): number {
  return Number(digits.padEnd(3, '0').slice(0, 3))
}

function invalidTime(input: string, cause: string): ZkopsError {
  return new ZkopsError('usage', `invalid time "${input}": ${cause}`)
}
