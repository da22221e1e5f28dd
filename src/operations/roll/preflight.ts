/* Runs the preflight for a roll: on all remaining restarts for the plan, and on the next one before each step. */

import { surveyOf } from '../../change/restart/failed-start.ts'
import { knownServers, nextList, runningList, votesIn } from '../../change/restart/rollout.ts'
import { rollAccess } from '../../change/restart/sessions.ts'
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { withCurrentMembership } from '../../config/file-membership.ts'
import { assumedVersions, DEFAULT_RELEASE_LINE, nearestRelease, type Release } from '../../config/release.ts'
import { type Answer, firstRefusal } from '../../ensemble/preflight/answer.ts'
import { nextStartFor } from '../../ensemble/preflight/judge.ts'
import { adoptsMembership } from '../../ensemble/preflight/membership.ts'
import { bytesOf, isUnknownStart } from '../../ensemble/preflight/next-start.ts'
import { assumedList, judgeRollout, type RolloutVerdict } from '../../ensemble/preflight/rollout.ts'
import { passwordFiles, securityFiles } from '../../ensemble/preflight/start-files.ts'
import type { Survey } from '../../ensemble/survey/model.ts'
import type { Membership } from '../../net/observe/membership.ts'
import { listDifferences } from '../../net/observe/server-lists.ts'
import { throwIfRefused } from '../../support/change.ts'
import { type Preflight, type PreflightMember, preflight } from '../ensemble/preflight.ts'
import { executorOf } from './runtime.ts'
import type { RollEnv, RollKind, RollStep } from './work.ts'

export type Surveys = ReadonlyMap<number, Survey | undefined>

export type Roll = RollEnv & { readonly kind: RollKind }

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

function knownRelease(member: RollMember, { observer, found }: RollEnv): Release | undefined {
  const ofPeers = () => observer.first.members.map(({ version }) => version)
  const versions = assumedVersions(member.version, found.target.zookeeper, ofPeers)
  return versions.map((version) => nearestRelease(version ?? '')).find((release) => release !== undefined)
}

export const releaseFor = (member: RollMember, env: RollEnv): Release =>
  knownRelease(member, env) ?? nearestRelease(DEFAULT_RELEASE_LINE)!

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
function listInUse(view: RollView, surveys: Surveys, env: RollEnv): Membership {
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

/** `steps` are in order. Only each member's first step is checked now; later ones are checked before they run. */
export async function rollPreflight(
  view: RollView,
  steps: readonly RollStep[],
  surveys: Surveys,
  roll: Roll,
): Promise<Preflight> {
  const { kind, found, signal } = roll
  const { rollout } = view
  const ids = [...new Set(steps.map(({ id }) => id))]
  const members = await Promise.all(
    plannedMembers(view, steps, surveys, roll).map((plannedMember, i) =>
      withNewFilesSurveyed(plannedMember, view.members[i]!, roll),
    ),
  )

  const restarts = ids.map((id) => {
    const { state, ready } = view.members.find((member) => member.id === id)!
    return { id, leads: state === 'leading', serving: ready }
  })
  // For the comparison of data, a member with a restart ahead counts as leaving, because it loses what is in memory.
  const leaving = roll.members
    .filter((member) => kind.phases.some((phase) => !phase.isDone?.(member)))
    .map(({ id }) => id)
  const joiningOrPromoted =
    rollout === undefined ? [] : ids.filter((id) => votesIn(rollout.to, id) && !votesIn(rollout.from, id))
  // With reconfig, every member must be able to store the membership, whether or not it is restarted.
  const allIds = members.map(({ id }) => id)
  // In the election after the leader's restart, every voter has to write the new epoch to its disk.
  const electingIds = restarts.some(({ leads }) => leads)
    ? members.filter(({ votes, answer }) => votes && answer !== null).map(({ id }) => id)
    : []
  const judged = kind.kind === 'reconfig enable' ? allIds : [...ids, ...electingIds]

  const { auth } = await rollAccess(roll)
  const preflightResult = await preflight({
    target: found.target,
    members,
    judged,
    restarts,
    leaving,
    joiningOrPromoted,
    auth,
    signal,
  })

  // Members that are not restarted were judged for one question each (see above), so their other answers are dropped.
  // An answer without a server concerns the whole ensemble.
  const isRelevant = ({ question, server }: Answer): boolean => {
    if (question === 'config-directory' && kind.kind === 'reconfig enable') return true
    if (question === 'disk' && electingIds.includes(server!)) return true
    if (server === null || question === 'quorum-tls') return ids.length > 0
    return ids.includes(server)
  }
  // A member with the only copy of some data counts even if it is not restarted: an election may reload its files.
  const isAtRisk = (result: Answer): boolean => result.answer === 'no' && result.stop?.isOnlyCopy === true
  const answers = preflightResult.answers.filter((result) => isRelevant(result) || isAtRisk(result))
  return { ...preflightResult, answers }
}

/** Describes each member of the view as it will start in its first step. */
function plannedMembers(view: RollView, steps: readonly RollStep[], surveys: Surveys, roll: Roll): PreflightMember[] {
  const { kind } = roll
  const { rollout } = view
  const inUse = listInUse(view, surveys, roll)
  // A server that is not yet a voter in any serving member's list has not acknowledged any writes.
  const isCounted = (id: number): boolean =>
    rollout === undefined || view.members.some((peer) => peer.ready && votesIn(runningList(peer, rollout), id))

  return view.members.map((member) => {
    const { id, address, answer } = member
    const survey = surveys.get(id)
    const firstStep = steps.find((step) => step.id === id)
    const draft = firstStep === undefined ? undefined : kind.phases[firstStep.phase]!.newConfig?.(member)
    const current = bytesOf(survey?.files.config)
    return {
      id,
      answer,
      survey,
      observed: view.overview.members.find((observed) => observed.address === address)!,
      executor: executorOf(member, roll),
      votes: member.role === 'participant' && isCounted(id),
      release: kind.release ?? releaseFor(member, roll),
      isReleaseUnknown: (kind.release ?? knownRelease(member, roll)) === undefined,
      newConfig: draft && current ? withCurrentMembership(draft, current) : draft,
      expected: rollout === undefined ? inUse : nextList(rollout, id),
      storesMembership: kind.kind === 'reconfig enable',
    }
  })
}

/** A new zoo.cfg can name files that the survey had no reason to look for. */
async function withNewFilesSurveyed(
  plannedMember: PreflightMember,
  member: RollMember,
  roll: Roll,
): Promise<PreflightMember> {
  if (plannedMember.newConfig === undefined) return plannedMember
  const next = nextStartFor(plannedMember)
  if (isUnknownStart(next)) return plannedMember
  const paths = [...securityFiles(next, plannedMember.release), ...passwordFiles(next, plannedMember.release)]
  const isCovered = paths.every((path) => plannedMember.survey!.paths.has(path))
  return isCovered ? plannedMember : { ...plannedMember, survey: await surveyOf(member, roll, { paths }) }
}

/** Throws `refused.*` if the preflight finds a fault that is not accepted. */
export async function requirePreflight(view: RollView, step: RollStep, surveys: Surveys, roll: Roll): Promise<void> {
  const { answers } = await rollPreflight(view, [step], surveys, roll)
  throwIfRefused(firstRefusal(answers, roll.accept))
}
