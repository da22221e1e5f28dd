/* Numbers and placements of voters that reduce the fault tolerance of the ensemble. */

import { isQuorum } from '../../../config/ensemble.ts'
import { idOf, type ObservedMember, stateOf } from '../../../net/observe/model.ts'
import { plural } from '../../../support/plural.ts'
import { ensembleNeed, inEnsemble, knownRoles, knownVoters } from '../coverage.ts'
import { type Rule, rule } from '../rule.ts'
import { type HealthView, votersAmong } from '../view.ts'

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

export const domainMajority: Rule = rule({
  code: 'health.domain-majority',
  summary: 'The loss of one zone would stop the ensemble.',
  cause: 'One zone holds enough of the serving voters that the rest cannot form a quorum.',
  evidence: 'The zone, the number of serving voters in it, and the quorum size.',
  remedy: 'Restore the voters in the other zones, or spread the voters over three zones.',
  source: 'the zones in the inventory',
  needs: inEnsemble(
    ensembleNeed('unused', ({ expected }) => expected.zones.size > 0),
    knownRoles,
  ),
  *check(view) {
    const { expected, quorum, isEnsemble, hasQuorum } = view
    if (!isEnsemble || !hasQuorum || expected.zones.size === 0) return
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
  },
})

/** Without a membership, groups and weights are unknown, so the voters are only counted. */
function formQuorum(voters: readonly ObservedMember[], { membership, quorum }: HealthView): boolean {
  if (membership === null) return voters.length >= quorum.needed
  return isQuorum(membership, new Set(voters.map((member) => BigInt(idOf(member) ?? -1))))
}
