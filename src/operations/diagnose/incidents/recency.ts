/*
 * Splits the occurrences of a fault into incidents, and decides whether a fault that logs no recovery has stopped. Such
 * a fault may return periodically, so a silence counts only if it outlasts that rhythm.
 */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { MAX_PAUSE_MS, rhythmOf } from '../detectors/rhythm.ts'
import { lastTime, type Problem, type Recovery } from '../problem.ts'
import { mayBeAtMost } from './unknown-times.ts'

export const QUIET_MS = 5 * 60_000
/** A fault that recurs within this time after recovery is part of the same incident. */
const RELAPSE_MS = 60_000
/** A client that was refused, or whose request has stalled, tries again within this time. */
export const RETRY_MS = 30_000
const CLOCK_TOLERANCE_MS = 5000
const MAX_INCIDENTS = 5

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

type FindRecovery = (event: MemberEvent) => Recovery | undefined

/** `events` are in time order. No incident begins after `unbrokenSince`. If there are more than five, the oldest merge. */
export function incidentsOf(
  events: readonly MemberEvent[],
  recoveryAfter: FindRecovery,
  unbrokenSince = Number.POSITIVE_INFINITY,
): readonly (readonly MemberEvent[])[] {
  const boundaries: number[] = []
  const lastEventByMember = new Map<MemberEvent['member'], MemberEvent>()
  for (const [i, event] of events.entries()) {
    // A new incident begins once every affected member has recovered and stayed quiet.
    const mayBeginIncident = lastEventByMember.size > 0 && event.time <= unbrokenSince
    if (mayBeginIncident && lastEventByMember.values().every((last) => isOverAt(event.time, last, recoveryAfter))) {
      boundaries.push(i)
      lastEventByMember.clear()
    }
    lastEventByMember.set(event.member, event)
  }

  const startIndexes = [0, ...boundaries.slice(-(MAX_INCIDENTS - 1))]
  return events.length === 0 ? [] : startIndexes.map((start, i) => events.slice(start, startIndexes[i + 1]))
}

/** Whether both the fault and its recovery are too long before `time` for a relapse. False without timestamps. */
function isOverAt(time: number, fault: MemberEvent, recoveryAfter: FindRecovery): boolean {
  const hasStayedQuiet = time - fault.until > RELAPSE_MS
  if (!hasStayedQuiet) return false
  const recovery = recoveryAfter(fault)
  return recovery !== undefined && time - recovery.time > RELAPSE_MS
}
