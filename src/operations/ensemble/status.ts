/* The current status of an ensemble: one row per member, and the findings. No state is kept between samples. */

import { setTimeout as sleep } from 'node:timers/promises'
import { assessEnsemble } from '../../ensemble/assess.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import {
  type EnsembleSample,
  type MemberStatus,
  memberStatus,
  type VoterSummary,
} from '../../ensemble/member-status.ts'
import type { ObservedTarget } from '../../ensemble/observe-target.ts'
import { isStandalone, memberKey, type Overview } from '../../ensemble/overview.ts'
import type { PendingChange } from '../../ensemble/preflight/pending.ts'
import type { QuorumView } from '../../ensemble/votes.ts'
import { idOf, type ObserveOptions } from '../../net/observe/model.ts'
import { timeLimitSignal } from '../../net/remote/time-limit.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { dataFacts, recount } from '../health/data.ts'
import { collectDetails, type HealthDetails, NO_DETAILS } from '../health/details.ts'
import { judge } from '../health/judge.ts'
import { limitsFrom } from '../health/limits.ts'
import { measureProgress } from '../health/progress.ts'
import { pendingOf } from '../health/restart-summary.ts'
import { RULES } from '../health/rules/index.ts'
import { expectationsOf, healthView } from '../health/view.ts'

export interface PollOptions {
  readonly live: FoundTarget
  /** The interval between the starts of two samples. A slower sample delays the next one. */
  readonly everyMs: number
  /** Stop after this many samples. */
  readonly count?: number | undefined
  readonly query?: ObserveOptions['query']
}

const MEMBERSHIP_TTL_MS = 60_000

/**
 * Polls an ensemble. If the membership can be read only through a session, one is opened for the first sample and then
 * once a minute, because each session is a transaction. Without a count, runs until the signal aborts it with an error.
 * Throws `usage.*` and `input.*`.
 */
export async function* pollEnsemble(options: PollOptions, signal: AbortSignal): AsyncGenerator<ObservedTarget> {
  let cachedMembership: Pick<Overview, 'members' | 'membership'> | undefined
  let cachedAtMs = 0
  const request = { query: options.query, polling: true, keeper: true, signal }
  for (let samples = 1; ; samples++) {
    const startMs = performance.now()
    if (startMs - cachedAtMs > MEMBERSHIP_TTL_MS) cachedMembership = undefined
    const sample = await assessEnsemble(options.live, { ...request, known: cachedMembership, testLogin: samples === 1 })
    const membershipSource = sample.overview.membership?.from ?? 'config-znode'
    if (membershipSource !== 'config-znode') {
      cachedMembership = undefined
    } else if (cachedMembership === undefined) {
      cachedMembership = sample.overview
      cachedAtMs = startMs
    }
    yield sample
    if (samples === options.count) return
    await sleep(Math.max(0, options.everyMs - (performance.now() - startMs)), undefined, { signal })
  }
}

export interface StatusRow extends MemberStatus {
  /** @description What its next start would change. Absent without access to its host, and with --watch. */
  readonly pending?: readonly PendingChange[] | undefined
}

export interface EnsembleStatus extends EnsembleSample, VoterSummary {
  readonly tookMs: Count
  readonly quorum: QuorumView
  /** Whether the serving voters form a quorum. */
  readonly hasQuorum: boolean
  readonly configVersion: bigint | null
  readonly members: readonly StatusRow[]
  /** @description With --wait: what still keeps the ensemble from being whole. */
  readonly missing?: readonly string[]
  readonly findings: readonly Finding[]
}

/** Throws `usage.*` and `input.*`; members that do not answer are part of the result. */
export async function ensembleStatus(live: FoundTarget, signal: AbortSignal): Promise<EnsembleStatus> {
  const observation = await assessEnsemble(live, { keeper: true, signal })
  const { members } = observation.overview
  const [pending, data, recounted, progress] = await Promise.all([
    pendingByMember(observation, signal),
    dataFacts(members, observation.target, signal),
    recount(members, observation.target, signal),
    observation.overview.hasQuorum ? measureProgress(observation.overview, observation.target, signal) : undefined,
  ])
  const status = statusOf(observation, { ...NO_DETAILS, data, recounted, progress })
  return { ...status, members: status.members.map((row, i) => ({ ...row, pending: pending[i] })) }
}

/** In the order of the members. Undefined for one whose host was not seen. */
async function pendingByMember(
  { target, overview }: ObservedTarget,
  signal: AbortSignal,
): Promise<readonly StatusRow['pending'][]> {
  const rules = RULES.filter(({ code }) => code === 'health.restart-pending')
  const responding = { ...overview, members: overview.members.filter(({ answer }) => answer !== null) }
  // A host that hangs must not hold back the status.
  const limited = AbortSignal.any([signal, timeLimitSignal(target.timeoutMs)])
  const { details } = await collectDetails(responding, target, { rules, local: undefined, signal: limited }).catch(
    (error) => {
      if (signal.aborted || !limited.aborted) throw error
      return { details: NO_DETAILS }
    },
  )
  const view = healthView(overview, expectationsOf(target), null, details)
  return overview.members.map((member) => (details.local.has(memberKey(member)) ? pendingOf(member, view) : undefined))
}

export function statusOf(
  { target, name, overview, tookMs, findings }: ObservedTarget,
  details: HealthDetails = NO_DETAILS,
): EnsembleStatus {
  const view = healthView(overview, { ...expectationsOf(target), stateless: true }, null, details)
  const limits = limitsFrom(target.thresholds, { warn: [], critical: [] })
  return {
    ensemble: name,
    at: overview.at.toISOString(),
    tookMs: Math.round(tookMs),
    leader: overview.leader === null ? null : idOf(overview.leader),
    leaderUptimeMs: overview.leader?.answer?.metrics.get('leader_uptime') ?? null,
    quorum: overview.quorum,
    unseenVoters: overview.unseenVoters,
    moreVoters: overview.moreVoters,
    majorityAssumed: overview.majorityAssumed === true,
    hasQuorum: overview.hasQuorum,
    standalone: isStandalone(overview),
    configVersion: overview.membership?.version ?? null,
    members: overview.members.map((member) => memberStatus(member, overview)),
    findings: [...judge(view, RULES, limits, null), ...findings],
  }
}

/** Yields one status per sample until the signal aborts or the consumer stops. */
export async function* watchStatus(options: PollOptions, signal: AbortSignal): AsyncGenerator<EnsembleStatus> {
  for await (const sample of pollEnsemble(options, signal)) yield statusOf(sample)
}
