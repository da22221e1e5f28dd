/*
 * The facts about each member on which the checks of a roll rely: its release, and the survey of its host. A survey
 * lists the server's process and files, and is undefined if the host cannot be inspected.
 */

import { surveyOf } from '../../../change/restart/member-survey.ts'
import { knownServers } from '../../../change/restart/rollout.ts'
import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { assumedVersions, DEFAULT_RELEASE_LINE, nearestRelease, type Release } from '../../../config/release.ts'
import type { Survey } from '../../../hosts/survey/model.ts'
import type { RollEnv } from '../work.ts'
import { executorOf } from './runtime.ts'

export type Surveys = ReadonlyMap<number, Survey | undefined>

/** Surveys the members in `ids` and all that respond, because their certificates and server lists affect a restart. */
export async function surveyMembers(view: RollView, ids: readonly number[], env: RollEnv): Promise<Surveys> {
  const members = knownServers(view).filter(({ id, answer }) => answer !== null || ids.includes(id))
  const surveyed = members.map(async (member) => {
    const survey = await surveyOf(member, env)
    // A local address may be a forwarded port. Without exec, the server is local only if its process or myid is found.
    const isFound = survey?.process !== undefined || survey?.directories.some(({ myid }) => myid !== undefined)
    const isMembersHost = isFound || executorOf(member, env) !== null
    return [member.id, isMembersHost ? survey : undefined] as const
  })
  return new Map(await Promise.all(surveyed))
}

/** The member's own release, or else that of the inventory or of its peers. */
export function knownRelease(member: RollMember, { observer, found }: RollEnv): Release | undefined {
  const ofPeers = () => observer.first.members.map(({ version }) => version)
  const versions = assumedVersions(member.version, found.target.zookeeper, ofPeers)
  return versions.map((version) => nearestRelease(version ?? '')).find((release) => release !== undefined)
}

export const releaseFor = (member: RollMember, env: RollEnv): Release =>
  knownRelease(member, env) ?? nearestRelease(DEFAULT_RELEASE_LINE)!
