/*
 * The one test of whether a restarted member is back, for a roll, its resumption, a repair and a released pod: it serves
 * under one leader, has the expected configuration, and the other members still serve.
 */

import { hex64 } from '../../support/bigint.ts'
import { sameConfig } from './config-text.ts'
import { leaderProblem, requiresSameList, syncCountProblem } from './gates.ts'
import { isLeaving, listMismatch } from './rollout.ts'
import type { SessionEnv } from './sessions.ts'
import { namesWithStates, stateText, UNREACHED } from './state-text.ts'
import { withStoredVersions } from './stored-versions.ts'
import type { RollMember, RollView } from './view.ts'

/** The highest number of outstanding requests that is considered normal (health.outstanding). */
const NORMAL_OUTSTANDING = 50
/** A member that was busy before its restart may have this many times as many. */
const TOLERATED_GROWTH = 2

/** Whether the serving members all have the same configuration version, as far as it can be read. */
export async function haveSameVersion(view: RollView, env: SessionEnv): Promise<boolean> {
  return reportSameVersion(await withStoredVersions(view, env))
}

function reportSameVersion({ members }: RollView): boolean {
  return new Set(members.flatMap(({ configVersion }) => configVersion ?? [])).size === 1
}

export interface Expectation {
  /** The view from before the restart. */
  readonly before: RollView
  /** A repeated step has that of its first attempt, because that attempt may have caused a difference. */
  readonly hadSameVersion: boolean
  /** The user has accepted an outage, so the other members may not serve yet. */
  readonly isOutage?: boolean | undefined
}

/** Returns why member `id` is not back. It opens sessions only if nothing else speaks against that. */
export async function whyNotBack(
  view: RollView,
  id: number,
  { before, hadSameVersion, isOutage }: Expectation,
  env: SessionEnv,
): Promise<string | undefined> {
  const isReady = view.members.some((member) => member.id === id && member.ready)
  const problem = isOutage && isReady ? undefined : rejoinBlocker(view, id, before, hadSameVersion)
  if (problem !== undefined || view.leaders.length !== 1) return problem
  const completeView = await withStoredVersions(view, env)
  return configProblem(completeView.members.find((member) => member.id === id)!, completeView, hadSameVersion)
}

/** The part of `whyNotBack` that the members' own reports decide. Pure. */
export function rejoinBlocker(
  view: RollView,
  id: number,
  before: RollView,
  hadSameVersion: boolean = reportSameVersion(before),
): string | undefined {
  const restartedMember = view.members.find((member) => member.id === id)
  if (restartedMember?.platform !== undefined) return `server ${id} does not answer: ${restartedMember.platform.reason}`
  if (restartedMember?.unreached) return `server ${id} is ${UNREACHED}`
  if (restartedMember?.tlsFailure !== undefined) {
    return `server ${id} is running, but the TLS handshake fails: ${restartedMember.tlsFailure}`
  }
  if (restartedMember === undefined || restartedMember.answer === null) return `server ${id} does not answer`
  if (!restartedMember.ready) return `${restartedMember.name} is ${stateText(restartedMember)}`
  return (
    leaderProblem(view) ??
    configProblem(restartedMember, view, hadSameVersion) ??
    aftereffectOf(restartedMember, view, before)
  )
}

/** Returns what is still wrong although the restarted member serves, and there is one leader. */
function aftereffectOf(restartedMember: RollMember, view: RollView, before: RollView): string | undefined {
  const { id } = restartedMember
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
 * Compares the member's server list with the expected one, and also its version if all members had the same version
 * before. A 3.4 member in a partial upgrade reports no list, and never counts as different.
 */
function configProblem(member: RollMember, view: RollView, hadSameVersion: boolean): string | undefined {
  if (view.rollout !== undefined) return listMismatch(member, view.rollout)
  const leader = view.members.find(({ id }) => id === view.leaders[0])!
  if (!requiresSameList(view) || member.config === null || leader.config === null) return undefined

  const problem = `the configuration of ${member.name} differs from the leader's`
  const isStaticAmongDynamic = member.configVersion === 0n && Boolean(leader.configVersion)
  const hasOtherVersion = hadSameVersion && member.configVersion !== leader.configVersion
  if (sameConfig(member.config, leader.config) && !hasOtherVersion) return undefined
  if (!isStaticAmongDynamic) return problem
  return `${problem}: it has version 0x0 instead of ${hex64(leader.configVersion!)}, so its zoo.cfg may lack reconfigEnabled=true`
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
