/* Checks the leader's counts of synced members against the states that the members report. */

import { syncedObservers } from '../../ensemble/votes.ts'
import { type RollMember, type RollView, votersIn } from './view.ts'

/** Compares the leader's count of synced followers with the observed one. Undefined if it agrees or is unknown. */
export function syncCountMismatch(view: RollView): string | undefined {
  const leader = view.members.find(({ state }) => state === 'leading')
  const metric = (name: string) => leader?.answer?.metrics.get(name)
  const followerCount = votersIn(view).filter(({ state, ready }) => ready && state === 'following').length
  const syncedFollowers = metric('synced_followers')
  const syncedVoters =
    syncedFollowers === undefined ? undefined : syncedFollowers - (metric('synced_non_voting_followers') ?? 0)
  if (syncedVoters !== undefined && syncedVoters < followerCount) {
    return `the leader reports ${syncedVoters} synced followers, but ${followerCount} voters are following`
  }
  const observerCount = view.members.filter(
    (member) => member.ready && member.state === 'observing' && isCountable(member, view),
  ).length
  const observers = syncedObservers(view.overview.members)
  if (observers === null || observers >= observerCount) return undefined
  const subject =
    observers === metric('synced_observers') ? 'the leader reports' : 'the leader and the observer masters report'
  return `${subject} ${observers} synced observers, but ${observerCount} are observing`
}

/** An observer is counted by the server that it follows, which may be an observer master that reports no metrics. */
function isCountable({ answer }: RollMember, { members }: RollView): boolean {
  const master = members.find(({ id }) => id === answer?.metrics.get('observer_master_id'))
  return master?.answer?.metrics.has('synced_observers') ?? true
}
