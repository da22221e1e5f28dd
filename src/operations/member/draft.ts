/*
 * Drafts and checks a change to a member, without touching the member. The rehearsal applies the job to a local copy
 * of its files. The situation adds what controls the server, and the course says whether it is stopped, started and
 * verified.
 */

import { interruptedJobNotes } from '../../change/install/interrupted.ts'
import { othersServe } from '../../change/member/gates.ts'
import { podService } from '../../change/pods/supervisor.ts'
import { actionMember } from '../../change/restart/view.ts'
import type { Election } from '../../ensemble/election.ts'
import { serviceOf } from '../../hosts/supervisor/model.ts'
import { requireReachableAfterStop } from '../../hosts/survey/container.ts'
import { podHold } from '../../net/platform/pod-set.ts'
import { changesFiles, courseOf, needsStart } from './course.ts'
import type { MemberDraft } from './execution.ts'
import { checkGates, type Gates, podWorkOf } from './gates.ts'
import { knownVersions, withPeerUser } from './observe.ts'
import type { MemberEnv } from './refusals.ts'
import { type MemberJob, type MemberRequest, type OpenedMember, type RehearsedJob, rehearse } from './rehearse.ts'
import { needsElection, observeElection } from './start.ts'

export async function draftChange(
  job: MemberJob,
  request: MemberRequest,
  copy: OpenedMember,
  env: MemberEnv,
): Promise<MemberDraft> {
  const versions = await knownVersions(copy, env)
  const circumstances = {
    target: env.found.target,
    responds: env.member.answer !== null,
    othersServe: othersServe(env.observer.first, request.id),
    versions,
  }
  const rehearsal = await rehearse(job, await withPeerUser(copy, env), request, circumstances)
  const rehearsedMs = Date.now()

  const { situation, movesPod } = await observeSituation(job.kind, rehearsal, request, env)
  const course = courseOf(situation)
  return { job, request, env, copy, now: circumstances, rehearsal, rehearsedMs, situation, course, movesPod }
}

/** Determines what stops and starts the server: a service of its host, or the hold of its pod. */
async function observeSituation(
  kind: string,
  rehearsal: RehearsedJob,
  { id, hold, starts, signal }: MemberRequest,
  env: MemberEnv,
): Promise<Pick<MemberDraft, 'situation' | 'movesPod'>> {
  const { member, observer, flags } = env
  const { executor, dataDir, dataLogDir } = rehearsal.copy.host
  const pod = await podHold({ ...executor, dataDir, dataLogDir }, signal)
  const supervisor = env.actions.supervisor(actionMember(member))
  // A change that needs a hold is planned with one even without --hold, so that its refusal shows the same steps.
  const needsHold = changesFiles(rehearsal) && !pod?.isHeld
  const movesPod = pod !== undefined && (hold === true || needsHold)
  const hostService = pod === undefined ? serviceOf(supervisor) : undefined
  const service = movesPod ? podService(id, podWorkOf(env)) : hostService
  const situation = { ...rehearsal, kind, view: observer.first, member, pod, supervisor, service, starts, flags }
  return { situation, movesPod }
}

export interface DraftChecks {
  readonly gates: Gates
  /** The election that the member will join. Undefined if there is a leader, a refusal, or the member stays stopped. */
  readonly election: Election | undefined
  /** The notes about interrupted jobs on the ensemble. */
  readonly interruptionNotes: readonly string[]
}

/** Throws if the change is allowed, but the member's files could not be reached once it is stopped. */
export async function checkDraft(draft: MemberDraft): Promise<DraftChecks> {
  const { request, env, copy, course } = draft
  const gates = await checkGates(draft)
  const isAllowed = gates.refused === null
  const election = isAllowed ? await upcomingElection(draft) : undefined
  if (isAllowed && course.stop !== undefined) {
    await requireReachableAfterStop(copy.host.executor, copy.survey, request.signal)
  }
  const interruptionNotes = env.member.ready ? [] : await interruptedJobNotes(env.found.target)
  return { gates, election, interruptionNotes }
}

async function upcomingElection({ env, rehearsal, situation, course }: MemberDraft): Promise<Election | undefined> {
  const willRun = course.verifies || needsStart(situation)
  if (!willRun || !needsElection(situation.view)) return undefined
  return observeElection(situation.view, rehearsal, env)
}
