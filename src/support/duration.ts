import { ZkopsError } from './errors.ts'

export const HOUR_MS = 3_600_000
export const DAY_MS = 86_400_000

const UNITS: readonly (readonly [spellings: RegExp, ms: number])[] = [
  [/^(ms|msecs?|millis|milliseconds?)$/i, 1],
  [/^(s|secs?|seconds?)$/i, 1000],
  [/^(m|mins?|minutes?)$/i, 60_000],
  [/^(h|hrs?|hours?)$/i, HOUR_MS],
  [/^(d|days?)$/i, DAY_MS],
  [/^(w|weeks?)$/i, 7 * DAY_MS],
]

/** The range of a Date, so that a duration can always be subtracted from the current time. */
const MAX_MS = 100_000_000 * DAY_MS

/** Sticky, so that matching stops at the first text that is no part of a duration. */
const AMOUNT_WITH_UNIT = /(\d+(?:\.\d+)?)\s*([a-z]+)\s*/giy

/** Parses `500ms`, `1.5h`, `1h30m` or `2 days` into milliseconds. Undefined for anything else. */
export function durationMs(input: string): number | undefined {
  const text = input.trim()
  if (text === '0') return 0
  let totalMs = 0
  let parsedLength = 0
  let previousUnitMs = Number.POSITIVE_INFINITY
  for (const [part, amount, unit] of text.matchAll(AMOUNT_WITH_UNIT)) {
    const ms = UNITS.find(([spellings]) => spellings.test(unit!))?.[1]
    // The units must descend. "M" is refused because it means months in other tools.
    if (ms === undefined || ms >= previousUnitMs || unit === 'M') return undefined
    totalMs += Number(amount) * ms
    parsedLength += part.length
    previousUnitMs = ms
  }
  return parsedLength > 0 && parsedLength === text.length && totalMs <= MAX_MS ? Math.round(totalMs) : undefined
}

/** Like `durationMs`, but throws `usage`. */
export function parseDurationMs(input: string): number {
  const ms = durationMs(input)
  if (ms !== undefined) return ms
  throw new ZkopsError('usage', `invalid duration "${input}": ${invalidReason(input.trim())}`)
}

function invalidReason(text: string): string {
  if (/^\d+(\.\d+)?$/.test(text)) return `the unit is missing, as in ${text}ms or ${text}s`
  if (/\d\s*M\b/.test(text)) return '"M" can mean minutes or months; use m for minutes or d for days'
  return 'expected numbers with w, d, h, m, s or ms in that order, such as 5s or 1h30m'
}

/** `1.5 s`. */
export const secondsText = (ms: number): string => `${(ms / 1000).toFixed(1)} s`

const STEPS = [
  ['d', DAY_MS],
  ['h', HOUR_MS],
  ['min', 60_000],
  ['s', 1000],
] as const

/** `3 d`, `5 h`, `12 min`, `40 s`: the largest unit that fits, rounded down. */
export function spanText(ms: number): string {
  const [unit, size] = STEPS.find(([, step]) => ms >= step) ?? ['ms', 1]
  return `${Math.floor(ms / size)} ${unit}`
}
