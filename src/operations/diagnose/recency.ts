/*
 * Splits the occurrences of a fault into incidents, and decides whether a fault that logs no recovery has stopped.
 *
 * Such a fault often comes in bursts. If an hourly backup slows the disk for five minutes, each cycle is a burst of 5
 * minutes and a pause of 55, and the rhythm has a period of one hour. Half an hour of silence then proves nothing.
 */

import type { MemberEvent } from '../../serverlog/members.ts'
import { MIN_PAUSE_MS, type Pause } from '../../serverlog/pauses.ts'
import { lastTime, type Problem, type Recovery } from './problem.ts'
import { mayBeAtMost } from './unknown-times.ts'

export const QUIET_MS = 5 * 60_000
/** Bursts that are further apart belong to separate incidents, unless their intervals are alike. */
export const MAX_PAUSE_MS = 3_600_000
/** A fault that recurs within this time after recovery is part of the same incident. */
const RELAPSE_MS = 60_000
/** A client that was refused, or whose request has stalled, tries again within this time. */
export const RETRY_MS = 30_000
const CLOCK_TOLERANCE_MS = 5000
const MAX_INCIDENTS = 5
const MAX_CYCLES = 512
/** Long intervals are alike only if they are as regular as those of a scheduled job. */
const JITTER = { ms: 20 * 60_000, share: 0.07 }
/** A burst counts as at most this many times as long as the pause after it. */
const MAX_BURST_PER_PAUSE = 4
/** A pause of this many periods ends a rhythm. */
const BREAK_PERIODS = 4

/** A burst and the pause after it. The pauses within a burst are less than half as long. */
interface Cycle {
  /** The duration of the burst and the pause together. */
  readonly ms: number
  readonly pauseMs: number
  /** The time at which the next burst begins. */
  readonly end: number
}

/** The periods between the pauses of an event. Empty if it has no timestamps. */
function spansOf({ time, pauses, until }: MemberEvent): readonly { from: number; to: number }[] {
  const starts = [time, ...pauses.map(([, end]) => end)]
  const ends = [...pauses.map(([start]) => start), until]
  return starts.map((from, i) => ({ from, to: ends[i]! })).filter(({ from }) => from >= 0)
}

function cyclesOf(events: readonly MemberEvent[]): readonly Cycle[] {
  const spans = events.flatMap(spansOf).sort((a, b) => a.from - b.from)
  const firstTime = spans[0]?.from ?? 0
  const pauses: Pause[] = []
  let coveredUntil = firstTime
  for (const { from, to } of spans) {
    if (from - coveredUntil > MIN_PAUSE_MS) pauses.push([coveredUntil, from])
    coveredUntil = Math.max(coveredUntil, to)
  }

  const recentPauses = pauses.slice(-MAX_CYCLES)
  return recentPauses.map(([from, to], i) => {
    const pauseMs = to - from
    const pauseBeforeBurst = recentPauses.slice(0, i).findLast(([start, end]) => 2 * (end - start) >= pauseMs)
    const burstStart = Math.max(pauseBeforeBurst?.[1] ?? firstTime, from - MAX_BURST_PER_PAUSE * pauseMs)
    return { ms: to - burstStart, pauseMs, end: to }
  })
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

/** A periodic fault has stopped only after two missed bursts. Returns false if the events have no timestamps. */
export function hasStopped(events: readonly MemberEvent[], end: number): boolean {
  return end - lastTime(events) > Math.max(QUIET_MS, 2 * (rhythmOf(events)?.periodMs ?? 0))
}

/**
 * Whether a fault can explain what happens at `time`. A refused connection is logged at once. A stall is logged when it
 * ends, so the next one may have begun.
 */
export function mayBeUnderWay({ events, shown }: Problem, time: number): boolean {
  const quietMs = time - lastTime(events)
  if (shown.kind === 'connection-limit') return mayBeAtMost(quietMs, CLOCK_TOLERANCE_MS)
  const periodMs = rhythmOf(events)?.periodMs
  const isDue = periodMs !== undefined && quietMs > periodMs / 2 && quietMs <= MAX_PAUSE_MS
  // The value of a stall is its duration, and the next one may last as long before it is logged.
  return isDue || mayBeAtMost(quietMs, RETRY_MS + shown.value)
}

/** `events` are in time order. No incident begins after `unbrokenSince`. If there are more than five, the oldest merge. */
export function incidentsOf(
  events: readonly MemberEvent[],
  recoveryAfter: (event: MemberEvent) => Recovery | undefined,
  unbrokenSince = Number.POSITIVE_INFINITY,
): readonly (readonly MemberEvent[])[] {
  const boundaries: number[] = []
  let lastEventByMember = new Map<MemberEvent['member'], MemberEvent>()
  for (const [i, event] of events.entries()) {
    // A new incident begins once every affected member has recovered and stayed quiet. Without a recovery, the
    // difference is NaN and the comparison is false.
    const hasEnded = (last: MemberEvent): boolean =>
      event.time - last.until > RELAPSE_MS && event.time - (recoveryAfter(last)?.time ?? Number.NaN) > RELAPSE_MS
    if (lastEventByMember.size > 0 && event.time <= unbrokenSince && [...lastEventByMember.values()].every(hasEnded)) {
      boundaries.push(i)
      lastEventByMember = new Map()
    }
    lastEventByMember.set(event.member, event)
  }

  const startIndexes = [0, ...boundaries.slice(-(MAX_INCIDENTS - 1))]
  return events.length === 0 ? [] : startIndexes.map((start, i) => events.slice(start, startIndexes[i + 1]))
}
