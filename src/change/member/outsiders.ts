/* A view in which a member that serves outside the quorum neither leads nor supplies the membership. */

import { overviewOf } from '../../ensemble/overview.ts'
import { isOutsider } from '../../ensemble/stop/outsiders.ts'
import { newestMembership } from '../../net/observe/choose-membership.ts'
import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import { type Observer, type RollView, viewOf } from '../restart/view.ts'

export function withoutOutsiders(observer: Observer): Observer {
  const initialMembers = observer.first.overview.members
  const outsiderIds = new Set(initialMembers.filter((member) => isOutsider(member, initialMembers)).map(idOf))
  if (outsiderIds.size === 0) return observer
  const asLooking = (member: ObservedMember): ObservedMember =>
    member.answer && outsiderIds.has(idOf(member))
      ? { ...member, answer: { ...member.answer, state: 'looking', membership: null } }
      : member
  const adjust = ({ overview }: RollView, first?: RollView): RollView => {
    const members = overview.members.map(asLooking)
    const view = viewOf(overviewOf({ ...overview, tookMs: 0, members, membership: newestMembership(members) }), first)
    const markedMembers = view.members.map((member) => {
      const { answer } = overview.members.find((observed) => idOf(observed) === member.id)!
      return answer && outsiderIds.has(member.id) ? { ...member, answer, isOutsider: true } : member
    })
    return { ...view, members: markedMembers }
  }
  const first = adjust(observer.first)
  return { first, poll: async (lists) => adjust(await observer.poll(lists), first) }
}
