/* Summarizes the rounds of one member's canary test as medians and percentiles. */

import { type MemberPlace, placeOf } from '../../../ensemble/member-status.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { type MemberState, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import type { Count, NonNegative } from '../../../support/json-types.ts'
import type { Percentile } from './latency.ts'
import type { Step } from './round.ts'
import { byStep, type TrialResult } from './trial.ts'

export type StepTimes = Readonly<Record<Percentile | 'max', NonNegative>>

export interface CanaryMember extends MemberPlace {
  readonly role: 'participant' | 'observer' | null
  readonly state: MemberState
  /** @description Why a member that does not respond is unknown instead of down. */
  readonly unreachable?: ObservedMember['unreachable']
  /** @description Every step succeeded in every round. */
  readonly ok: boolean
  /** @description Time to establish the session. */
  readonly connectMs: number | null
  /** @description This time and the next three are medians over all rounds, or null if the step was not reached. */
  readonly createMs: number | null
  /** @description Time to sync and read on another member. */
  readonly readMs: number | null
  /** @description Time from a change on this member until the watch fires on the other. */
  readonly watchMs: number | null
  readonly deleteMs: number | null
  /** @description The member that performed the read; the member itself if no other could. */
  readonly reader: string | null
  readonly rounds: Count
  /** @description Percentiles in milliseconds; null without --performance. */
  readonly performance: Readonly<Record<Step, StepTimes>> | null
  /** @description Why the test failed. */
  readonly reason: string | null
}

export function canaryMember(
  { member, reader, rounds, connectMs, failure }: TrialResult,
  hasManyRounds: boolean,
): CanaryMember {
  const steps = rounds.length === 0 ? null : byStep((step) => percentilesOf(rounds.map((times) => times[step])))
  return {
    ...placeOf(member),
    role: member.address.role,
    state: stateOf(member),
    unreachable: member.unreachable,
    ok: failure === null,
    connectMs: connectMs === undefined ? null : roundToHundredths(connectMs),
    createMs: steps?.create.p50 ?? null,
    readMs: steps?.read.p50 ?? null,
    watchMs: steps?.watch.p50 ?? null,
    deleteMs: steps?.delete.p50 ?? null,
    reader: reader === null ? null : memberKey(reader),
    rounds: rounds.length,
    performance: hasManyRounds ? steps : null,
    reason: failure === null ? null : failure.error.message,
  }
}

/** Uses the nearest-rank method. */
export function percentilesOf(values: readonly number[]): StepTimes {
  const sorted = values.toSorted((a, b) => a - b)
  const percentile = (percent: number) =>
    roundToHundredths(sorted[Math.max(0, Math.ceil((percent / 100) * sorted.length) - 1)]!)
  return { p50: percentile(50), p95: percentile(95), p99: percentile(99), max: percentile(100) }
}

const roundToHundredths = (ms: number): number => Math.round(ms * 100) / 100
