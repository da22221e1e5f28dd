/* The order in which a roll restarts members. A rollout is a roll that activates a new static server list. Pure. */

import { votesIn } from './rollout.ts'
import type { RollMember, RollView } from './view.ts'

const RANK = { notReady: 0, observer: 1, follower: 2, leader: 3, indispensable: 4, indispensableLeader: 5 }

/** The order is: members that are not ready, observers, followers, the leader. Undefined if none is left. */
export function nextToRestart(
  { members, rollout }: RollView,
  remainingIds: ReadonlySet<number>,
): RollMember | undefined {
  return inRestartOrder(members, rollout).find(({ id }) => remainingIds.has(id))
}

/** In a rollout, the serving members are restarted in the order that the quorum model computed. */
export function inRestartOrder(members: readonly RollMember[], rollout?: RollView['rollout']): readonly RollMember[] {
  const rank = (member: RollMember): number => {
    if (rollout === undefined || !member.ready) return rankOf(member)
    // The successor of a departing leader also goes last, or the election could make the old leader win again.
    const isLast = member.state === 'leading' && votesIn(rollout.to, member.id)
    const position = isLast ? rollout.order.length : rollout.order.indexOf(member.id)
    const firstServingRank = RANK.notReady + 1
    return firstServingRank + position
  }
  return [...members].sort((a, b) => rank(a) - rank(b) || a.id - b.id)
}

/**
 * A member that every quorum needs is restarted after the leader, because its restart forces an election. With groups,
 * members without reconfigEnabled could not join a new leader that has it: they reject its configuration version.
 */
function rankOf({ ready, role, state, indispensable }: RollMember): number {
  if (!ready) return RANK.notReady
  if (indispensable) return state === 'leading' ? RANK.indispensableLeader : RANK.indispensable
  if (role === 'observer') return RANK.observer
  return state === 'leading' ? RANK.leader : RANK.follower
}
