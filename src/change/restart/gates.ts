/*
 * The conditions for restarting a member, and for confirming that it has rejoined. The functions are pure, and return
 * the reason why a condition is not met, or undefined.
 */

import { CUT_OFF, isCutOff, noQuorumHint } from '../../ensemble/outage.ts'
import { hex64 } from '../../support/bigint.ts'
import { isLeaving, listMismatch, runningList, stepProblem, votesIn } from './rollout.ts'
import { syncCountMismatch } from './sync-count.ts'
import {
  configText,
  hasQuorumWithout,
  listsDiffer,
  type RollMember,
  type RollView,
  sameConfig,
  votersIn,
} from './view.ts'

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

const RANK = { notReady: 0, observer: 1, follower: 2, leader: 3, indispensable: 4, indispensableLeader: 5 }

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

export const namesWithStates = (members: readonly RollMember[]): string =>
  members
    .map(({ name, state, unreached, platform }) => `${name} (${platform?.reason ?? (unreached ? UNREACHED : state)})`)
    .join(', ')

export const UNREACHED = 'not reachable from here'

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

/** Whether all members must have the same server list: not in a rollout, or if the user has accepted differences. */
export const requiresSameList = ({ rollout, allowDifferentLists }: RollView): boolean =>
  rollout === undefined && allowDifferentLists !== true

/** Like `syncCountMismatch`. In a rollout, the leader counts only the members that have the same role in its own list. */
export function syncCountProblem(view: RollView): string | undefined {
  const { rollout, members } = view
  const leader = members.find(({ state }) => state === 'leading')
  if (rollout === undefined || leader === undefined) return syncCountMismatch(view)
  const { servers } = runningList(leader, rollout)
  return syncCountMismatch({
    ...view,
    members: members.filter(({ id, role }) => servers.get(BigInt(id))?.role === role),
  })
}

export const allVotersAnswer = (view: RollView): boolean => votersIn(view).every(({ answer }) => answer !== null)

/** The gate of a roll with an accepted outage: members may be out of the quorum, but no other voter may be down. */
export function blockedInOutage(view: RollView, id: number): string | undefined {
  const downVoters = votersIn(view).filter((member) => member.answer === null && member.id !== id)
  return downVoters.length === 0 ? undefined : `${namesWithStates(downVoters)} does not answer`
}

/** Whether there is no leader, and `id` is the only voter that does not answer. Starting it needs no leader. */
export function isOnlyMissingVoter(view: RollView, id: number | undefined): boolean {
  const silentVoters = votersIn(view).filter(({ answer }) => answer === null)
  return view.leaders.length === 0 && silentVoters.length === 1 && silentVoters[0]!.id === id
}

export function stateText({ state, answer, unreached }: RollMember): string {
  if (unreached) return UNREACHED
  const zab = answer?.zabState
  return zab == null ? state : `${state}, ${zab.toLowerCase()}`
}

const versionText = (version: bigint | null): string => (version === null ? 'unknown' : hex64(version))

/**
 * The gate just before `id` is restarted. `config` is the membership that the plan is based on, and `downtime` says
 * that the user has accepted an outage.
 */
export function blockedBy(view: RollView, id: number, config: string | null, downtime = false): string | undefined {
  const { members, rollout } = view
  const candidate = members.find((member) => member.id === id)
  // Silence from all members suggests a network fault on this side, but an only member may simply be down.
  const mayBeAllDown = downtime && members.length === 1
  if (isCutOff(view.overview) && !mayBeAllDown) return CUT_OFF
  if (candidate === undefined) return `server ${id} is no longer a member`
  if (downtime && isOnlyMissingVoter(view, id)) return undefined

  const problem = leaderProblem(view) ?? membershipProblem(view, config) ?? otherVotersProblem(view, id)
  if (problem !== undefined) return problem
  if (rollout !== undefined) return stepProblem(view, rollout, id)
  return downtime || hasQuorumWithout(view, id)
    ? undefined
    : `without ${candidate.name}, the serving voters are not a quorum`
}

function leaderProblem(view: RollView): string | undefined {
  const { leaders } = view
  if (leaders.length === 1) return undefined
  return leaders.length === 0 ? noLeaderText(view) : `multiple leaders: ${leaders.join(' and ')}`
}

function membershipProblem(view: RollView, plannedConfig: string | null): string | undefined {
  const { membership, rollout } = view
  // A dynamic membership changes only by a reconfiguration, which must always stop the roll.
  const isDynamic = rollout === undefined && Boolean(membership?.version)
  const mustMatchPlan = requiresSameList(view) || isDynamic
  if (mustMatchPlan && !sameConfig(configText(membership), plannedConfig)) {
    return `the membership has changed: the configuration version is now ${versionText(membership!.version)}`
  }
  return requiresSameList(view) ? listsDiffer(view) : undefined
}

function otherVotersProblem(view: RollView, id: number): string | undefined {
  const others = votersIn(view).filter((member) => !member.ready && member.id !== id)
  if (others.length > 0) return `${namesWithStates(others)} is not serving`
  return syncCountProblem(view)
}

/**
 * Compares the server lists, and also their versions if all members had the same version before the restart. A 3.4
 * member in a partial upgrade reports no list, and never counts as different.
 */
function configDiffers(restartedMember: RollMember, leader: RollMember, before: RollView): boolean {
  if (restartedMember.config === null || leader.config === null) return false
  if (!sameConfig(restartedMember.config, leader.config)) return true
  const hadSameVersion = new Set(before.members.map(({ configVersion }) => configVersion)).size === 1
  return hadSameVersion && restartedMember.configVersion !== leader.configVersion
}

/** The highest number of outstanding requests that is considered normal (health.outstanding). */
const NORMAL_OUTSTANDING = 50
/** A member that was busy before its restart may have this many times as many. */
const TOLERATED_GROWTH = 2

/** Returns why member `id` is not yet considered to have rejoined. `before` is the view from before its restart. */
export function rejoinBlocker(view: RollView, id: number, before: RollView): string | undefined {
  const restartedMember = view.members.find((member) => member.id === id)
  if (restartedMember?.platform !== undefined) return `server ${id} does not answer: ${restartedMember.platform.reason}`
  if (restartedMember?.unreached) return `server ${id} is ${UNREACHED}`
  if (restartedMember?.tlsFailure !== undefined) {
    return `server ${id} is running, but the TLS handshake fails: ${restartedMember.tlsFailure}`
  }
  if (restartedMember === undefined || restartedMember.answer === null) return `server ${id} does not answer`
  if (!restartedMember.ready) return `${restartedMember.name} is ${stateText(restartedMember)}`
  return leaderProblem(view) ?? aftereffectOf(restartedMember, view, before)
}

/** Returns what is still wrong although the restarted member serves, and there is one leader. */
function aftereffectOf(restartedMember: RollMember, view: RollView, before: RollView): string | undefined {
  const { id } = restartedMember
  const leader = view.members.find((member) => member.id === view.leaders[0])!
  const listProblem = view.rollout === undefined ? undefined : listMismatch(restartedMember, view.rollout)
  if (listProblem !== undefined) return listProblem
  if (requiresSameList(view) && configDiffers(restartedMember, leader, before)) {
    return `the configuration of ${restartedMember.name} differs from the leader's`
  }
  const lostMembers = lostSince(before, view, id)
  if (lostMembers.length > 0) return `${namesWithStates(lostMembers)} stopped serving`
  const syncProblem = syncCountProblem(view)
  if (syncProblem !== undefined) return syncProblem
  const baseline = before.members.find((member) => member.id === id)?.outstanding ?? 0
  const outstanding = restartedMember.outstanding ?? 0
  const limit = Math.max(NORMAL_OUTSTANDING, TOLERATED_GROWTH * baseline)
  return outstanding > limit ? `${restartedMember.name} has ${outstanding} outstanding requests` : undefined
}

/** The members other than `id` that served in `before` and no longer do. */
export function lostSince(before: RollView, view: RollView, id: number): readonly RollMember[] {
  return before.members
    .filter((member) => member.ready && member.id !== id && !isLeaving(view, member.id))
    .map(
      (member): RollMember =>
        view.members.find((current) => current.id === member.id) ?? { ...member, state: 'unknown', ready: false },
    )
    .filter(({ ready }) => !ready)
}
