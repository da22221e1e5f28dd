/* Parses the timestamps of log lines. This runs for each record, so it reads character codes. */
import { CLOSING_BRACKET, COMMA, OPENING_BRACKET, PERIOD, SPACE, ZERO } from './ascii.ts'

/** The positions of the fields in `2026-01-02 03:04:05,678`. */
const MONTH_AT = 5
const DAY_AT = 8
const HOUR_AT = 11
const MINUTE_AT = 14
const SECOND_AT = 17
export const SEPARATOR_AT = 19
const MILLIS_AT = 20
export const STAMP_LENGTH = 23

const DAY_SECONDS = 86_400

/** An unknown time is NaN, so this differs from `time > other`: it is also true if either time is unknown. */
export function isLaterOrUnknown(time: number, other: number): boolean {
  return !(time <= other)
}

/** Reads `%d{ISO8601}` at the start of a line, with or without brackets. NaN for anything else. */
export function log4jClock(text: string): number {
  const at = text.charCodeAt(0) === OPENING_BRACKET ? 1 : 0
  const charAfterStamp = text.charCodeAt(at + STAMP_LENGTH)
  const isStamp =
    text.charCodeAt(at + SEPARATOR_AT) === COMMA && (charAfterStamp === SPACE || charAfterStamp === CLOSING_BRACKET)
  return isStamp ? clockAt(text, at) : Number.NaN
}

/** Consecutive records nearly always have the same date, so the last one (as YYYYMMDD) is cached with its midnight. */
let cachedDateKey = 0
let cachedMidnightMs = Number.NaN

/** The timestamp at a position, in milliseconds as if it were UTC. NaN if it is invalid. */
export function clockAt(text: string, at: number): number {
  const year = 100 * parseTwoDigits(text, at) + parseTwoDigits(text, at + 2)
  const month = parseTwoDigits(text, at + MONTH_AT)
  const day = parseTwoDigits(text, at + DAY_AT)
  const dateKey = year * 10_000 + month * 100 + day
  if (dateKey !== cachedDateKey) {
    const isValidDate = year >= 1970 && year < 9999 && month >= 1 && month <= 12
    cachedDateKey = dateKey
    cachedMidnightMs = isValidDate ? Date.UTC(year, month - 1, day) : Number.NaN
  }

  const minutes = 60 * parseTwoDigits(text, at + HOUR_AT) + parseTwoDigits(text, at + MINUTE_AT)
  const seconds = 60 * minutes + parseTwoDigits(text, at + SECOND_AT)
  const isValidTime = seconds >= 0 && seconds <= DAY_SECONDS
  return isValidTime ? cachedMidnightMs + 1000 * seconds + parseMillis(text, at) : Number.NaN
}

/** The milliseconds of the timestamp that starts at `at`, or 0 if they are missing or invalid. */
function parseMillis(text: string, at: number): number {
  const separator = text.charCodeAt(at + SEPARATOR_AT)
  if (separator !== COMMA && separator !== PERIOD) return 0
  const millis = 10 * parseTwoDigits(text, at + MILLIS_AT) + text.charCodeAt(at + MILLIS_AT + 2) - ZERO
  return millis >= 0 && millis < 1000 ? millis : 0
}

/** Does not validate: the callers check the range, and non-digits nearly always give a value outside it. */
function parseTwoDigits(text: string, at: number): number {
  return 10 * (text.charCodeAt(at) - ZERO) + (text.charCodeAt(at + 1) - ZERO)
}

/** The UTC offset in milliseconds. NaN if the zone is missing or unknown. */
export function offsetOf(zone: string | undefined): number {
  if (zone === 'Z' || zone === 'UTC') return 0
  if (zone === undefined || !/^[+-]\d\d:?\d\d$/.test(zone)) return Number.NaN
  const sign = zone.startsWith('-') ? -1 : 1
  const minutes = 60 * Number(zone.slice(1, 3)) + Number(zone.slice(-2))
  // Adding 0 turns -0 into 0.
  return sign * minutes * 60_000 + 0
}
