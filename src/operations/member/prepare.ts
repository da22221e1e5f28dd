/* Turns an offline command with --member into a change that stops, changes, starts and verifies that member. */

import { interruptedJobNotes } from '../../change/install/interrupted.ts'
import { othersServe } from '../../change/member/gates.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import type { MemberStep } from '../../change/member/steps.ts'
import { podService } from '../../change/pods/supervisor.ts'
import { actionMember } from '../../change/restart/view.ts'
import { type Election, type ElectionMember, withStarted } from '../../ensemble/start-order.ts'
import { serviceOf } from '../../ensemble/supervisor/model.ts'
import { requireReachableAfterStop } from '../../ensemble/survey/container.ts'
import { podHold } from '../../net/platform/pod-set.ts'
import {
  type Applied,
  type Check,
  emptyPlan,
  idleChange,
  refusedChange,
  refusedPreview,
  withNotes,
} from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { awaitsRelease, changesFiles, courseOf, needsStart } from './course.ts'
import { releaseRefusal } from './course-refusals.ts'
import { type MemberDraft, MemberExecution } from './execution.ts'
import { checkGates, type Gates, podWorkOf } from './gates.ts'
import { knownVersions, observeForChange, withPeerUser } from './observe.ts'
import { memberPlan } from './plan.ts'
import { identityRefusal, type MemberEnv } from './refusals.ts'
import { type JobChange, type MemberJob, type MemberRequest, type RehearsedJob, rehearse } from './rehearse.ts'
import { electionOutlook, NO_START, needsElection, observeElection } from './start.ts'

type StartedMember = Pick<ElectionMember, 'id' | 'data'>

/** A member that is to serve, while there is no leader. */
export interface StartingMember extends StartedMember {
  readonly election: Election
  readonly steps: readonly MemberStep[]
  /** False if it already runs on the right files. */
  readonly needsStart: boolean
  /** False for a pod without --hold. */
  readonly isAutomatic: boolean
  /** Verifies the member after its change, once the starts of others have completed the quorum. */
  verifyLater(): Promise<readonly Check[]>
}

export interface PreparedMember {
  /** Undefined if there is a leader, or if the change is refused whichever members start before it. */
  readonly starting: StartingMember | undefined
  /** The change, for the case that the `earlier` members are started before it. */
  change(earlier: readonly StartedMember[]): JobChange
}

/** Throws `usage`, `input.*`, `refused.*` and `server.*`. */
export async function planOnMember(job: MemberJob, request: MemberRequest): Promise<JobChange> {
  return (await prepareMember(job, request)).change([])
}

/**
 * Copies the member's files, rehearses the job on the copy, and checks whether the member may be stopped and started.
 * If there is no leader, it also observes the election. Throws like `planOnMember`.
 */
export async function prepareMember(job: MemberJob, request: MemberRequest): Promise<PreparedMember> {
  const { id, signal } = request
  const { copy, env } = await observeForChange(request)
  const { found: foundTarget, member, observer } = env
  const { executor, dataDir } = copy.host
  const view = observer.first
  const memberRefusal = leaseRefusal(copy.files, dataDir) ?? (await identityRefusal(copy, env))
  if (memberRefusal !== null) {
    const refusedJob = refusedChange(emptyPlan(job.kind, { directory: dataDir, member: id }), memberRefusal)
    return { starting: undefined, change: () => refusedJob }
  }

  const versions = await knownVersions(copy, env)
  const circumstances = {
    target: foundTarget.target,
    responds: member.answer !== null,
    othersServe: othersServe(view, id),
    versions,
  }
  const rehearsal = await rehearse(job, await withPeerUser(copy, env), request, circumstances)
  const rehearsedMs = Date.now()
  const { situation, movesPod } = await observeSituation(job.kind, rehearsal, request, env)
  const course = courseOf(situation)
  const draft: MemberDraft = {
    job,
    request,
    env,
    copy,
    now: circumstances,
    rehearsal,
    rehearsedMs,
    situation,
    course,
    movesPod,
  }

  const gates = await checkGates(draft)
  const isPossible = gates.refused === null
  const willRun = course.verifies || needsStart(situation)
  const joinsElection = isPossible && willRun && needsElection(view)
  const election = joinsElection ? await observeElection(view, rehearsal, env) : undefined
  if (isPossible && course.stop !== undefined) await requireReachableAfterStop(executor, copy.survey, signal)

  const interruptionNotes = member.ready ? [] : await interruptedJobNotes(foundTarget.target)

  const execution = new MemberExecution(draft, election)
  const change: PreparedMember['change'] = (earlier) =>
    buildChange({ ...draft, gates, interruptionNotes }, execution, earlier)
  if (election === undefined) return { starting: undefined, change }
  const starting = {
    id,
    data: election.members.find((candidate) => candidate.id === id)!.data,
    election,
    steps: execution.work.steps,
    needsStart: needsStart(situation),
    isAutomatic: course.verifies && (situation.pod === undefined || movesPod),
    verifyLater: () => execution.verifyLater(),
  }
  return { starting, change }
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

interface CheckedDraft extends MemberDraft {
  readonly gates: Gates
  /** The notes about interrupted jobs on the ensemble. */
  readonly interruptionNotes: readonly string[]
}

/** Builds the plan, assuming that the `earlier` members start first. The change is refused, idle or ready to apply. */
function buildChange(
  { env, rehearsal, situation, course, gates, interruptionNotes }: CheckedDraft,
  execution: MemberExecution,
  earlier: readonly StartedMember[],
): JobChange {
  const { kind, member } = situation
  const { election, work } = execution
  const checksStartOrder = election !== undefined && needsStart(situation)
  const startOrder = checksStartOrder ? electionOutlook(withStarted(election, earlier), rehearsal, env) : NO_START
  const plan = withNotes(
    memberPlan(kind, member, rehearsal, work.steps, [course, ...gates.outlooks, startOrder]),
    interruptionNotes,
  )
  const findings = [...env.found.findings, ...rehearsal.findings.map(resyncFindingAdjuster(rehearsal))]

  const refused = gates.refused ?? startOrder.refused ?? releaseRefusal(situation)
  if (refused !== null) {
    return changesFiles(rehearsal) ? refusedPreview(plan, refused, findings) : refusedChange(plan, refused, findings)
  }
  if (plan.steps.length === 0) return idleChange(plan, findings)
  const apply = (): Promise<Applied> => execution.apply(plan)
  return { plan, refused: null, findings, typed: rehearsal.typed, awaitsRelease: awaitsRelease(situation), apply }
}

/**
 * The start has its own gate here, so the remedy about a manual start is removed from the `data.resync` finding. The
 * finding is a warning only if the user must accept a loss (`typed`), and is otherwise a note.
 */
function resyncFindingAdjuster({ typed }: RehearsedJob): (finding: Finding) => Finding {
  return (finding) => {
    if (finding.code !== 'data.resync') return finding
    const { remedy: _, ...rest } = finding
    return { ...rest, severity: typed == null ? 'info' : 'warning' }
  }
}
