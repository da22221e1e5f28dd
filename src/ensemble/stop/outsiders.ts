/* Which members serve outside the quorum of their ensemble, and so accept writes that the others never get. Pure. */
import { isQuorum, votersOf } from '../../config/ensemble.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'

/** A leader that was merely deposed has the ensemble's server list, and commits nothing. */
export function isOutsider(member: ObservedMember, members: readonly ObservedMember[]): boolean {
  const ownVoters = votersServedWith(member)
  if (ownVoters === undefined) return false
  return members.some((other) => {
    if (other === member || ownVoters.has(BigInt(idOf(other) ?? -1))) return false
    // A server that was removed by a reconfiguration also looks for a leader.
    if (stateOf(other) === 'looking') return ownVoters.size <= 1 && !member.answer?.membership?.version
    if (stateOf(other) !== 'leading') return false

    const leaderList = other.answer?.membership
    if (!leaderList) return ownVoters.size <= 1
    return leaderList.servers.has(BigInt(member.address.id ?? -1)) && !isQuorum(leaderList, ownVoters)
  })
}

/** The voters in a serving member's own list, which are none for a standalone server. Undefined if they are unknown. */
function votersServedWith(member: ObservedMember): ReadonlySet<bigint> | undefined {
  const state = stateOf(member)
  if (state === 'standalone') return new Set()
  const list = member.answer?.membership
  if (!list || !['leading', 'following'].includes(state)) return undefined
  return new Set(votersOf(list).map(({ id }) => id))
}
