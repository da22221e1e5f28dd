/*
 * Turns an offline command with --member into a change that stops, changes, starts and verifies that member. The
 * command (the job) is first rehearsed on a local copy of the member's files. The gates then decide whether the result
 * may be installed. Without a leader, the safety of a start also depends on which members start earlier, so the plan
 * is built last.
 */

import { leaseRefusal } from '../../change/member/lease.ts'
import type { MemberStep } from '../../change/member/steps.ts'
import { type Election, type ElectionMember, withStarted } from '../../ensemble/election.ts'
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
import { awaitsRelease, changesFiles, needsStart } from './course.ts'
import { mountRefusal, releaseRefusal } from './course-refusals.ts'
import { checkDraft, type DraftChecks, draftChange } from './draft.ts'
import { type MemberDraft, MemberExecution } from './execution.ts'
import { observeForChange } from './observe.ts'
import { memberPlan } from './plan.ts'
import { identityRefusal } from './refusals.ts'
import type { JobChange, MemberJob, MemberRequest, RehearsedJob } from './rehearse.ts'
import { electionOutlook, NO_START } from './start.ts'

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

/** Does all observation and checking that does not depend on the order of starts. Throws like `planOnMember`. */
export async function prepareMember(job: MemberJob, request: MemberRequest): Promise<PreparedMember> {
  const { copy, env } = await observeForChange(request)
  const { dataDir } = copy.host
  const memberRefusal =
    leaseRefusal(copy.files, dataDir) ??
    mountRefusal(env.member.name, copy.survey) ??
    (await identityRefusal(copy, env))
  if (memberRefusal !== null) {
    const refusedJob = refusedChange(emptyPlan(job.kind, { directory: dataDir, member: request.id }), memberRefusal)
    return { starting: undefined, change: () => refusedJob }
  }

  const draft = await draftChange(job, request, copy, env)
  const checks = await checkDraft(draft)
  const { election } = checks
  const execution = new MemberExecution(draft, election)
  return {
    starting: election === undefined ? undefined : startingMember(draft, election, execution),
    change: (earlier) => buildChange(draft, checks, execution, earlier),
  }
}

function startingMember(
  { request: { id }, situation, course, movesPod }: MemberDraft,
  election: Election,
  execution: MemberExecution,
): StartingMember {
  const controlsServer = situation.pod === undefined || movesPod
  return {
    id,
    data: election.members.find((member) => member.id === id)!.data,
    election,
    steps: execution.work.steps,
    needsStart: needsStart(situation),
    isAutomatic: course.verifies && controlsServer,
    verifyLater: () => execution.verifyLater(),
  }
}

/** Builds the plan, assuming that the `earlier` members start first. The change is refused, idle or ready to apply. */
function buildChange(
  { env, rehearsal, situation, course }: MemberDraft,
  { gates, interruptionNotes }: DraftChecks,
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
  const findings = [
    ...env.found.findings,
    ...rehearsal.findings.map((finding) => adjustResyncFinding(finding, rehearsal)),
  ]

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
function adjustResyncFinding(finding: Finding, { typed }: RehearsedJob): Finding {
  if (finding.code !== 'data.resync') return finding
  const { remedy: _, ...rest } = finding
  return { ...rest, severity: typed == null ? 'info' : 'warning' }
}
