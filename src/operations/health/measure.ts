/*
 * Measures latency during the check, unless the previous run is conclusive. The metrics are sampled again, and if
 * client traffic still shows nothing about writes, the opening of a session is timed. All this takes about one timeout.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { accessOf } from '../../ensemble/access.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { remainingTimeoutMs } from '../../net/exchange.ts'
import { isInQuorum, type Metrics, type ObservedMember, type ObserveOptions, stateOf } from '../../net/observe/model.ts'
import { resample } from '../../net/observe/roster.ts'
import { clientEndpoint } from '../../net/observe/source.ts'
import { FSYNCS, hasRecentRun, latencyOf, lowestLimit, READS, REQUESTS, type Timer, WRITES } from './latency.ts'
import type { LimitsOf } from './limits.ts'
import { type Limits, metric, type Rule } from './rule.ts'
import type { HealthView } from './view.ts'

export interface Measured {
  /** The metrics of each sample after the first, oldest first, keyed by `memberKey`. */
  readonly samples: ReadonlyMap<string, readonly Metrics[]>
  /** The shortest time to open a session, out of several attempts on one member. */
  readonly write?: { readonly member: string; readonly ms: number } | undefined
}

const TIMERS: Readonly<Record<Rule['code'], Timer>> = {
  'health.avg-latency': REQUESTS,
  'health.update-latency': WRITES,
  'health.read-latency': READS,
  'health.fsync-mean': FSYNCS,
}

const PERIOD_MS = 1000
/** The share of the timeout that one period may take. */
const MAX_PERIOD_SHARE = 0.25
const MAX_PERIODS = 2
const MAX_SESSIONS = 3

export async function measureLatency(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  { target, signal }: { readonly target: Target; readonly signal: AbortSignal },
): Promise<Measured> {
  const deadline = performance.now() + target.timeoutMs
  const access = async (): Promise<ObserveOptions> => ({
    ...(await accessOf(target)),
    timeoutMs: remainingTimeoutMs({ deadline }),
    signal,
  })
  const latencyRules = rules.filter((rule) => rule.code in TIMERS && lowestLimit(limitsOf(rule)) < Infinity)
  const periodMs = Math.min(PERIOD_MS, target.timeoutMs * MAX_PERIOD_SHARE)
  const samples = await sampleUntilConclusive(view, latencyRules, limitsOf, async () => {
    await sleep(periodMs, undefined, { signal })
    return resample(view.members, await access())
  })

  const writeRule = latencyRules.find((rule) => TIMERS[rule.code] === WRITES)
  if (writeRule === undefined) return { samples }
  const member = memberToProbe({ ...view, measured: { samples } }, limitsOf(writeRule))
  if (member === undefined) return { samples }
  const ms = await fastestSession(member, lowestLimit(limitsOf(writeRule)), deadline, await access())
  return { samples, write: ms === undefined ? undefined : { member: memberKey(member), ms } }
}

/** `nextSample` returns the members in the order of the view. */
async function sampleUntilConclusive(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  nextSample: () => Promise<readonly ObservedMember[]>,
): Promise<Measured['samples']> {
  const samples = new Map<string, Metrics[]>()
  for (let period = 0; period < MAX_PERIODS; period++) {
    if (!needsAnotherSample({ ...view, measured: { samples } }, rules, limitsOf)) break
    for (const [i, { answer }] of (await nextSample()).entries()) {
      const key = memberKey(view.members[i]!)
      if (answer !== null) samples.set(key, [...(samples.get(key) ?? []), answer.metrics])
    }
  }
  return samples
}

function needsAnotherSample(view: HealthView, rules: readonly Rule[], limitsOf: LimitsOf): boolean {
  for (const member of view.members) {
    for (const rule of rules) {
      const { kind } = latencyOf(member, view, TIMERS[rule.code]!, limitsOf(rule))
      if (kind === 'suspect' || kind === 'unsampled') return true
    }
  }
  return false
}

export const acceptsWrites = (member: ObservedMember): boolean =>
  (isInQuorum(member) || stateOf(member) === 'standalone') && !member.answer!.refusesClients

/** On an idle server, only a write this many times slower than the limit justifies a session. */
const IDLE_FACTOR = 5

/** Opening a session is a transaction, so it is done only if writes may be slow and client traffic is inconclusive. */
export function memberToProbe(view: HealthView, limits: Limits): ObservedMember | undefined {
  const servingMembers = view.members.filter(acceptsWrites)
  const kinds = servingMembers.map((member) => latencyOf(member, view, WRITES, limits).kind)
  const mayAcceptWrites = view.hasQuorum || view.expected.singleMember
  const isConclusive = kinds.includes('fast') || kinds.includes('slow')
  if (!mayAcceptWrites || isConclusive) return undefined

  return servingMembers.find((member, i) => {
    const slowestMs = metric(member, 'max_latency')
    if (kinds[i] === 'suspect') return true
    // Without write totals to compare, a maximum below the limit counts as idle. Any other maximum is a reason to probe.
    if (kinds[i] !== 'idle') return slowestMs !== null
    // An idle server is probed only if it has seen a very slow request, and no recent run shows that this is over.
    return !hasRecentRun(member, view) && (slowestMs ?? 0) >= IDLE_FACTOR * lowestLimit(limits)
  })
}

/** The shortest time to open a session, in milliseconds. One fast session clears the member and ends the attempts. */
async function fastestSession(
  { address }: ObservedMember,
  limitMs: number,
  deadline: number,
  { tls, sasl, routes, signal }: ObserveOptions,
): Promise<number | undefined> {
  const endpoint = clientEndpoint({ address, tls })
  if (endpoint === null) return undefined
  const { timeSession } = await import('../../net/client/session-probe.ts')
  const times: number[] = []
  const wereAllSlow = (): boolean => times.every((ms) => ms >= limitMs)
  const hasTimeToExceedLimit = (): boolean => remainingTimeoutMs({ deadline }) > limitMs
  while (times.length < MAX_SESSIONS && wereAllSlow() && hasTimeToExceedLimit()) {
    const attempt = await timeSession(
      { host: address.host, ...endpoint },
      { timeoutMs: remainingTimeoutMs({ deadline }), tls, sasl, routes, signal },
    )
    if (attempt === undefined || attempt.outcome === 'closed') break
    // An attempt that was interrupted by the deadline provides only a lower bound.
    if (attempt.outcome === 'granted' || (times.length === 0 && attempt.ms >= limitMs)) times.push(attempt.ms)
    if (attempt.outcome === 'timeout') break
  }
  return times.length === 0 ? undefined : Math.min(...times)
}
