/*
 * The conditions for restarting a member, and for confirming that it has rejoined. The functions are pure, and return
 * the reason why a condition is not met, or undefined.
 */

import { CUT_OFF, isCutOff, noQuorumHint } from '../../ensemble/outage.ts'
import { memberName } from '../../ensemble/overview.ts'
import { addressKey, idOf, stateOf } from '../../net/observe/model.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { CodeName } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import { ACCEPT_DOWNTIME, isLeaving, listMismatch, runningList, stepProblem, votesIn } from './rollout.ts'
import {
  configText,
  hasQuorumWithout,
  listsDiffer,
  type RollMember,
  type RollView,
  sameConfig,
  syncCountMismatch,
  votersIn,
} from './view.ts'

/** The order is: members that are not ready, observers, followers, the leader. Undefined if none is left. */
export function nextToRestart({ members, rollout }: RollView, left: ReadonlySet<number>): RollMember | undefined {
  return inRestartOrder(members, rollout).find(({ id }) => left.has(id))
}

/** In a rollout, the serving members are restarted in the order that the quorum model computed. */
export function inRestartOrder(members: readonly RollMember[], rollout?: RollView['rollout']): readonly RollMember[] {
  const rank = (member: RollMember): number => {
    if (rollout === undefined || !member.ready) return rankOf(member)
    // The successor of a departing leader also goes last, or the election could make the old leader win again.
    const isLast = member.state === 'leading' && votesIn(rollout.to, member.id)
    return 1 + (isLast ? rollout.order.length : rollout.order.indexOf(member.id))
  }
  return [...members].sort((a, b) => rank(a) - rank(b) || a.id - b.id)
}

/**
 * A member that every quorum needs is restarted after the leader, because its restart forces an election. With groups,
 * members without reconfigEnabled could not join a new leader that has it: they reject its configuration version.
 */
function rankOf({ ready, role, state, indispensable }: RollMember): number {
  if (!ready) return 0
  if (indispensable) return state === 'leading' ? 5 : 4
  if (role === 'observer') return 1
  return state === 'leading' ? 3 : 2
}

const names = (members: readonly RollMember[]): string =>
  members
    .map(({ name, state, unreached, platform }) => `${name} (${platform?.reason ?? (unreached ? UNREACHED : state)})`)
    .join(', ')

export const UNREACHED = 'not reachable from here'

/** An unreachable member may still be the leader. */
export function noLeaderText({ members, overview }: RollView): string {
  if (isCutOff(overview)) return CUT_OFF
  const unreached = members.filter((member) => member.unreached && member.role === 'participant')
  const explained = members.filter(({ platform }) => platform !== undefined)
  const cause = explained.length === 0 ? '' : `, and no response from ${names(explained)}`
  return unreached.length === 0
    ? `there is no leader${cause}`
    : `no leader was found, but it may be ${names(unreached)}`
}

/** Advice for an ensemble in which no leader was found. */
export function noLeaderHint({ members, overview }: RollView): string {
  if (members.some(({ ready }) => ready)) return 'Check the network between this host and the leader.'
  return members.every(({ answer }) => answer !== null)
    ? 'If the election does not finish, check the paths between the members with "zkops health network".'
    : noQuorumHint(overview)
}

/** Whether all members must have the same server list: not in a rollout, or if the user has accepted differences. */
const requiresSameList = ({ rollout, allowDifferentLists }: RollView): boolean =>
  rollout === undefined && allowDifferentLists !== true

/** Returns why the roll may not begin, if anything prevents it. `ids` are the members to restart. */
export function refusalOf(view: RollView, ids: readonly number[], downtime = false): Refusal | null {
  const { members, leaders, membership, overview } = view
  const refuse = (code: CodeName<'refused'>, why: string, seen: readonly RollMember[] = members): Refusal =>
    refusal(code, why, Object.fromEntries(seen.map((member) => [member.name, stateText(member)])))
  if (downtime && isOnlyMissingVoter(view, ids[0]) && ids.length === 1) return null
  const answering = overview.members.filter(({ answer }) => answer !== null)
  const standalone = answering.find((member) => stateOf(member) === 'standalone')
  if (standalone !== undefined && answering.length > 1) {
    const why = `${memberName(standalone)} is standalone, and not in one ensemble with the others. Find the cause with "zkops health check"`
    return refuse('standalone', why)
  }
  if (downtime && standalone !== undefined && members.length === 1) return null
  if (standalone !== undefined) {
    return refuse('standalone', `a standalone server cannot be restarted without downtime. ${ACCEPT_DOWNTIME}`)
  }
  if (!overview.isEnsemble) return refuse('standalone', 'the server does not report that it is in an ensemble')
  if (leaders.length === 0) return refuse('no-leader', `${noLeaderText(view)}. ${noLeaderHint(view)}`)
  if (leaders.length > 1) return refuse('two-leaders', `multiple leaders: servers ${leaders.join(' and ')}`)
  const silent = members.filter(({ answer, state }) => answer !== null && ['serving', 'unknown'].includes(state))
  if (silent.length > 0) {
    return refuse('not-seen', `the role of ${names(silent)} is unknown: whitelist srvr and mntr`, silent)
  }
  const unidentified = overview.members.filter((member) => idOf(member) === null)
  if (unidentified.length > 0) {
    const where = unidentified.map(({ address }) => addressKey(address)).join(', ')
    return refuse('not-seen', `the server id of ${where} is unknown: list the servers with --config or in zkops.yaml`)
  }
  const alias = members.find(({ id, answer }) => Boolean(answer?.id) && answer!.id !== id)
  if (alias !== undefined) {
    const why = `the address of ${alias.name} leads to server ${alias.answer!.id}: correct zkops.yaml or the name resolution of this host`
    return refuse('wrong-member', why, [alias])
  }
  const unknown = learnersUnknown(view)
  if (unknown !== undefined) return refuse('members-unknown', unknown)
  const differing = requiresSameList(view) ? listsDiffer(view) : undefined
  if (differing !== undefined) {
    const remedy = 'Deploy one list on all members. To proceed anyway, pass --accept membership'
    return refuse('members-differ', `${differing}. ${remedy}`)
  }
  const missing = votersIn(view).filter(({ ready }) => !ready)
  const outside = missing.filter(({ id }) => !ids.includes(id))
  const unreachable = missing.filter(({ unreached }) => unreached)
  const advice = unreachable[0]?.platform ? `. ${unreachable[0].platform.remedy}` : ': check it from another host'
  // An unreachable member may be serving, so the message does not advise starting it.
  const degraded = (why: string, seen?: readonly RollMember[]): Refusal =>
    refuse('degraded', unreachable.length === 0 ? why : `the state of ${names(unreachable)} is unknown${advice}`, seen)
  if (outside.length > 0) {
    return degraded(`${names(outside)} is not serving and must be started first`, outside)
  }
  if (missing.length > 1) return degraded(`more than one voter is not serving: ${names(missing)}`, missing)
  const syncProblem = syncCountProblem(view)
  if (syncProblem !== undefined) return refuse('not-synced', syncProblem)
  // The quorums of a rollout change from step to step, and rolloutRefusal simulates them.
  if (view.rollout !== undefined) return null
  const essential = members.find((member) => ids.includes(member.id) && !hasQuorumWithout(view, member.id))
  if (essential === undefined || (downtime && missing.length === 0)) return null
  const system = membership !== null && membership.groups.size > 0 ? 'quorum of the groups' : 'majority'
  const others = votersIn(view).filter(({ ready, id }) => ready && id !== essential.id)
  const why = `without ${essential.name}, ${plural(others.length, 'serving voter')} would remain, which is not a ${system}`
  if (missing.length === 0) return refuse('no-spare', `${why}. ${ACCEPT_DOWNTIME}`)
  const [{ name, platform }] = missing as [RollMember]
  return degraded(`${platform ? names(missing) : name} is not serving, and ${why}: start ${name} first`)
}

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
  const down = votersIn(view).filter((member) => member.answer === null && member.id !== id)
  return down.length === 0 ? undefined : `${names(down)} does not answer`
}

/** Whether there is no leader, and `id` is the only voter that does not answer. Starting it needs no leader. */
function isOnlyMissingVoter(view: RollView, id: number | undefined): boolean {
  const silent = votersIn(view).filter(({ answer }) => answer === null)
  return view.leaders.length === 0 && silent.length === 1 && silent[0]!.id === id
}

function stateText({ state, answer, unreached }: RollMember): string {
  if (unreached) return UNREACHED
  const zab = answer?.zabState
  return zab == null ? state : `${state}, ${zab.toLowerCase()}`
}

/** If no server reports the membership (3.4, or the queries are not allowed), the user has to list the members. */
function learnersUnknown({ members, membership, overview }: RollView): string | undefined {
  // Non-members may follow the leader, before they join or after they were removed.
  if (membership !== null && membership.from !== 'voting-view') return undefined
  const leader = members.find(({ state }) => state === 'leading')
  const learners = leader?.answer?.metrics.get('learners')
  const seen = overview.members.filter((member) => ['following', 'observing'].includes(stateOf(member))).length
  if (learners !== undefined && learners > seen) {
    return `the leader has ${learners} learners, but only ${seen} are known: list all members with --config or in zkops.yaml`
  }
  const named = overview.members.every(({ address }) => address.role !== null)
  if (membership !== null || named) return undefined
  return 'no member reports the membership, so the quorum size is unknown: list all members with --config or in zkops.yaml'
}

const versionText = (version: bigint | null): string => (version === null ? 'unknown' : hex64(version))

/** The gate just before `id` is restarted. `config` is the membership that the plan is based on. */
export function blockedBy(view: RollView, id: number, config: string | null, downtime = false): string | undefined {
  const { members, leaders, membership, rollout } = view
  const now = configText(membership)
  const own = members.find((member) => member.id === id)
  if (isCutOff(view.overview) && !(downtime && members.length === 1)) return CUT_OFF
  if (own === undefined) return `server ${id} is no longer a member`
  if (downtime && isOnlyMissingVoter(view, id)) return undefined
  if (leaders.length !== 1) {
    return leaders.length === 0 ? noLeaderText(view) : `multiple leaders: ${leaders.join(' and ')}`
  }
  // A dynamic membership changes only by a reconfiguration, which must always stop the roll.
  if ((requiresSameList(view) || (rollout === undefined && membership?.version)) && !sameConfig(now, config)) {
    return `the membership has changed: the configuration version is now ${versionText(membership!.version)}`
  }
  const differing = requiresSameList(view) ? listsDiffer(view) : undefined
  if (differing !== undefined) return differing
  const others = votersIn(view).filter((member) => !member.ready && member.id !== id)
  if (others.length > 0) return `${names(others)} is not serving`
  const syncProblem = syncCountProblem(view)
  if (syncProblem !== undefined) return syncProblem
  if (rollout !== undefined) return stepProblem(view, rollout, id)
  return downtime || hasQuorumWithout(view, id) ? undefined : `without ${own.name}, the serving voters are not a quorum`
}

/** Also compares versions, if all members had the same one. A 3.4 member in a partial upgrade reports neither. */
function differs(own: RollMember, leader: RollMember, before: RollView): boolean {
  if (own.config === null || leader.config === null) return false
  if (!sameConfig(own.config, leader.config)) return true
  const hadSameVersion = new Set(before.members.map(({ configVersion }) => configVersion)).size === 1
  return hadSameVersion && own.configVersion !== leader.configVersion
}

/** The highest number of outstanding requests that is considered normal (health.outstanding). */
const OUTSTANDING = 50

/** Returns why member `id` is not yet considered to have rejoined. `before` is the view from before its restart. */
export function rejoinBlocker(view: RollView, id: number, before: RollView): string | undefined {
  const own = view.members.find((member) => member.id === id)
  if (own?.platform !== undefined) return `server ${id} does not answer: ${own.platform.reason}`
  if (own?.unreached) return `server ${id} is ${UNREACHED}`
  if (own?.tlsFailure !== undefined) return `server ${id} is running, but the TLS handshake fails: ${own.tlsFailure}`
  if (own === undefined || own.answer === null) return `server ${id} does not answer`
  if (!own.ready) return `${own.name} is ${stateText(own)}`
  const { leaders } = view
  if (leaders.length !== 1) {
    return leaders.length === 0 ? noLeaderText(view) : `multiple leaders: ${leaders.join(' and ')}`
  }
  const leader = view.members.find((member) => member.id === leaders[0])!
  const unplanned = view.rollout && listMismatch(own, view.rollout)
  if (unplanned !== undefined) return unplanned
  if (requiresSameList(view) && differs(own, leader, before)) {
    return `the configuration of ${own.name} differs from the leader's`
  }
  const lost = lostSince(before, view, id)
  if (lost.length > 0) return `${names(lost)} stopped serving`
  const syncProblem = syncCountProblem(view)
  if (syncProblem !== undefined) return syncProblem
  const baseline = before.members.find((member) => member.id === id)?.outstanding ?? 0
  const waiting = own.outstanding ?? 0
  return waiting > Math.max(OUTSTANDING, 2 * baseline) ? `${own.name} has ${waiting} outstanding requests` : undefined
}

/** The members other than `id` that served in `before` and no longer do. */
export function lostSince(before: RollView, view: RollView, id: number): readonly RollMember[] {
  return before.members
    .filter((member) => member.ready && member.id !== id && !isLeaving(view, member.id))
    .map(
      (member): RollMember =>
        view.members.find((one) => one.id === member.id) ?? { ...member, state: 'unknown', ready: false },
    )
    .filter(({ ready }) => !ready)
}
