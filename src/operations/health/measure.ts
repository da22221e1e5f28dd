/* Measures latency and progress during the check, unless the previous run is conclusive. Each takes about one timeout. */

import { setTimeout as sleep } from 'node:timers/promises'
import { accessOf } from '../../ensemble/access.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey, type Overview } from '../../ensemble/overview.ts'
import { remainingTimeoutMs } from '../../net/exchange.ts'
import { resample } from '../../net/observe/ensemble.ts'
import {
  isInQuorum,
  type Metrics,
  type ObservedMember,
  type ObserveOptions,
  sessionTimeoutOf,
  stateOf,
} from '../../net/observe/model.ts'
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
  const samples = new Map<string, Metrics[]>()
  const viewWithSamples: HealthView = { ...view, measured: { samples } }
  const isInconclusive = (member: ObservedMember): boolean =>
    latencyRules.some((rule) =>
      ['suspect', 'unsampled'].includes(latencyOf(member, viewWithSamples, TIMERS[rule.code]!, limitsOf(rule)).kind),
    )

  for (let i = 0; i < MAX_PERIODS && view.members.some(isInconclusive); i++) {
    await sleep(Math.min(PERIOD_MS, target.timeoutMs * MAX_PERIOD_SHARE), undefined, { signal })
    const laterSamples = await resample(view.members, await access())
    for (const [n, { answer }] of laterSamples.entries()) {
      const key = memberKey(view.members[n]!)
      if (answer !== null) samples.set(key, [...(samples.get(key) ?? []), answer.metrics])
    }
  }

  const writeRule = latencyRules.find((rule) => TIMERS[rule.code] === WRITES)
  if (writeRule === undefined) return { samples }
  const member = memberToProbe(viewWithSamples, limitsOf(writeRule))
  if (member === undefined) return { samples }
  const ms = await fastestSession(member, lowestLimit(limitsOf(writeRule)), deadline, await access())
  return { samples, write: ms === undefined ? undefined : { member: memberKey(member), ms } }
}

const acceptsWrites = (member: ObservedMember): boolean =>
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

export type Progress =
  | { readonly kind: 'working' | 'unknown' }
  | { readonly kind: 'stalled'; readonly waitedMs: number; readonly outstanding: number }

/** A busy server applies a write in this time, and so needs no session. */
const PAUSE_MS = 100
/** A server that closes the connection sooner has refused the session. A later close is the session's own timeout. */
const REFUSAL_MS = 2000

const outstandingOf = (member: ObservedMember): number => metric(member, 'outstanding_requests') ?? 0

/**
 * The progress of each serving member that has outstanding requests, by `memberKey`. Latency cannot show a hung fsync,
 * because only completed requests are measured. The evidence is in srvr, so the default whitelist is enough.
 */
export async function measureProgress(
  { members }: Overview,
  target: Target,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, Progress>> {
  const busyMembers = members.filter(
    (member) => acceptsWrites(member) && outstandingOf(member) > 0 && sessionTimeoutOf(member) === undefined,
  )
  if (busyMembers.length === 0) return new Map()
  const options = { ...(await accessOf(target)), signal }
  await sleep(PAUSE_MS, undefined, { signal })
  return new Map(
    await Promise.all(
      busyMembers.map(async (member) => [memberKey(member), await progressOf(member, options)] as const),
    ),
  )
}

/** A queue that does not move is only a suspicion: it may consist of reads, or the counter may have leaked. */
async function progressOf(member: ObservedMember, options: ObserveOptions): Promise<Progress> {
  const sinceFirstSample = async (): Promise<'working' | 'unknown' | 'unchanged'> => {
    const laterSample = (await resample([member], options))[0]!
    if (!acceptsWrites(laterSample) || laterSample.answer!.zxid === null) return 'unknown'
    return laterSample.answer!.zxid === member.answer!.zxid && outstandingOf(laterSample) > 0 ? 'unchanged' : 'working'
  }
  const beforeSession = await sinceFirstSample()
  if (beforeSession !== 'unchanged') return { kind: beforeSession }

  const endpoint = clientEndpoint({ address: member.address, tls: options.tls })
  if (endpoint === null) return { kind: 'unknown' }
  const { timeSession } = await import('../../net/client/session-probe.ts')
  const session = await timeSession({ host: member.address.host, ...endpoint }, options)
  if (session?.outcome === 'granted') return { kind: 'working' }
  if (session === undefined || (session.outcome === 'closed' && session.ms < REFUSAL_MS)) return { kind: 'unknown' }

  // An overloaded server may not reach the session in time, but it applies the writes that are queued before it.
  const afterSession = await sinceFirstSample()
  if (afterSession !== 'unchanged') return { kind: afterSession }
  return { kind: 'stalled', waitedMs: Math.round(session.ms), outstanding: outstandingOf(member) }
}
