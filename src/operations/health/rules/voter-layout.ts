/* Numbers and placements of voters that reduce the fault tolerance of the ensemble. */

import { isQuorum } from '../../../config/ensemble.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { plural } from '../../../support/plural.ts'
import { allOf, ensembleNeed, inEnsemble, knownRoles, knownVoters } from '../coverage.ts'
import { type Issue, type Rule, rule } from '../rule.ts'
import { type HealthView, votersAmong } from '../view.ts'
import { podNeed, reportOf } from './pods.ts'

export const evenVoters: Rule = rule({
  code: 'health.even-voters',
  summary: 'The ensemble has an even number of voters.',
  cause:
    'The extra voter adds load but no fault tolerance: four voters tolerate one failure, as do three; two tolerate none.',
  evidence: 'The number of voters.',
  remedy: 'Add or remove a voter, or demote one to an observer.',
  source: 'QuorumMaj',
  needs: knownVoters,
  *check({ isEnsemble, quorum, membership, moreVoters, votersAssumed }) {
    if (!isEnsemble || moreVoters || votersAssumed) return
    const { voters } = quorum
    const hasGroups = (membership?.groups.size ?? 0) > 0
    if (voters === 0 || voters % 2 !== 0 || hasGroups) return
    const message = `${voters} voters tolerate ${plural(voters / 2 - 1, 'failure')}, the same as ${voters - 1}`
    yield { severity: 'warning', message, evidence: { voters } }
  },
})

/** An inventory may still list a member that has left. */
const currentVoters = (view: HealthView): readonly ObservedMember[] =>
  votersAmong(view).filter((member) => view.membership?.servers.has(BigInt(idOf(member) ?? -1)) ?? true)

const seesAllVoters = (view: HealthView): boolean =>
  !view.moreVoters && currentVoters(view).length >= view.quorum.voters

const knownNodes = allOf(
  podNeed(({ pod }) => pod !== undefined),
  ensembleNeed('unused', ({ pods }) => (pods?.size ?? 0) > 0),
  ensembleNeed('membership', seesAllVoters),
)

export const domainMajority: Rule = rule({
  code: 'health.domain-majority',
  summary: 'The loss of one zone or Kubernetes node would stop the ensemble.',
  cause:
    'One zone or node holds enough of the voters that the rest cannot form a quorum. A soft anti-affinity allows that after a drain, and Kubernetes does not move the pod back.',
  evidence:
    'The zone or node, the number of voters there, and the quorum size. A cluster of one node gets only a note.',
  remedy: 'Restore the voters in the other zones, or spread the voters over three zones.',
  source: 'the zones in the inventory, and the nodes of the pods',
  needs: inEnsemble(
    (view, limits) => (view.expected.zones.size > 0 ? undefined : knownNodes(view, limits)),
    knownRoles,
  ),
  *check(view) {
    if (!view.isEnsemble || !view.hasQuorum) return
    yield* zoneIssues(view)
    yield* nodeIssues(view)
  },
})

function* zoneIssues(view: HealthView): Iterable<Issue> {
  const { expected, quorum } = view
  if (votersAmong(view).some((member) => stateOf(member) === 'unknown')) return
  const servingVoters = votersAmong(view).filter((member) => ['leading', 'following'].includes(stateOf(member)))
  const zoneOf = (member: ObservedMember) => expected.zones.get(idOf(member) ?? -1)
  const servingZones = new Set(servingVoters.map(zoneOf))
  const hasUnknownZone = servingZones.has(undefined)
  const isSingleZone = new Set(expected.zones.values()).size < 2
  if (hasUnknownZone || isSingleZone) return

  for (const zone of servingZones) {
    const survivors = servingVoters.filter((member) => zoneOf(member) !== zone)
    if (formQuorum(survivors, view)) continue
    const votersInZone = servingVoters.length - survivors.length
    const message = `${votersInZone} of the ${servingVoters.length} serving voters are in ${zone}: losing that zone loses the quorum`
    yield {
      severity: 'warning',
      message,
      evidence: { zone, there: votersInZone, serving: servingVoters.length, needed: quorum.needed },
    }
  }
}

/** Judges only the placement, so that a restart raises no alert. Other rules report a pod that is down or pending. */
function* nodeIssues(view: HealthView): Iterable<Issue> {
  if (!seesAllVoters(view)) return
  const voters = currentVoters(view)
  for (const [node, onNode] of groupDefinedBy(voters, (voter) => reportOf(voter, view)?.pod?.spec?.nodeName)) {
    const survivors = voters.filter((voter) => !onNode.includes(voter))
    if (onNode.length < 2 || formQuorum(survivors, view)) continue
    const message = `${onNode.length} of the ${voters.length} voters are on node ${node}: losing that node loses the quorum`
    const evidence = { node, there: onNode.length, needed: view.quorum.needed }
    const movable = onNode.find((voter) => stateOf(voter) !== 'leading') ?? onNode[0]!
    if (reportOf(movable, view)?.isOnOnlyNode) {
      yield { severity: 'info', message, evidence, remedy: 'For production, use a cluster with at least three nodes.' }
      continue
    }
    const remedy = `Make another node available, and check that the pods have an anti-affinity. Then move one: zkops roll restart --member ${memberKey(movable)}`
    yield { severity: 'warning', message, evidence, remedy }
  }
}

/** Without a membership, groups and weights are unknown, so the voters are only counted. */
function formQuorum(voters: readonly ObservedMember[], { membership, quorum }: HealthView): boolean {
  if (membership === null) return voters.length >= quorum.needed
  return isQuorum(membership, new Set(voters.map((member) => BigInt(idOf(member) ?? -1))))
}
