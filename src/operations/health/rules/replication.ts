/* Members that lack the leader's data. */

import { memberName } from '../../../ensemble/overview.ts'
import { stateOf } from '../../../net/observe/model.ts'
import type { Finding } from '../../../support/finding.ts'
import { inEnsemble, knownVoters, leaderNeed, reports } from '../coverage.ts'
import { spreadOf } from '../data.ts'
import { type Issue, isSustained, lowerSeverity, metric, type Rule, rounded, rule, severityOf } from '../rule.ts'
import type { HealthView } from '../view.ts'

/** Returns the difference that the comparison of the members' data has confirmed, preferring one in the counts. */
function confirmedDivergence({ data: comparison, members }: HealthView): Omit<Issue, 'severity'> | undefined {
  const differences = comparison?.findings.filter(({ severity }) => severity === 'error') ?? []
  const divergent = differences.flatMap(({ member }) => member ?? [])
  const countDifference = differences.find(({ code }) => code === 'divergence.counts')
  if (countDifference !== undefined) {
    const evidence = { divergent, ...countRange(countDifference), ...countDifference.evidence }
    return { message: countDifference.message, evidence }
  }

  const [firstDifference] = differences
  if (firstDifference === undefined) return undefined
  // If any member counts digest mismatches, health.digest-mismatches reports the difference instead of this rule.
  if (members.some((member) => metric(member, 'digest_mismatches_count'))) return undefined
  const { message, zxid, evidence } = firstDifference
  return { message, evidence: { divergent, zxid, ...evidence } }
}

/** The lowest and the highest znode count in a `divergence.counts` finding, and their difference in percent. */
function countRange({ evidence }: Finding): { least: number; most: number; percent: number } {
  const countsByMember = evidence!.counts as readonly { readonly znodes: number }[]
  const znodeCounts = countsByMember.map(({ znodes }) => znodes)
  const least = Math.min(...znodeCounts)
  const most = Math.max(...znodeCounts)
  return { least, most, percent: ((most - least) * 100) / most }
}

export const REPLICATION_RULES: readonly Rule[] = [
  rule({
    code: 'health.znodes-differ',
    summary: 'Members hold different znodes, or different numbers of them.',
    cause: 'A member is lagging, or the data has diverged.',
    evidence:
      'The lowest and the highest count. The members are sampled again, and a difference that concurrent writes explain is ignored. The severity is one level lower until the condition has lasted three runs or five minutes. Different counts at the same zxid in two samples are critical at once.',
    remedy:
      'If the difference persists, keep the data of every member and compare them: zkops ensemble divergence --trees',
    source: 'znode_count of the serving members and, if it differs at one zxid, their digests and znodes',
    needs: inEnsemble(knownVoters, reports('znode_count')),
    limits: { warn: 1, critical: 10, unit: '%' },
    *check(view, limits) {
      if (view.data?.verdict === 'same') return
      const confirmedDifference = confirmedDivergence(view)
      if (confirmedDifference !== undefined) {
        return yield { severity: 'error', ...confirmedDifference, expectedInMaintenance: false }
      }
      const spread = spreadOf(view, 'znode_count')
      const fullSeverity = spread === null ? null : severityOf(spread.percent, limits)
      if (spread === null || fullSeverity === null) return
      const sustained = isSustained(view, 'health.znodes-differ')
      const severity = fullSeverity === 'error' && !sustained ? 'warning' : fullSeverity
      const message = `members hold between ${spread.least} and ${spread.most} znodes (${rounded(spread.percent)}%)`
      yield { severity, message, evidence: { ...spread }, expectedInMaintenance: !sustained }
    },
  }),
  rule({
    code: 'health.ephemerals-differ',
    summary: 'Members hold different numbers of ephemeral znodes.',
    cause: 'A member is lagging or has stale ephemeral znodes.',
    evidence:
      'The lowest and the highest count. The members are sampled again, and a difference that concurrent writes explain is ignored. The severity is one level lower until the condition has lasted three runs or five minutes.',
    remedy: 'If the difference persists, compare the members: zkops ensemble divergence --trees',
    source: 'ephemerals_count of the serving members',
    needs: inEnsemble(knownVoters, reports('ephemerals_count')),
    limits: { warn: 5, critical: null, unit: '%' },
    *check(view, limits) {
      const spread = spreadOf(view, 'ephemerals_count')
      const fullSeverity = spread === null ? null : severityOf(spread.percent, limits)
      if (spread === null || fullSeverity === null) return
      const severity = isSustained(view, 'health.ephemerals-differ') ? fullSeverity : lowerSeverity(fullSeverity)
      const message = `members hold between ${spread.least} and ${spread.most} ephemerals (${rounded(spread.percent)}%)`
      yield { severity, message, evidence: { ...spread } }
    },
  }),
  rule({
    code: 'health.learners-stuck',
    summary: 'The leader has learners that are not synced.',
    cause: 'A member is loading a snapshot from the leader, possibly repeatedly because initLimit is too short.',
    evidence: 'The number of learners and of synced learners.',
    remedy:
      'If this lasts longer than initLimit, check the link to the leader for packet loss and a wrong MTU. If the tree is large, raise initLimit first.',
    source: 'learners, synced_followers and synced_observers of the leader',
    needs: leaderNeed((leader) => metric(leader, 'learners') !== null && metric(leader, 'synced_followers') !== null),
    *check(view) {
      const { leader, members } = view
      if (leader === null) return
      const learners = metric(leader, 'learners')
      const syncedFollowers = metric(leader, 'synced_followers')
      if (learners === null || syncedFollowers === null) return
      // 3.4 and 3.5 count observers as learners but do not report how many are synced. Any member that was not queried
      // may be a synced observer.
      const possibleObservers = members.filter((member) => ['observing', 'unknown'].includes(stateOf(member))).length
      // The learners plus the leader may outnumber the known members.
      const unlistedLearners = Math.max(0, learners + 1 - members.length)
      const synced = syncedFollowers + (metric(leader, 'synced_observers') ?? possibleObservers + unlistedLearners)
      if (learners <= synced) return
      const { forMs } = view.breach('health.learners-stuck', null)
      const message = `${learners - synced} of ${learners} learners of ${memberName(leader)} are not synced`
      const severity = forMs > view.initLimitMs() ? 'warning' : 'info'
      yield { severity, message, evidence: { learners, synced, forMs } }
    },
  }),
]
