/*
 * Finds the period of a fault that comes in bursts. If an hourly backup slows the disk for five minutes, each cycle is
 * a burst of 5 minutes and a pause of 55, and the rhythm has a period of one hour. Half an hour of silence then proves
 * nothing.
 */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { MIN_PAUSE_MS, type Pause } from '../../../serverlog/pauses.ts'

/** Bursts that are further apart belong to separate incidents, unless their intervals are alike. */
export const MAX_PAUSE_MS = 3_600_000
const MAX_CYCLES = 512
/** Long intervals are alike only if they are as regular as those of a scheduled job. */
const JITTER = { ms: 20 * 60_000, share: 0.07 }
/** A burst counts as at most this many times as long as the pause after it. */
const MAX_BURST_PER_PAUSE = 4
/** A pause of this many periods ends a rhythm. */
const BREAK_PERIODS = 4

/** A time during which the fault was logged without a pause. */
interface Span {
  readonly from: number
  readonly to: number
}

/** A burst and the pause after it. The pauses within a burst are less than half as long. */
interface Cycle {
  /** The duration of the burst and the pause together. */
  readonly ms: number
  readonly pauseMs: number
  /** The time at which the next burst begins. */
  readonly end: number
}

/** The longest interval at which the fault repeats, and the time since which it has kept to that. Undefined if none. */
export function rhythmOf(events: readonly MemberEvent[]): { periodMs: number; since: number } | undefined {
  const cycles = cyclesOf(events)
  const periods = cycles.map((cycle, i) => repeatedPeriod(cycle, cycles.slice(i + 1))).filter((ms) => ms !== undefined)
  if (periods.length === 0) return undefined

  const periodMs = Math.max(...periods)
  const lastBreak = cycles.findLast((cycle) => breaksRhythm(cycle, periodMs))
  return { periodMs, since: lastBreak?.end ?? 0 }
}

function cyclesOf(events: readonly MemberEvent[]): readonly Cycle[] {
  const spans = events.flatMap(spansOf).sort((a, b) => a.from - b.from)
  const pauses = pausesBetween(spans).slice(-MAX_CYCLES)
  return pauses.map((pause, i) => cycleEndingWith(pause, pauses.slice(0, i), spans[0]!.from))
}

/** The periods between the pauses of an event. Empty if it has no timestamps. */
function spansOf({ time, pauses, until }: MemberEvent): readonly Span[] {
  const starts = [time, ...pauses.map(([, end]) => end)]
  const ends = [...pauses.map(([start]) => start), until]
  return starts.map((from, i) => ({ from, to: ends[i]! })).filter(({ from }) => from >= 0)
}

/** The spans are sorted by their start, and may overlap. */
function pausesBetween(spans: readonly Span[]): readonly Pause[] {
  const pauses: Pause[] = []
  let coveredUntil = spans[0]?.from ?? 0
  for (const { from, to } of spans) {
    if (from - coveredUntil > MIN_PAUSE_MS) pauses.push([coveredUntil, from])
    coveredUntil = Math.max(coveredUntil, to)
  }
  return pauses
}

/** The burst reaches back to the last pause that was at least half as long, or else to the first occurrence. */
function cycleEndingWith([from, to]: Pause, earlierPauses: readonly Pause[], firstOccurrence: number): Cycle {
  const pauseMs = to - from
  const [, endOfLastPause] = earlierPauses.findLast(([start, end]) => end - start >= pauseMs / 2) ?? []
  const burstStart = Math.max(endOfLastPause ?? firstOccurrence, from - MAX_BURST_PER_PAUSE * pauseMs)
  return { ms: to - burstStart, pauseMs, end: to }
}

/** The period of a cycle, if a later cycle repeats it and none breaks its rhythm. */
function repeatedPeriod(cycle: Cycle, laterCycles: readonly Cycle[]): number | undefined {
  const repeats = laterCycles.filter((other) => areAlike(other, cycle))
  if (repeats.length === 0) return undefined
  const periodMs = Math.min(cycle.ms, Math.max(...repeats.map(({ ms }) => ms)))
  if (laterCycles.some((other) => breaksRhythm(other, periodMs))) return undefined
  if (periodMs <= MAX_PAUSE_MS) return periodMs

  // Among many long pauses, two are alike by chance, so long cycles must fill more than half of the time.
  const filledMs = (repeats.length + 1) * periodMs
  const totalMs = laterCycles.at(-1)!.end - cycle.end + periodMs
  return filledMs > totalMs / 2 ? periodMs : undefined
}

const breaksRhythm = ({ pauseMs }: Cycle, periodMs: number): boolean => pauseMs >= BREAK_PERIODS * periodMs

function areAlike(a: Cycle, b: Cycle): boolean {
  const areShort = Math.max(a.pauseMs, b.pauseMs) <= MAX_PAUSE_MS
  return areShort || areWithinJitter(a.ms, b.ms) || areWithinJitter(a.pauseMs, b.pauseMs)
}

const areWithinJitter = (a: number, b: number): boolean => Math.abs(a - b) <= JITTER.ms + JITTER.share * Math.min(a, b)
