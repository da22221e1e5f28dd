/*
 * Whether a member may join the others with its data and configuration. If their histories differ, the user chooses a
 * remedy: `data.set-aside` keeps the quorum's data, and `data.resync-others` keeps that of one member, the keeper. An
 * outsider is a member that serves outside the quorum. Pure.
 */

import { type Ensemble, similarity } from '../../config/ensemble.ts'
import { hasEmptyTree } from '../../ensemble/stop/files.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ACCEPT_DOWNTIME, DOWNTIME } from '../restart/rollout.ts'
import { hasQuorumWithout, type RollMember, type RollView, votersIn } from '../restart/view.ts'
import { othersServe, repairOf } from './gates.ts'

export const SET_ASIDE = 'data.set-aside'
export const RESYNC_OTHERS = 'data.resync-others'
/** That remedy stops all members, so it is refused without this consent. */
const KEEP_OWN_DATA = `${RESYNC_OTHERS} --accept ${DOWNTIME}`

/** A voter that lacks writes which it has acknowledged could elect a leader that lacks them too. */
export function forgetfulStartRefusal(view: RollView, { id, name, role }: RollMember): Refusal | null {
  if (role === 'observer' || votersIn(view).length <= 1 || hasQuorumWithout(view, id)) return null
  const risk = `${name} may lack writes that it has acknowledged, and could elect a leader that lacks them too`
  const advice =
    'Repair the others first, and pass --no-start to change only the files. If a majority is lost, see: zkops help recover'
  return refusal('no-leader', `the other members have no quorum. ${risk}. ${advice}`)
}

/** Another ensemble has a server with the same id. `configured` is the server list on the host that `exec` reaches. */
export function otherEnsembleRefusal(
  { membership }: Pick<RollView, 'membership'>,
  id: number,
  configured: Ensemble | undefined,
): Refusal | null {
  if (membership === null || configured === undefined) return null
  // Each entry is scored alone: 1 if the member with its id has the same address, -1 if that member has another
  // address, and 0 if they cannot be compared.
  const scores = [...configured.servers].map((entry) =>
    similarity({ ...configured, servers: new Map([entry]) }, membership),
  )
  const listsMember = scores.includes(1)
  const listsOtherServer = scores.includes(-1)
  if (listsMember || !listsOtherServer) return null
  const why = `the exec command of server ${id} reaches a server whose configuration lists none of the members`
  return refusal('wrong-member', `${why}. Correct exec or config in zkops.yaml`)
}

/** A member's history may be set aside only for one that the others serve. */
export function setAsideRefusal(view: RollView, { id, name, answer }: RollMember): Refusal | null {
  if (!othersServe(view, id)) {
    return refusal('no-leader', `the other members have no quorum, so ${name} may have the only copy of the data`)
  }
  const isOnlyMemberWithZnodes = !hasEmptyTree(answer) && hasEmptyTree(view.overview.leader?.answer)
  if (!isOnlyMemberWithZnodes) return null
  const keepCommand = `${repairOf(id)} --remedy ${KEEP_OWN_DATA}`
  return refusal(
    'other-command',
    `the other members have no znodes. To continue with the data of ${name}, run: ${keepCommand}`,
  )
}

interface KeeperChoice {
  readonly keeper: number
  /** The znodes of the member whose data is kept, and those of the others whose loss is not accepted. */
  readonly kept: readonly string[]
  readonly lost: readonly string[]
  readonly accept: readonly string[]
}

/** Judges `data.resync-others`, which replaces the data of all other members with that of one member, the keeper. */
export function keeperRefusal({ keeper, kept, lost, accept }: KeeperChoice): Refusal | null {
  if (kept.length === 0) return refusal('no-help', `server ${keeper} has no znodes that the others could receive`)
  if (!accept.includes(DOWNTIME)) return refusal('no-spare', `all members are stopped. ${ACCEPT_DOWNTIME}`)
  if (lost.length === 0) return null
  const risk = `the other members have znodes too, such as ${lost[0]}, which would remain only in their exports`
  const command = `${repairOf(keeper)} --remedy ${KEEP_OWN_DATA}`
  return refusal('loss', `${risk}; to accept the loss, run: ${command} --accept-loss --confirm server.${keeper}`)
}

interface JoinRequest {
  readonly member: RollMember
  readonly keeper?: number | undefined
  /** The server list of the next start: null if there is none, and undefined if it is unknown. */
  readonly list: Ensemble | null | undefined
  /** The znodes with writes that the quorum never had. */
  readonly conflicts: readonly string[]
}

/** A sync compares only zxids, so a member with another history either keeps it or loses it without notice. */
export function joinRefusal(view: RollView, { member, keeper, list, conflicts }: JoinRequest): Refusal | null {
  const { id, name } = member
  const repair = `${repairOf(id)} --remedy`
  if (member.isOutsider && keeper === undefined) {
    return refusal('other-command', `${name} serves outside the quorum. Run: ${repair} ${SET_ASIDE}`)
  }
  const hasPeers = view.members.some((peer) => peer.id !== id && peer.answer !== null)
  const wouldStartStandalone = list === null || (list !== undefined && list.servers.size <= 1)
  if (hasPeers && wouldStartStandalone) {
    return refusal('membership', `${name} would serve on its own. Restore the server.N entries in its zoo.cfg`)
  }
  if (conflicts.length === 0) return null
  const choice = `To export them and keep the quorum's data, run "${repair} ${SET_ASIDE}". To keep the data of ${name}, run "${repair} ${KEEP_OWN_DATA}"`
  return refusal('data-differs', `${name} has writes that the quorum never had, as in ${conflicts[0]}. ${choice}`)
}
