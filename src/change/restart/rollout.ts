/* A rolling restart that activates a deployed static server list. Members use different lists until it completes. */

import type { Rollout } from '../../ensemble/preflight/rollout.ts'
import { completeVotingView, listChange, quorumList } from '../../ensemble/preflight/server-lists.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { listText } from '../../quorum/rolling-change.ts'
import type { Check } from '../../support/change.ts'
import { type Observer, type RollMember, type RollView, viewOf } from './view.ts'

/** The value of --accept that allows a roll during which the ensemble has no quorum for a time. */
export const DOWNTIME = 'downtime'
export const ACCEPT_DOWNTIME = `To accept the outage, pass --accept ${DOWNTIME}`

export const serverListText = (list: Membership): string => listText(quorumList(list))

export const votesIn = (list: Membership, id: number): boolean => list.servers.get(BigInt(id))?.role === 'participant'

export const isLeaving = ({ rollout }: RollView, id: number): boolean => rollout?.to.servers.has(BigInt(id)) === false

/** All observed servers, including those that are not in any server list in use. */
export const knownServers = ({ overview }: RollView): readonly RollMember[] =>
  viewOf({ ...overview, membership: null }).members

/** Observes the members of the new list, and the departing members while they are still serving. */
export function rolloutObserver(observer: Observer, rollout: Rollout): Observer {
  const { from, to } = rollout
  const withBothLists = (view: RollView): RollView => {
    const members = knownServers(view)
      .filter(({ id, ready }) => to.servers.has(BigInt(id)) || (ready && from.servers.has(BigInt(id))))
      .map((member): RollMember => {
        // Both lists are in use during the roll, so a vote in either of them counts.
        const votes = member.state !== 'observing' && (votesIn(from, member.id) || votesIn(to, member.id))
        return { ...member, role: votes ? 'participant' : 'observer' }
      })
    const leaders = members.flatMap(({ id, state }) => (state === 'leading' ? [id] : []))
    return { ...view, members, leaders, rollout }
  }
  return { first: withBothLists(observer.first), poll: async (lists) => withBothLists(await observer.poll(lists)) }
}

/** The list that a member will start with. A departing leader restarts with its old list, to force an election. */
export const nextList = ({ from, to }: Rollout, id: number): Membership => (to.servers.has(BigInt(id)) ? to : from)

/** The list that a member currently uses to count votes. If it reports none, the old list is assumed. */
export const runningList = ({ answer }: RollMember, { from, to }: Rollout): Membership =>
  answer?.membership == null ? from : completeVotingView(answer.membership, to)

/** Describes the mismatch if a restarted member reports a server list other than the expected one. */
export function listMismatch({ id, name, answer }: RollMember, rollout: Rollout): string | undefined {
  const change = answer?.membership == null ? undefined : listChange(nextList(rollout, id), answer.membership)
  return change === undefined ? undefined : `${name} does not use its deployed list, which has ${change}`
}

export function rolloutNotes(view: RollView, { from, to }: Rollout): readonly string[] {
  const isOldListFromInventory = from.from === 'file'
  const source = isOldListFromInventory ? ' (the members of the target, because the servers report no list)' : ''
  const change = listChange(to, from) ?? `the servers ${serverListText(to)}, which not all members use yet`
  const leavingNames = view.members.filter(({ id }) => isLeaving(view, id)).map(({ name }) => name)
  const notes = [`the deployed server list has ${change}${source}`]
  if (leavingNames.length > 0) notes.push(`after the roll, stop and disable ${leavingNames.join(' and ')}`)
  return notes
}

export function rolloutCheck(view: RollView, rollout: Rollout, ids: readonly number[]): Check {
  const check = 'the deployed server list is in use'
  const restarted = view.members.filter(({ id }) => ids.includes(id))
  const [mismatch] = restarted.flatMap((member) => listMismatch(member, rollout) ?? [])
  if (mismatch !== undefined) return { check, ok: false, detail: mismatch }
  if (restarted.every(({ answer }) => answer?.membership != null)) {
    return { check, ok: true, detail: serverListText(rollout.to) }
  }
  return {
    check,
    ok: null,
    detail: `${serverListText(rollout.to)} is in the files, but not every server reports its list`,
  }
}
