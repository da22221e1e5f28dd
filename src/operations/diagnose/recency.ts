/* Splits the occurrences of a fault into incidents. One that logs no recovery is present until it misses its rhythm. */
import type { MemberEvent } from '../../serverlog/members.ts'
import { MIN_PAUSE_MS, type Pause } from '../../serverlog/pauses.ts'
import { lastTime, type Problem, type Recovery } from './problem.ts'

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
/** The longest burst as a multiple of its pause, and the longest pause within a rhythm as a multiple of its period. */
const SCALE = 4

/** A burst and the pause after it. The pauses within a burst are less than half as long. */
interface Cycle {
  readonly ms: number
  readonly pauseMs: number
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
  let reached = firstTime
  for (const { from, to } of spans) {
    if (from - reached > MIN_PAUSE_MS) pauses.push([reached, from])
    reached = Math.max(reached, to)
  }

  const recent = pauses.slice(-MAX_CYCLES)
  return recent.map(([from, to], i) => {
    const pauseMs = to - from
    const pauseBeforeBurst = recent.slice(0, i).findLast(([start, end]) => 2 * (end - start) >= pauseMs)
    const burstStart = Math.max(pauseBeforeBurst?.[1] ?? firstTime, from - SCALE * pauseMs)
    return { ms: to - burstStart, pauseMs, end: to }
  })
}

/** The longest cycle that has occurred twice since the fault last stayed away for much longer, which was before `since`. */
export function rhythmOf(events: readonly MemberEvent[]): { periodMs: number; since: number } | undefined {
  const cycles = cyclesOf(events)
  const isNear = (a: number, b: number): boolean => Math.abs(a - b) <= JITTER.ms + JITTER.share * Math.min(a, b)
  const isAlike = (a: Cycle, b: Cycle): boolean =>
    Math.max(a.pauseMs, b.pauseMs) <= MAX_PAUSE_MS || isNear(a.ms, b.ms) || isNear(a.pauseMs, b.pauseMs)

  const repeated = cycles.flatMap((cycle, i) => {
    const later = cycles.slice(i + 1)
    const alike = later.filter((other) => isAlike(other, cycle))
    const ms = Math.min(cycle.ms, Math.max(0, ...alike.map((other) => other.ms)))
    // Among many long pauses, two are alike by chance.
    const isUsual = ms <= MAX_PAUSE_MS || 2 * (alike.length + 1) * ms > cycles.at(-1)!.end - cycle.end + ms
    return ms > 0 && isUsual && later.every(({ pauseMs }) => pauseMs < SCALE * ms) ? ms : []
  })
  if (repeated.length === 0) return undefined
  const periodMs = Math.max(...repeated)
  return { periodMs, since: cycles.findLast(({ pauseMs }) => pauseMs >= SCALE * periodMs)?.end ?? 0 }
}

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
  if (shown.kind === 'connection-limit') return !(quietMs > CLOCK_TOLERANCE_MS)
  const periodMs = rhythmOf(events)?.periodMs
  const isDue = periodMs !== undefined && quietMs > periodMs / 2 && quietMs <= MAX_PAUSE_MS
  return isDue || !(quietMs > RETRY_MS + shown.value)
}

/** `events` are in time order. No incident begins after `unbrokenSince`. If there are more than five, the oldest merge. */
export function incidentsOf(
  events: readonly MemberEvent[],
  recoveryAfter: (event: MemberEvent) => Recovery | undefined,
  unbrokenSince = Number.POSITIVE_INFINITY,
): readonly (readonly MemberEvent[])[] {
  const starts = [0]
  let latest = new Map<MemberEvent['member'], MemberEvent>()
  for (const [i, event] of events.entries()) {
    const hasEnded = (last: MemberEvent): boolean =>
      event.time - last.until > RELAPSE_MS && event.time - (recoveryAfter(last)?.time ?? Number.NaN) > RELAPSE_MS
    if (latest.size > 0 && event.time <= unbrokenSince && [...latest.values()].every(hasEnded)) {
      starts.push(i)
      latest = new Map()
    }
    latest.set(event.member, event)
  }

  const kept = [0, ...starts.slice(1).slice(1 - MAX_INCIDENTS)]
  return events.length === 0 ? [] : kept.map((start, i) => events.slice(start, kept[i + 1]))
}
