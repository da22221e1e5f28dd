/* Describes the state of members, and the lack of a leader, for the messages of a roll. */

import { CUT_OFF, isCutOff, noQuorumHint } from '../../ensemble/outage.ts'
import type { RollMember, RollView } from './view.ts'

export const UNREACHED = 'not reachable from here'

export const namesWithStates = (members: readonly RollMember[]): string =>
  members
    .map(({ name, state, unreached, platform }) => `${name} (${platform?.reason ?? (unreached ? UNREACHED : state)})`)
    .join(', ')

export function stateText({ state, answer, unreached }: RollMember): string {
  if (unreached) return UNREACHED
  const zab = answer?.zabState
  return zab == null ? state : `${state}, ${zab.toLowerCase()}`
}

/** An unreachable member may still be the leader. */
export function noLeaderText({ members, overview }: RollView): string {
  if (isCutOff(overview)) return CUT_OFF
  const unreached = members.filter((member) => member.unreached && member.role === 'participant')
  const membersWithCause = members.filter(({ platform }) => platform !== undefined)
  const cause = membersWithCause.length === 0 ? '' : `, and no response from ${namesWithStates(membersWithCause)}`
  return unreached.length === 0
    ? `there is no leader${cause}`
    : `no leader was found, but it may be ${namesWithStates(unreached)}`
}

/** Advice for an ensemble in which no leader was found. */
export function noLeaderHint({ members, overview }: RollView): string {
  if (members.some(({ ready }) => ready)) return 'Check the network between this host and the leader.'
  return members.every(({ answer }) => answer !== null)
    ? 'If the election does not finish, check the paths between the members with "zkops health network".'
    : noQuorumHint(overview)
}
