/* Turns an offline command with --member into a change that stops, changes, starts and verifies that member. */
import { basename } from 'node:path'
import { listBundles } from '../../change/files/undo-bundle.ts'
import { undoSwap } from '../../change/files/undo-files.ts'
import { interruptedJobNotes } from '../../change/install/interrupted.ts'
import { applyToMember, type MemberWork } from '../../change/member/apply.ts'
import { editRefusal } from '../../change/member/edits.ts'
import { forgetfulStartRefusal, othersServe } from '../../change/member/gates.ts'
import { leaseRefusal } from '../../change/member/lease.ts'
import { inputRefusal } from '../../change/member/put.ts'
import { startMember } from '../../change/member/service.ts'
import type { MemberStep } from '../../change/member/steps.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook, podService } from '../../change/pods/supervisor.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import { actionMember, type RollView } from '../../change/restart/view.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { type Election, type ElectionMember, leaderCheck, OLDER_DATA, withStarted } from '../../ensemble/start-order.ts'
import { serviceOf } from '../../ensemble/supervisor/model.ts'
import { requireReachableAfterStop } from '../../ensemble/survey/container.ts'
import { podHold } from '../../net/platform/pod-set.ts'
import {
  type Applied,
  type Check,
  emptyPlan,
  idleChange,
  type Refusal,
  refusal,
  refusedChange,
  refusedPreview,
  throwIfRefused,
  withNotes,
} from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import {
  awaitsRelease,
  changesFiles,
  courseOf,
  courseRefusal,
  needsStart,
  releaseRefusal,
  replanRefusal,
  SERVES,
  stoppedChecks,
} from './course.ts'
import { knownVersions, observeForChange, withPeerUser } from './observe.ts'
import { memberPlan, memberSteps } from './plan.ts'
import { identityRefusal, idleRefusal, memberStopRefusal } from './refusals.ts'
import {
  type JobChange,
  type MemberJob,
  type MemberRequest,
  openCopy,
  type RehearsedJob,
  rehearse,
} from './rehearse.ts'
import { electionOutlook, joinOutlook, NO_START, needsElection, observeElection } from './start.ts'
import { verifyMember } from './verify.ts'

/** After a confirmation that took longer, the other members are checked again for the discarded writes. */
const PROOF_LIFETIME_MS = 60_000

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

/** Throws like `planOnMember`. */
export async function prepareMember(job: MemberJob, request: MemberRequest): Promise<PreparedMember> {
  const { id, hold, accept, signal, progress } = request
  const { copy, env } = await observeForChange(request)
  const { found, member, observer } = env
  const { executor, dataDir, dataLogDir } = copy.host
  const view = observer.first
  const unusable = leaseRefusal(copy.files, dataDir) ?? (await identityRefusal(copy, env))
  if (unusable !== null) {
    const change = refusedChange(emptyPlan(job.kind, { directory: dataDir, member: id }), unusable)
    return { starting: undefined, change: () => change }
  }

  const versions = await knownVersions(copy, env)
  const now = { target: found.target, responds: member.answer !== null, othersServe: othersServe(view, id), versions }
  const rehearsal = await rehearse(job, await withPeerUser(copy, env), request, now)
  const rehearsedMs = Date.now()
  const pod = await podHold({ ...executor, dataDir, dataLogDir }, signal)
  const supervisor = env.actions.supervisor(actionMember(member))
  const changes = changesFiles(rehearsal)
  const podWork = { ...env, target: found.target }
  // Without --hold, the plan of a change that needs it has the same steps, and is refused.
  const movesPod = pod !== undefined && (hold === true || (changes && !pod.isHeld))
  const hostService = pod === undefined ? serviceOf(supervisor) : undefined
  const service = movesPod ? podService(id, podWork) : hostService
  const { kind } = job
  const situation = {
    ...rehearsal,
    kind,
    view,
    member,
    pod,
    supervisor,
    service,
    starts: request.starts,
    flags: env.flags,
  }
  const course = courseOf(situation)
  const findings = [...found.findings, ...rehearsal.findings.map(withoutManualStart(rehearsal))]
  const unsafe =
    (await (changes ? memberStopRefusal(view, rehearsal, env) : idleRefusal(kind, rehearsal, env))) ??
    withRouteFlags(rehearsal.refused, request) ??
    (changes ? (editRefusal(rehearsal.edits) ?? (await inputRefusal(rehearsal.edits, signal))) : null) ??
    courseRefusal(situation) ??
    (course.start === undefined || movesPod ? null : startRefusal(member, copy.survey, env, 'stop'))
  const verbs = (['stop', 'start'] as const).filter((verb) => movesPod && unsafe === null && course[verb])
  const pods = await podOutlook(verbs, [id], podWork)
  const blocked = unsafe ?? (movesPod ? holdRefusal(`the pod of ${member.name}`, hold, pods.refused) : null)
  const joins = blocked === null && (course.verifies || id === request.keeper)
  const join = joins ? await joinOutlook(view, rehearsal, env) : NO_START
  const isPossible = blocked === null && join.refused === null
  const votes = isPossible && (course.verifies || needsStart(situation)) && needsElection(view)
  let election = votes ? await observeElection(view, rehearsal, env) : undefined
  if (isPossible && course.stop !== undefined) await requireReachableAfterStop(executor, copy.survey, signal)

  const interrupted = member.ready ? [] : await interruptedJobNotes(found.target)
  let saved: string | undefined
  let started: { readonly rehearsed: RehearsedJob; readonly baseline: Baseline } | undefined
  const work: Omit<MemberWork<RehearsedJob>, 'plan'> = {
    ...env,
    service,
    rehearsal,
    steps: memberSteps(member, rehearsal, course),
    bootMs: env.waitMs,
    outage: false,
    stopRefusal: (current) => memberStopRefusal(current, rehearsal, env),
    async startRefusal(current, rehearsed) {
      const forgetful = rehearsed.needsQuorum ? forgetfulStartRefusal(current, member) : null
      if (forgetful !== null) return forgetful
      if (needsElection(current)) {
        election = await observeElection(current, rehearsed, env)
        return electionOutlook(election, rehearsed, env).refused
      }
      if (election === undefined) return null
      election = undefined
      const { refused, loss } = await joinOutlook(current, rehearsed, env)
      const why = `a quorum has formed after the plan was made, so the start may lose ${loss}`
      return refused ?? (loss === undefined ? null : refusal('changed', why))
    },
    async replan(fingerprint) {
      const isCurrent = !job.beforePut && !now.responds && fingerprint === copy.files.fingerprint
      const discards = rehearsal.reliesOnOthers || rehearsal.typed != null
      if (isCurrent && !(discards && Date.now() - rehearsedMs > PROOF_LIFETIME_MS)) return rehearsal
      progress.step(`checking the files of ${member.name} again`)
      // The old files return to the first copy, so that the unchanged ones are not fetched during the stop.
      const { swap } = rehearsal.edits
      const bundle = (await listBundles(copy.location.directory)).find((one) => one.id === swap?.bundle.id)
      if (swap?.kind === 'create') await undoSwap(bundle!)
      const stopped = await openCopy(request, copy.location.remote)
      saved = await job.beforePut?.(stopped)
      const again = await rehearse(job, stopped, request, { ...now, responds: false })
      throwIfRefused(replanRefusal(rehearsal, again) ?? editRefusal(again.edits))
      return again
    },
    async verify(rehearsed, running) {
      started = running && { rehearsed, baseline: running.baseline }
      if (saved !== undefined) return [{ check: 'the tree is saved', ok: true, detail: saved }]
      if (running === undefined) return stoppedChecks({ ...situation, ...rehearsed })
      return [
        ...rehearsed.after!.checks,
        ...(await verifyMember(id, rehearsed, running, env)),
        ...elected(running.view),
      ]
    },
  }

  function elected({ leaders: [leader] }: RollView): readonly Check[] {
    if (election === undefined || leader === undefined || accept.includes(OLDER_DATA)) return []
    return [leaderCheck(election, leader)]
  }

  async function verifyLater(): Promise<readonly Check[]> {
    const { rehearsed, baseline } = started!
    try {
      const current = await startMember(member, await observer.poll(), [], work)
      return await verifyMember(id, rehearsed, { view: current, baseline }, env)
    } catch (error) {
      nullOnFailure(error)
      return [{ check: SERVES, ok: false, detail: (error as Error).message }]
    }
  }

  function change(earlier: readonly StartedMember[]): JobChange {
    const isJudged = election !== undefined && needsStart(situation)
    const order = isJudged ? electionOutlook(withStarted(election!, earlier), rehearsal, env) : NO_START
    const plan = withNotes(memberPlan(kind, member, rehearsal, work.steps, [course, pods, join, order]), interrupted)
    const refused = blocked ?? join.refused ?? order.refused ?? releaseRefusal(situation)
    if (refused !== null) return (changes ? refusedPreview : refusedChange)(plan, refused, findings)
    if (plan.steps.length === 0) return idleChange(plan, findings)
    const apply = async (): Promise<Applied> => {
      const applied = await applyToMember({ ...work, plan })
      const isUndoable = applied.journal !== null && started === undefined
      return {
        ...applied,
        undo: isUndoable ? `zkops data undo ${basename(applied.journal!)}${env.flags}${hold ? ' --hold' : ''}` : null,
      }
    }
    return { plan, refused: null, findings, typed: rehearsal.typed, awaitsRelease: awaitsRelease(situation), apply }
  }

  const starting = election && {
    id,
    data: election.members.find((candidate) => candidate.id === id)!.data,
    election,
    steps: work.steps,
    needsStart: needsStart(situation),
    isAutomatic: course.verifies && (pod === undefined || movesPod),
    verifyLater,
  }
  return { starting, change }
}

/** The refusal of a loss ends with the command that accepts it, which must keep the user's other choices. */
function withRouteFlags(refused: Refusal | null, { starts, hold, accept }: MemberRequest): Refusal | null {
  const flags = [
    ...(starts ? [] : [' --no-start']),
    ...(hold ? [' --hold'] : []),
    ...accept.map((risk) => ` --accept ${risk}`),
  ]
  return refused?.code === 'refused.loss' ? { ...refused, why: refused.why + flags.join('') } : refused
}

/** A resync that is proven to lose nothing needs no warning here, because the start has its own gate. */
function withoutManualStart({ typed }: RehearsedJob): (finding: Finding) => Finding {
  return (finding) => {
    const { remedy: _, ...rest } = finding
    return finding.code === 'data.resync' ? { ...rest, severity: typed == null ? 'info' : 'warning' } : finding
  }
}
