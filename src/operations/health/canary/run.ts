/*
 * Runs a canary on every member:
 *
 *   1. Query all members, and open a session on each serving member in parallel.
 *   2. Remove the znodes of runs that are known to be dead.
 *   3. Run the rounds (round.ts) on all members in parallel, each with the next member as its reader.
 *   4. Delete the parent if a canary created it and it is empty, and close all sessions.
 *
 * A killed run leaves at most the parent, a container, and one ephemeral znode per member, which expires with its
 * session. An interrupted run stops between two rounds and cleans up.
 */

import { assessEnsemble } from '../../../ensemble/assess.ts'
import type { FoundTarget } from '../../../ensemble/inventory/target.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { withRemedies } from '../../../ensemble/remedies.ts'
import { type LiveContext, prefixChroot, sessionAccess } from '../../../ensemble/session.ts'
import { type ClientName, chooseClient } from '../../../net/client/session.ts'
import { interrupted } from '../../../support/errors.ts'
import { hostText } from '../../../support/host-port.ts'
import type { Count } from '../../../support/json-types.ts'
import { checkPath } from '../../../support/znode-path.ts'
import type { HealthResult } from '../check.ts'
import type { HealthStatus } from '../judge.ts'
import type { LimitFlags } from '../limits.ts'
import type { HealthMetric } from '../metrics.ts'
import type { Limits } from '../rule.ts'
import { runTrialsAndCleanUp, withTrials } from './all-trials.ts'
import { coverageFindings, testedMembers } from './coverage.ts'
import { cleanupFindings, failureFinding, liveRemedyOf, statusOf } from './judge.ts'
import { canaryLimits, slowFindings, timesOf } from './latency.ts'
import { type CanaryMember, canaryMember } from './member-result.ts'
import { canaryParent } from './parent.ts'
import { withRouteFault } from './trial.ts'

export interface CanaryOptions extends LimitFlags {
  readonly live: FoundTarget
  /** Relative to the chroot. An existing znode is used as it is; a missing one is created and deleted afterwards. */
  readonly parent: string
  /** The number of rounds per member, evaluated by percentiles. Undefined for a single round. */
  readonly performance: number | undefined
}

export interface CanaryResult extends Pick<HealthResult, 'ensemble' | 'at' | 'tookMs' | 'findings' | 'metrics'> {
  /** @description The worst finding; unknown if TLS or ACLs prevent the test or the membership is unknown. */
  readonly status: HealthStatus
  /** @description Null without --performance. */
  readonly verdict: 'pass' | 'fail' | null
  /** @description The client that ran the test: native is the official C client, builtin is the one in zkops. */
  readonly client: ClientName
  readonly parent: string
  readonly rounds: Count
  readonly members: readonly CanaryMember[]
}

/** Throws `usage.*`, `input.*` and `environment.native-client`. Member failures are part of the result. */
export async function runCanary(options: CanaryOptions, { prompt, signal }: LiveContext): Promise<CanaryResult> {
  checkPath(options.parent)
  const foundTarget = options.live
  const { target } = foundTarget
  const limits = canaryLimits(target.thresholds, options)
  const { timeoutMs } = target
  const access = await sessionAccess(target, prompt)

  const startedAt = performance.now()
  const observed = await assessEnsemble(foundTarget, { login: async () => access.auth, keeper: true, signal })
  const { name, overview } = observed
  const isRelayed = overview.members.some(({ answer }) => answer?.relay !== undefined)
  // Prefer the official client, so that the canary exercises it where possible.
  const client = await chooseClient({ ...access, isRelayed }, 'native')

  const parent = canaryParent(overview.members, prefixChroot(target.chroot, options.parent))
  const roundCount = options.performance ?? 1
  const plan = { parent, count: roundCount, timeoutMs, isOver: () => signal.aborted }
  const outcome = await withTrials(testedMembers(overview), { ...access, client }, (trials) =>
    runTrialsAndCleanUp(trials, plan),
  )
  if (signal.aborted) throw interrupted()

  const results = await Promise.all(outcome.results.map((trial) => withRouteFault(trial, outcome.results)))
  const members = results.map((trial) => canaryMember(trial, options.performance !== undefined))
  const findings = [
    ...results.flatMap(failureFinding),
    ...members.flatMap((member, i) => slowFindings(member, memberKey(results[i]!.member), limits)),
    ...cleanupFindings(options.parent, outcome.removedCount, outcome.parentCleanup),
    ...coverageFindings(observed),
    // The findings of the target concern local files, not the ensemble, so they are lowered to info.
    ...foundTarget.findings.map((finding) => ({ ...finding, severity: 'info' }) as const),
  ]
  const status = statusOf(members, findings)
  const verdict = status === 'ok' ? 'pass' : 'fail'
  return {
    ensemble: name,
    at: overview.at.toISOString(),
    tookMs: Math.round(performance.now() - startedAt),
    status,
    verdict: options.performance === undefined ? null : verdict,
    client,
    parent: options.parent,
    rounds: roundCount,
    members,
    findings: withRemedies(findings, target, liveRemedyOf),
    metrics: members.flatMap((member) => latencyMetrics(member, limits)),
  }
}

function latencyMetrics(member: CanaryMember, limits: ReadonlyMap<string, Limits>): readonly HealthMetric[] {
  return timesOf(member).map(([name, value]) => {
    const { warn, critical } = limits.get(name)!
    const host = hostText(member.host, member.clientPort)
    return { name: name.replace('-', '_'), member: member.id, host, value, unit: 'ms', warn, critical }
  })
}
