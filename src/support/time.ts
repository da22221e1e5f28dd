/* Parses times that users type, or paste from server logs, zkCli and other tools, and their time zones. */
import { DAY_MS, durationMs } from './duration.ts'
import { attempt, ZkopsError } from './errors.ts'

/** The offset from UTC, in milliseconds, at a point in time. */
export type TimeZone = (timeMs: number) => number

/** Offsets in hours. Abbreviations that several zones share, such as CST, IST, BST and PST, are left out. */
const ABBREVIATIONS: Readonly<Record<string, number>> = {
  Z: 0,
  UTC: 0,
  GMT: 0,
  WET: 0,
  WEST: 1,
  CET: 1,
  CEST: 2,
  EET: 2,
  EEST: 3,
  MSK: 3,
  HKT: 8,
  SGT: 8,
  JST: 9,
  KST: 9,
  AEST: 10,
  AEDT: 11,
  NZST: 12,
  NZDT: 13,
  EDT: -4,
  EST: -5,
  MDT: -6,
  MST: -7,
  PDT: -7,
}

const localZone: TimeZone = (timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000

/** The zone in a timestamp: an offset, an unambiguous abbreviation or an IANA name. Undefined for anything else. */
export function timeZoneOf(text: string): TimeZone | undefined {
  const offset = offsetMs(text)
  if (offset !== undefined) return () => offset
  // Intl would silently pick one meaning of an abbreviation.
  return /^[a-z]{1,3}t$/i.test(text) ? undefined : ianaZone(text)
}

/** Parses the value of `--time-zone`. Throws `usage`. */
export function parseTimeZone(input: string): TimeZone {
  const text = input.trim()
  if (text.toLowerCase() === 'local') return localZone
  // These three are also IANA zones, which observe daylight saving time.
  const zone = /^[CEW]ET$/i.test(text) ? ianaZone(text) : timeZoneOf(text)
  if (zone !== undefined) return zone
  const expected = 'expected a name such as Asia/Shanghai, an offset such as +08:00, UTC or local'
  throw new ZkopsError('usage', `unknown or ambiguous time zone "${input}": ${expected}`)
}

/**
 * Returns the instants at which the local time in `zone` is `clockMs`, a wall-clock time expressed as UTC. A daylight
 * saving time transition can give zero or two results.
 */
export function instantsAt(clockMs: number, zone: TimeZone): readonly number[] {
  const offsets = new Set([zone(clockMs - DAY_MS), zone(clockMs + DAY_MS)])
  return [...offsets].filter((offset) => zone(clockMs - offset) === offset).map((offset) => clockMs - offset)
}

/** `UTC`, `+08:00`. */
export function offsetName(ms: number): string {
  if (ms === 0) return 'UTC'
  const sign = ms < 0 ? '-' : '+'
  return `${sign}${new Date(Math.abs(ms)).toISOString().slice(11, 16)}`
}

function offsetMs(text: string): number | undefined {
  const hours = ABBREVIATIONS[text.toUpperCase()]
  if (hours !== undefined) return hours * 3_600_000
  const match = /^(?:UTC|GMT)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d)(?::([0-5]\d))?)?$/i.exec(text)
  if (match === null) return undefined
  const seconds = Number(match[2]) * 3600 + Number(match[3] ?? 0) * 60 + Number(match[4] ?? 0)
  return (match[1] === '-' ? -1000 : 1000) * seconds
}

function ianaZone(timeZone: string): TimeZone | undefined {
  const format = attempt(() => new Intl.DateTimeFormat('en-US', { timeZone, timeZoneName: 'longOffset' }))
  if (format === undefined) return undefined
  return (timeMs) => offsetMs(format.formatToParts(timeMs).find(({ type }) => type === 'timeZoneName')!.value)!
}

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

/** Parses a timestamp, a Unix time or an age. A timestamp without a zone is in `zone`, or else UTC. Throws `usage`. */
export function parseTime(input: string, nowMs: number, zone?: TimeZone): ParsedTime {
  const time = timeOf(input, nowMs, zone)
  if (time !== undefined) return time
  throw invalid(input, 'expected ISO 8601 such as 2026-11-22T10:00:00Z, a Unix time, or an age such as 15m or 1h30m')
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
  if (/^\d\d?[./-]\d\d?[./-]\d{2,4}\b/.test(text)) {
    throw invalid(input, 'the order of day and month is ambiguous; write the date as YYYY-MM-DD')
  }
  const fields = FORMATS.map((format) => format.exec(text)?.groups).find((groups) => groups !== undefined)
  return fields === undefined ? undefined : timestamp(input, fields, zone)
}

/** Seconds or milliseconds since 1970. Without `@`, only digits that cannot be a date such as 2026112413 qualify. */
export function unixTimeMs(text: string): number | undefined {
  if (/^(@\d|[12])\d{12}$/.test(text)) return Number(text.replace('@', ''))
  const match = /^(?:@(\d{1,10})|(1\d{9}))(?:\.(\d{1,9}))?$/.exec(text)
  return match === null ? undefined : Number(match[1] ?? match[2]) * 1000 + fractionMs(match[3])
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
  if (instants.length === 0) throw invalid(input, 'a daylight saving change skips this time')
  throw invalid(input, `a daylight saving change repeats this time; pass ${instants.map(isoTime).join(' or ')}`)
}

/** A local time that a daylight saving time transition skips gets the offset from before the transition. */
function firstInstant(clockMs: number, zone: TimeZone): number {
  return instantsAt(clockMs, zone)[0] ?? clockMs - zone(clockMs - DAY_MS)
}

function zoneIn(input: string, fields: Fields, defaultZone: TimeZone | undefined): TimeZone | undefined {
  const name = fields.offset ?? fields.zone
  if (name === undefined) return defaultZone
  const zone = timeZoneOf(name)
  if (zone !== undefined) return zone
  if (!/^[A-Z]{3,5}$/.test(name)) throw invalid(input, `unknown time zone "${name}"`)
  if (defaultZone !== undefined) return defaultZone
  throw invalid(input, `the time zone ${name} is ambiguous or unknown; pass --time-zone with a name or an offset`)
}

/** Converts the date and time fields to milliseconds, as if they were UTC. */
function wallClockMs(input: string, fields: Fields): number {
  const number = (name: string): number => Number(fields[name] ?? 0)
  const month = /^\d/.test(fields.month!) ? number('month') - 1 : MONTHS.indexOf(fields.month!.toLowerCase())
  const date = new Date(0)
  date.setUTCFullYear(number('year'), month, number('day'))
  if (date.getUTCMonth() !== month) throw invalid(input, 'this date does not exist')

  const half = fields.half?.toLowerCase()
  const hour = hourOfDay(number('hour'), half)
  const minute = number('minute')
  const second = number('second')
  const ms = ((hour * 60 + minute) * 60 + second) * 1000 + fractionMs(fields.fraction)
  const exceedsHalfDay = half !== undefined && number('hour') > 12
  const hasInvalidField = exceedsHalfDay || minute > 59 || second > 59
  if (hasInvalidField || ms > DAY_MS) {
    throw invalid(input, 'this time of day does not exist')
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

function invalid(input: string, cause: string): ZkopsError {
  return new ZkopsError('usage', `invalid time "${input}": ${cause}`)
}
