/*
 * The conditions under which a restarted member counts as back: it serves under one leader, has the expected
 * configuration, and the other members still serve. Pure.
 */

import { sameConfig } from './config-text.ts'
import { leaderProblem, requiresSameList, syncCountProblem } from './gates.ts'
import { isLeaving, listMismatch } from './rollout.ts'
import { namesWithStates, stateText, UNREACHED } from './state-text.ts'
import type { RollMember, RollView } from './view.ts'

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
