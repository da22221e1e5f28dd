/* Whether the times of two problems allow one to be the cause of the other. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { mayBeAtMost, mayBeBetween } from '../incidents/unknown-times.ts'
import { lastTime, type Problem } from '../problem.ts'

/** A stall is logged when it ends, so a cause can be logged after its consequence. */
const COINCIDENCE_MS = 60_000

/** The members log one event at slightly different times. */
const LOGGING_DELAY_MS = 2000

/** A stall shorter than the default tickTime cannot make a member lose its role. */
const LONG_STALL_MS = 2000

/** Two problems that first appear within this time of each other begin together. */
const ONSET_MS = 15_000

/** Whether the cause is still unresolved, or was logged close to the first or the quoted event of the effect. */
export function coincides(cause: Problem, effect: Problem): boolean {
  if (!overlaps(cause, effect)) return false

  // An error is logged once, but stays in effect. So does a failed start, for the members that miss a peer.
  const lastsUntilRecovery = cause.severity === 'error' || (cause.stopsStart === true && effect.peer !== undefined)
  const beganInTime = mayBeAtMost(cause.events[0]!.time, lastTime(effect.events) + COINCIDENCE_MS)
  if (lastsUntilRecovery && beganInTime && cause.recovery === undefined) return true

  const effectTimes = [effect.events[0]!.time, effect.shown.time]
  return effectTimes.some((time) => cause.events.some((event) => isAround(time, event)))
}

function isAround(time: number, event: MemberEvent): boolean {
  const stallMs = isStall(event) ? event.value : 0
  return mayBeBetween(time, event.time - stallMs - COINCIDENCE_MS, event.until + COINCIDENCE_MS)
}

/** An unexplained error counts as a cause only if it first appears at the start of the incident. */
export function isAtOnset(cause: Problem, effect: Problem): boolean {
  // The remainder combines the unrelated errors that are not listed individually, so it has no onset.
  if (cause.variant === 'remainder') return false
  const distanceMs = Math.abs(cause.events[0]!.time - effect.events[0]!.time)
  return mayBeAtMost(distanceMs, ONSET_MS)
}

/** A fault that has ended explains neither an ongoing problem nor one that began afterwards, and vice versa. */
function overlaps(cause: Problem, effect: Problem): boolean {
  const causeStart = cause.events[0]!
  const effectStart = effect.events[0]!
  // Sessions expire, and clients time out, some time after the fault.
  const isDelayedEffect = effect.code === 'diagnose.session-expiry' || effectStart.member.isClient
  if (cause.recovery !== undefined && !isDelayedEffect) {
    if (isOngoing(effect) || effectStart.time > cause.recovery.time + LOGGING_DELAY_MS) return false
  }
  return effect.recovery === undefined || mayPrecede(onsetOf(causeStart), effect.recovery.time)
}

export function mayPrecede(causeTime: number, effectTime: number): boolean {
  return mayBeAtMost(causeTime, effectTime + LOGGING_DELAY_MS)
}

/** A stall or a lack of memory begins some time before it is logged. */
function onsetOf(event: MemberEvent): number {
  if (isStall(event)) return event.time - event.value
  return event.kind === 'out-of-memory' ? event.time - COINCIDENCE_MS : event.time
}

export function isLongStall({ shown }: Problem): boolean {
  return isStall(shown) && shown.value >= LONG_STALL_MS
}

function isStall({ kind }: MemberEvent): boolean {
  return kind === 'slow-fsync' || kind === 'jvm-pause'
}

/** A missing peer is only a warning while the quorum holds, but it lasts until its recovery, as an error does. */
export function isOngoing({ recovery, severity, peer }: Problem): boolean {
  if (recovery !== undefined) return false
  return severity === 'error' || (severity === 'warning' && peer !== undefined)
}
