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
  const after = text.charCodeAt(at + STAMP_LENGTH)
  const isStamp = text.charCodeAt(at + SEPARATOR_AT) === COMMA && (after === SPACE || after === CLOSING_BRACKET)
  return isStamp ? clockAt(text, at) : Number.NaN
}

/** Consecutive records nearly always have the same date. */
let cachedDate = 0
let cachedMidnight = Number.NaN

/** The timestamp at a position, in milliseconds as if it were UTC. NaN if it is invalid. */
export function clockAt(text: string, at: number): number {
  const year = 100 * twoDigits(text, at) + twoDigits(text, at + 2)
  const month = twoDigits(text, at + MONTH_AT)
  const day = twoDigits(text, at + DAY_AT)
  const date = year * 10_000 + month * 100 + day
  if (date !== cachedDate) {
    const isValidDate = year >= 1970 && year < 9999 && month >= 1 && month <= 12
    cachedDate = date
    cachedMidnight = isValidDate ? Date.UTC(year, month - 1, day) : Number.NaN
  }

  const minutes = 60 * twoDigits(text, at + HOUR_AT) + twoDigits(text, at + MINUTE_AT)
  const seconds = 60 * minutes + twoDigits(text, at + SECOND_AT)
  const isValidTime = seconds >= 0 && seconds <= DAY_SECONDS
  return isValidTime ? cachedMidnight + 1000 * seconds + millisOf(text, at) : Number.NaN
}

function millisOf(text: string, at: number): number {
  const separator = text.charCodeAt(at + SEPARATOR_AT)
  if (separator !== COMMA && separator !== PERIOD) return 0
  const millis = 10 * twoDigits(text, at + MILLIS_AT) + text.charCodeAt(at + MILLIS_AT + 2) - ZERO
  return millis >= 0 && millis < 1000 ? millis : 0
}

/** Does not validate: the callers check the range, and non-digits nearly always give a value outside it. */
function twoDigits(text: string, at: number): number {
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
