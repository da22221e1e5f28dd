import { DAY_MS } from './duration.ts'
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

export const localZone: TimeZone = (timeMs) => -new Date(timeMs).getTimezoneOffset() * 60_000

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
  return ms === 0 ? 'UTC' : `${ms < 0 ? '-' : '+'}${new Date(Math.abs(ms)).toISOString().slice(11, 16)}`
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
