/*
 * Detects that most znodes have disappeared since the previous run. A count cannot show whether the servers lost them
 * or clients deleted them. The loss counts as proven only across a restart or an election, and only if expired
 * ephemeral znodes cannot explain it.
 */

import type { StoredSample } from '../../../ensemble/state/state.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import type { Severity } from '../../../support/finding.ts'
import { allOf, ensembleNeed, reports, stateFile } from '../coverage.ts'
import { type Limits, metric, type Rule, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

/** The count of a new server: the root, which counts twice, /zookeeper and its two children. */
const BUILT_IN_ZNODES = 5
/** Locks and probes alone create and delete a few znodes. */
const MIN_ZNODES = 5
const RESET_BY_RESTART = ['packets_received', 'max_latency']

export const treeShrank: Rule = rule({
  code: 'health.tree-shrank',
  summary: 'Most znodes have disappeared since the previous run.',
  cause:
    'Members without data, or with an older copy, elected a leader, and the others synced to it. Or clients deleted them: without a restart or an election, this is a note unless the tree is empty or you set a threshold.',
  evidence:
    'The previous and the current number of znodes, without the ephemeral ones if those are reported. The finding is only a note, unless you set a threshold, the tree is empty, or there was a restart or an election.',
  remedy:
    'If the loss was not intended, stop the clients and copy the data directories of all members before old snapshots are purged. Then restore the znodes from a backup or an earlier snapshot.',
  source: "znode_count of the leader, and of all members in the state file; srvr's Node count",
  needs: allOf(
    reports('znode_count'),
    stateFile,
    ensembleNeed('history', ({ before }) =>
      Object.values(before?.members ?? {}).some(({ metrics }) => 'znode_count' in metrics),
    ),
  ),
  storedMetrics: ['znode_count', 'ephemerals_count', ...RESET_BY_RESTART],
  limits: { warn: 50, critical: 90, unit: '%' },
  expectedInMaintenance: false,
  event: true,
  lasts: isStillLost,
  *check(view, limits) {
    const member = view.leader ?? view.members.find((candidate) => stateOf(candidate) === 'standalone')
    const count = member === undefined ? null : metric(member, 'znode_count')
    const earlierSamples = lastCounted(view)
    if (member === undefined || count === null || earlierSamples.length === 0) return

    const before = Math.max(
      ...earlierSamples.map(({ metrics }) => userZnodes(metrics.znode_count!, metrics.ephemerals_count)),
    )
    const countAfter = userZnodes(count, metric(member, 'ephemerals_count'))
    const percent = ((before - countAfter) * 100) / before
    const lossSeverity = before < MIN_ZNODES ? null : severityOf(percent, limits)
    if (lossSeverity === null) return

    const isInterrupted = wasInterrupted(member, earlierSamples, view)
    const mayBeEphemeral =
      countAfter > 0 && earlierSamples.some(({ metrics }) => metrics.ephemerals_count === undefined)
    const when = isInterrupted ? ', across a restart or an election' : ''
    const caveat = mayBeEphemeral ? '; some may have been ephemeral' : ''
    const isProven = isInterrupted && !mayBeEphemeral
    // Clients may drain a queue, but they seldom delete every znode.
    const isSuspicious = isInterrupted || countAfter === 0
    yield {
      severity: isProven ? lossSeverity : unprovenLossSeverity(percent, limits, isSuspicious),
      message: `${before - countAfter} of ${before} znodes disappeared since the previous run${when}${caveat}`,
      evidence: { before, now: countAfter, percent: rounded(percent), interrupted: isInterrupted },
    }
  },
})

/** A loss across a restart or an election lasts until half of the lost znodes are back on every member. */
function isStillLost(evidence: Readonly<Record<string, unknown>>, { members }: HealthView): boolean {
  if (evidence.interrupted !== true) return false
  const halfRestoredCount = (Number(evidence.before) + Number(evidence.now)) / 2
  return members.some((member) => {
    const count = metric(member, 'znode_count')
    return count !== null && userZnodes(count, metric(member, 'ephemerals_count')) < halfRestoredCount
  })
}

const userZnodes = (count: number, ephemerals: number | null | undefined): number =>
  Math.max(0, count - (ephemerals ?? 0) - BUILT_IN_ZNODES)

/** The samples of the last run that saw a count. They may be of other members, as when a single server is scaled up. */
function lastCounted({ before }: HealthView): readonly StoredSample[] {
  const samples = Object.values(before?.members ?? {}).filter(({ metrics }) => metrics.znode_count !== undefined)
  const latest = Math.max(...samples.map(({ at }) => Date.parse(at ?? before!.at)))
  return samples.filter(({ at }) => Date.parse(at ?? before!.at) === latest)
}

/** Whether a restart or an election happened since the previous run. Each sign alone can be missing, so any counts. */
function wasInterrupted(leader: ObservedMember, earlierSamples: readonly StoredSample[], view: HealthView): boolean {
  const zxid = leader.answer!.zxid
  const epoch = Math.max(...earlierSamples.map(({ metrics }) => metrics.epoch ?? 0))
  const lastSample = view.lastSample(leader)
  if (lastSample === null || view.hasNewRole(leader) || view.hasNewProcess(leader)) return true
  const hasOtherEpoch = zxid !== null && Number(epochOf(zxid)) !== epoch
  if (hasOtherEpoch) return true
  const hasZxidGoneBack = zxid !== null && zxid < BigInt(lastSample.highestZxid ?? 0)
  if (hasZxidGoneBack) return true
  return RESET_BY_RESTART.some((name) => (metric(leader, name) ?? Infinity) < (lastSample.metrics[name] ?? 0))
}

/** Clients may have deleted the znodes on purpose, so only thresholds that the user has set apply in full. */
function unprovenLossSeverity(percent: number, { given: userLimits }: Limits, isSuspicious: boolean): Severity {
  const userSeverity = userLimits === undefined ? null : severityOf(percent, userLimits)
  if (userSeverity !== null) return userSeverity
  return isSuspicious ? 'warning' : 'info'
}
