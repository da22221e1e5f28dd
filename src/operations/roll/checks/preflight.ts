/* Runs the preflight for a roll: on all remaining restarts for the plan, and on the next one before each step. */

import { startProbesFor, surveyOf } from '../../../change/restart/member-survey.ts'
import { nextList, runningList, votesIn } from '../../../change/restart/rollout.ts'
import { rollAccess } from '../../../change/restart/sessions.ts'
import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { withCurrentMembership } from '../../../config/file-membership.ts'
import { nearestRelease } from '../../../config/release.ts'
import { type Answer, firstRefusal, no } from '../../../ensemble/preflight/answer.ts'
import { nextStartFor } from '../../../ensemble/preflight/judge.ts'
import { nextVersionOf, type PendingChange, pendingLaunch } from '../../../ensemble/preflight/pending.ts'
import { passwordFiles, securityFiles } from '../../../ensemble/preflight/start-files.ts'
import { isServing } from '../../../ensemble/stop/forced-snapshot.ts'
import { composeRemedy } from '../../../hosts/compose-remedy.ts'
import type { Texts } from '../../../hosts/launcher/launcher.ts'
import { bytesOf, isUnknownStart } from '../../../hosts/survey/next-start.ts'
import { throwIfRefused } from '../../../support/change.ts'
import { type Preflight, type PreflightMember, preflight } from '../../preflight/preflight.ts'
import { readReplays, replayAnswers } from '../../preflight/replay.ts'
import { restartExecutor } from '../members/host-access.ts'
import { knownRelease, releaseFor, type Surveys } from '../members/member-facts.ts'
import { executorOf } from '../members/runtime.ts'
import { listInUse } from '../members/server-lists.ts'
import type { RollEnv, RollKind, RollStep } from '../work.ts'

export type Roll = RollEnv & { readonly kind: RollKind }

/** The members that a roll depends on. One that is not restarted matters only for single questions. */
interface Scope {
  readonly restartedIds: readonly number[]
  /** The voters that have to write a new epoch to their disks. Empty unless the leader is restarted. */
  readonly electingIds: readonly number[]
  /** Every member must then be able to store the membership, whether or not it is restarted. */
  readonly enablesReconfig: boolean
}

/** `steps` are in order. Only each member's first step is checked now; later ones are checked before they run. */
export async function rollPreflight(
  view: RollView,
  steps: readonly RollStep[],
  surveys: Surveys,
  roll: Roll,
  needsReplay: (member: PreflightMember) => boolean = () => true,
): Promise<Preflight & { readonly pending: ReadonlyMap<number, readonly PendingChange[]> }> {
  const { kind, found, signal } = roll
  const { rollout } = view
  const ids = [...new Set(steps.map(({ id }) => id))]
  const surveyedMembers = await Promise.all(
    plannedMembers(view, steps, surveys, roll).map(async (plannedMember, i) => {
      const member = view.members[i]!
      const planned = plannedFiles(plannedMember, member, steps, kind)
      const probes = ids.includes(member.id) ? await startProbesFor(member, plannedMember.survey, roll, planned) : {}
      // Another release may have been installed since the start.
      const release = kind.release ?? nearestRelease(nextVersionOf(probes) ?? '') ?? plannedMember.release
      return withNewFilesSurveyed({ ...plannedMember, ...probes, release, isPlanned: planned.size > 0 }, member, roll)
    }),
  )
  const hasLeader = surveyedMembers.some(({ answer }) => answer?.state === 'leading')
  const dueMembers = surveyedMembers.filter(
    (member) => ids.includes(member.id) && member.votes && (isServing(member) || !hasLeader) && needsReplay(member),
  )
  const replays = await readReplays(dueMembers, signal)
  const members = surveyedMembers.map((member) => ({ ...member, loaded: replays.get(member.id)?.loaded }))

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
  const scope: Scope = {
    restartedIds: ids,
    electingIds: restarts.some(({ leads }) => leads) ? respondingVoterIds(members) : [],
    enablesReconfig: kind.kind === 'reconfig enable',
  }

  const { auth } = await rollAccess(roll)
  const preflightResult = await preflight({
    target: found.target,
    members,
    judged: judgedIds(members, scope),
    restarts,
    leaving,
    joiningOrPromoted,
    auth,
    signal,
  })
  const answers = await Promise.all(
    preflightResult.answers
      .filter((answer) => isInScope(answer, scope))
      .map((answer) => withComposeRemedy(refuseUntestedStart(answer, members), view, surveys, roll)),
  )
  const ofReplays = dueMembers.flatMap((member) => replayAnswers(member, replays.get(member.id)!))
  const pending = members.flatMap((member) => {
    const next = nextStartFor(member)
    return isUnknownStart(next) ? [] : [[member.id, pendingLaunch(member, next)] as const]
  })
  return { ...preflightResult, answers: [...answers, ...ofReplays], pending: new Map(pending) }
}

/** The preflight reads the present container, so its refusal would outlast a correction of the Compose file. */
async function withComposeRemedy(answer: Answer, view: RollView, surveys: Surveys, roll: Roll): Promise<Answer> {
  const member = view.members.find(({ id }) => id === answer.server)
  if (answer.answer !== 'no' || !answer.fault.startsWith('config.') || member?.ready !== false) return answer
  const remedy = await composeRemedy(restartExecutor(member, roll), surveys.get(member.id), roll.signal)
  return remedy === undefined ? answer : { ...answer, remedy }
}

/** The files that the first step of a member installs. One that it removes counts as empty. */
function plannedFiles(
  { survey, newConfig }: PreflightMember,
  member: RollMember,
  steps: readonly RollStep[],
  { phases }: RollKind,
): Texts {
  const firstStep = steps.find(({ id }) => id === member.id)
  const flagFiles = (firstStep && phases[firstStep.phase]!.newFiles?.(member)) ?? {}
  const files = new Map(Object.entries(flagFiles).map(([path, text]) => [path, text ?? '']))
  const config = survey?.files.config
  const text = newConfig && Buffer.from(newConfig).toString('latin1')
  if (config !== undefined && text !== undefined && text !== config.content) files.set(config.path, text)
  return files
}

/** A start that nothing vouches for is a risk that only a spare member can take. */
function refuseUntestedStart(answer: Answer, members: readonly PreflightMember[]): Answer {
  if (answer.answer !== 'unknown' || answer.inputs === undefined) return answer
  const voters = members.filter(({ votes }) => votes)
  const others = voters.filter((member) => member.id !== answer.server && isServing(member))
  const isServingVoter = voters.some((member) => member.id === answer.server && isServing(member))
  if (!isServingVoter || 2 * others.length > voters.length) return answer
  const fault = no('untested-start', answer.warning!, 'There is no quorum without this member, so undo that change')
  return { ...answer, ...fault }
}

function respondingVoterIds(members: readonly PreflightMember[]): number[] {
  return members.filter(({ votes, answer }) => votes && answer !== null).map(({ id }) => id)
}

function judgedIds(members: readonly PreflightMember[], scope: Scope): number[] {
  if (scope.enablesReconfig) return members.map(({ id }) => id)
  return [...scope.restartedIds, ...scope.electingIds]
}

function isInScope(result: Answer, { restartedIds, electingIds, enablesReconfig }: Scope): boolean {
  const { question, server } = result
  // A member with the only copy of some data counts even if it is not restarted: an election may reload its files.
  if (result.answer === 'no' && result.stop?.isOnlyCopy === true) return true
  if (question === 'config-directory' && enablesReconfig) return true
  if (question === 'disk' && server !== null && electingIds.includes(server)) return true

  const concernsEnsemble = server === null || question === 'quorum-tls'
  return concernsEnsemble ? restartedIds.length > 0 : restartedIds.includes(server)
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
      changedFlags: kind.phases.flatMap((phase) => phase.changedFlags?.(member) ?? []),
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
  // The plan has read the logs. A write that has failed since then has ended a thread, which newer releases count.
  const mayHaveFailedWrite = ({ answer }: PreflightMember): boolean =>
    answer?.metrics.get('unrecoverable_error_count') !== 0
  const { answers } = await rollPreflight(view, [step], surveys, roll, mayHaveFailedWrite)
  throwIfRefused(firstRefusal(answers, roll.accept))
}
