/* Compares the server lists in the members' files (deployed) with the list that the ensemble runs with (in use). */

import { knownServers } from '../../../change/restart/rollout.ts'
import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { adoptsMembership } from '../../../ensemble/preflight/membership.ts'
import { assumedList, judgeRollout, type RolloutVerdict } from '../../../ensemble/preflight/rollout.ts'
import { isUnknownStart } from '../../../hosts/survey/next-start.ts'
import type { Membership } from '../../../net/observe/membership.ts'
import { listDifferences } from '../../../net/observe/server-lists.ts'
import type { RollEnv } from '../work.ts'
import { releaseFor, type Surveys } from './member-facts.ts'

/** The static list in a member's zoo.cfg, unless the member would take the membership from its peers. */
export function deployedList(
  member: RollMember,
  view: RollView,
  surveys: Surveys,
  env: RollEnv,
): Membership | undefined {
  const next = nextStartFor({ id: member.id, survey: surveys.get(member.id) })
  if (isUnknownStart(next) || adoptsMembership(next, view.membership, releaseFor(member, env))) return undefined
  return next.list ?? undefined
}

/** The list in use. If no server reports one, it is derived from the known members. */
export function listInUse(view: RollView, surveys: Surveys, env: RollEnv): Membership {
  const files = () => view.members.flatMap((member) => deployedList(member, view, surveys, env) ?? [])
  return view.membership ?? assumedList(view.members, files())
}

/**
 * Checks whether the members' files have a new static server list, and whether restarts can safely put it into effect,
 * which is called a rollout. The verdict is empty unless there is exactly one leader.
 */
export function pendingRollout(view: RollView, surveys: Surveys, env: RollEnv): RolloutVerdict {
  const leader = view.members.find(({ state }) => state === 'leading')
  if (leader === undefined || view.leaders.length > 1) return {}
  const members = knownServers(view).map((member) => ({
    id: member.id,
    running: member.answer?.membership ?? null,
    deployed: deployedList(member, view, surveys, env),
    survey: surveys.get(member.id),
    answers: member.answer !== null,
  }))
  // The list in use is more complete than a voting view, so it is preferred unless the leader's own list differs.
  const leaderList = leader.answer?.membership
  const inUse = listInUse(view, surveys, env)
  const leaderDiffers = leaderList != null && listDifferences(leaderList, inUse).length > 0
  return judgeRollout(members, leaderDiffers ? leaderList : inUse, leader.id)
}
