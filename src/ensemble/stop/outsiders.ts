/* Which members serve outside the quorum of their ensemble, and so accept writes that the others never get. Pure. */
import { isQuorum, votersOf } from '../../config/ensemble.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'

/** A leader that was merely deposed has the ensemble's server list, and commits nothing. */
export function isOutsider(member: ObservedMember, members: readonly ObservedMember[]): boolean {
  const state = stateOf(member)
  const list = member.answer?.membership
  const voters = state === 'standalone' ? [] : list && /leading|following/.test(state) ? votersOf(list) : undefined
  if (voters === undefined) return false
  const own = new Set(voters.map(({ id }) => id))
  return members.some((other) => {
    if (other === member || own.has(BigInt(idOf(other) ?? -1))) return false
    // A server that was removed by a reconfiguration also looks for a leader.
    if (stateOf(other) === 'looking') return own.size <= 1 && !list?.version
    const theirs = other.answer?.membership
    if (stateOf(other) !== 'leading') return false
    return theirs ? theirs.servers.has(BigInt(member.address.id ?? -1)) && !isQuorum(theirs, own) : own.size <= 1
  })
}
