/* Parses time zones, and converts local times to instants. */

import { DAY_MS, HOUR_MS } from './duration.ts'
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

const ABBREVIATION = /^[a-z]{1,3}t$/i
/** `+8`, `-0530`, `GMT+08:00` or `GMT+00:53:28`. */
const NUMERIC_OFFSET = /^(?:UTC|GMT)?([+-])([01]?\d|2[0-3])(?::?([0-5]\d)(?::([0-5]\d))?)?$/i

export const localZone: TimeZone = (timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000

/** The zone in a timestamp: an offset, an unambiguous abbreviation or an IANA name. Undefined for anything else. */
export function timeZoneOf(text: string): TimeZone | undefined {
  const offset = offsetMs(text)
  if (offset !== undefined) return () => offset
  // Temporal would silently pick one meaning of an abbreviation.
  return ABBREVIATION.test(text) ? undefined : ianaZone(text)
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

/** A local time that a daylight saving time transition skips gets the offset from before the transition. */
export function firstInstant(clockMs: number, zone: TimeZone): number {
  return instantsAt(clockMs, zone)[0] ?? clockMs - zone(clockMs - DAY_MS)
}

/** `UTC`, `+08:00`. */
export function offsetName(ms: number): string {
  if (ms === 0) return 'UTC'
  const sign = ms < 0 ? '-' : '+'
  return `${sign}${new Date(Math.abs(ms)).toISOString().slice('YYYY-MM-DDT'.length, 'YYYY-MM-DDThh:mm'.length)}`
}

function offsetMs(text: string): number | undefined {
  const namedHours = ABBREVIATIONS[text.toUpperCase()]
  if (namedHours !== undefined) return namedHours * HOUR_MS
  const match = NUMERIC_OFFSET.exec(text)
  if (match === null) return undefined
  const [, sign, hours, minutes = '0', seconds = '0'] = match
  const ms = ((Number(hours) * 60 + Number(minutes)) * 60 + Number(seconds)) * 1000
  return sign === '-' ? -ms : ms
}

function ianaZone(name: string): TimeZone | undefined {
  const zone: TimeZone = (timeMs) =>
    Temporal.Instant.fromEpochMilliseconds(timeMs).toZonedDateTimeISO(name).offsetNanoseconds / 1e6
  return attempt(() => zone(0)) === undefined ? undefined : zone
}
