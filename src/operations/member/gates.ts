/* Checks whether a rehearsed change may stop the member, replace its files and start it again. */

import { editRefusal } from '../../change/member/edit-refusal.ts'
import { inputRefusal } from '../../change/member/put.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook } from '../../change/pods/supervisor.ts'
import { startProbesFor } from '../../change/restart/member-survey.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import { nearestRelease, releaseFor } from '../../config/release.ts'
import type { Election } from '../../ensemble/election.ts'
import { type Answer, firstRefusal, warningsOf } from '../../ensemble/preflight/answer.ts'
import { judgeNextFlags } from '../../ensemble/preflight/launcher.ts'
import { judgeStart } from '../../ensemble/preflight/proof.ts'
import { composeRemedy } from '../../hosts/compose-remedy.ts'
import { requireReachableAfterStop } from '../../hosts/survey/container.ts'
import { isUnknownStart, nextStartOf } from '../../hosts/survey/next-start.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { asksForConsent } from './consent.ts'
import { changesFiles, leadsToStart, needsStart, type Situation } from './course.ts'
import { courseRefusal } from './course-refusals.ts'
import { type MemberDraft, podWorkOf } from './draft.ts'
import { idleRefusal, memberStopRefusal } from './refusals.ts'
import { joinOutlook, NO_START, needsElection, observeElection, type StartOutlook } from './start.ts'

/** The result of the checks that do not depend on which members start first. */
export interface Gates {
  readonly refused: Refusal | null
  /** What the JVM flags, the hold of a pod and the joining of the ensemble add to the plan. */
  readonly outlooks: readonly Pick<StartOutlook, 'loss' | 'notes' | 'saved'>[]
}

/**
 * Checks the safety of the change, the JVM flags, the hold of a pod, and the join. A refusal skips the rest. Throws if
 * the member's files could not be reached once it is stopped.
 */
export async function checkGates(draft: MemberDraft): Promise<Gates> {
  const safetyObjection = await safetyRefusal(draft)
  if (safetyObjection !== null) return { refused: safetyObjection, outlooks: [] }

  const nextStart = await checkNextStart(draft)
  if (nextStart.refused !== null) return nextStart

  const hold = await checkHold(draft)
  if (hold.refused !== null) return hold

  const join = await checkJoin(draft)
  if (join.refused === null && draft.course.stop !== undefined) {
    const { host, survey } = draft.situation.copy
    await requireReachableAfterStop(host.executor, survey, draft.request.signal)
  }
  return { refused: join.refused, outlooks: [...nextStart.outlooks, ...hold.outlooks, join] }
}

/** A running server that is stopped must start again, with its JVM flags. */
async function checkNextStart({ env, situation, course }: MemberDraft): Promise<Gates> {
  const { survey } = situation.copy
  const { member, accept } = env
  const next = nextStartOf(member.id, survey)
  if (course.start === undefined || isUnknownStart(next)) return { refused: null, outlooks: [] }
  const release = nearestRelease(member.answer?.version ?? '') ?? releaseFor(undefined)
  const evidence = { id: member.id, release, ...(await startProbesFor(member, survey, env)) }
  const answers: Answer[] = [
    { ...judgeNextFlags(evidence, next), question: 'launcher', server: member.id },
    { ...judgeStart(evidence, next), question: 'start', server: member.id },
  ]
  const notes = warningsOf(answers).map(({ message }) => message)
  return { refused: firstRefusal(answers, accept), outlooks: [{ notes }] }
}

/** A pod is stopped by holding it without its server, and started by releasing it. */
async function checkHold({ request, env, situation, course, movesPod }: MemberDraft): Promise<Gates> {
  if (!movesPod) return { refused: null, outlooks: [] }
  const podActions = (['stop', 'start'] as const).filter((verb) => course[verb] !== undefined)
  const outlook = await podOutlook(podActions, [request.id], podWorkOf(env))
  const refused = holdRefusal(`the pod of ${situation.member.name}`, request.hold, outlook.refused)
  return { refused, outlooks: [outlook] }
}

/** The join is checked if this change verifies the started member, or if all others will receive its data. */
async function checkJoin({ request, env, situation, course }: MemberDraft): Promise<StartOutlook> {
  const isSourceForOthers = request.id === request.keeper
  return course.verifies || isSourceForOthers ? joinOutlook(situation.view, situation, env) : NO_START
}

/** Checks the stop, the new files and the start. Consent to downtime is asked for only if all of them pass. */
async function safetyRefusal(draft: MemberDraft): Promise<Refusal | null> {
  const { env, situation } = draft
  const serverRefusal = changesFiles(situation)
    ? await memberStopRefusal(situation.view, situation, env)
    : await idleRefusal(situation.kind, situation, env)
  if (serverRefusal !== null && !asksForConsent(serverRefusal)) return serverRefusal
  return (await changeRefusal(draft)) ?? serverRefusal
}

async function changeRefusal({ request, env, situation, course, movesPod }: MemberDraft): Promise<Refusal | null> {
  const { refused, edits, view, member, copy } = situation
  // A supervisor starts the server as soon as the advice has been followed, so the advice passes the gate of a join.
  if (leadsToStart(situation)) {
    return (
      (await joinOutlook(view, situation, env)).refused ?? (await composeRefusal(situation, request.signal)) ?? refused
    )
  }
  if (refused !== null) return refused
  if (changesFiles(situation)) {
    const filesRefusal = editRefusal(edits) ?? (await inputRefusal(edits, request.signal))
    if (filesRefusal !== null) return filesRefusal
  }

  // The start of a pod is checked with its hold, in `checkHold`.
  const startsOnHost = course.start !== undefined && !movesPod
  const situationRefusal = courseRefusal(situation)
  if (situationRefusal !== null) return situationRefusal
  return startsOnHost ? startRefusal(member, copy.survey, env, 'stop') : null
}

/** No repair of the files helps a container whose settings come from a Compose file. */
async function composeRefusal(
  { findings, member, copy }: Situation,
  signal: AbortSignal,
): Promise<Refusal | undefined> {
  if (!findings.some(({ code }) => code === 'data.config')) return undefined
  const remedy = await composeRemedy(copy.host.executor, copy.survey, signal)
  if (remedy === undefined) return undefined
  return refusal('other-command', `the settings of ${member.name} keep it from starting. ${remedy}`)
}

/** The election that the member will join. Undefined if there is a leader, or if the member stays stopped. */
export async function upcomingElection(
  { env, situation, course }: MemberDraft,
  { refused }: Gates,
): Promise<Election | undefined> {
  const willRun = refused === null ? course.verifies || needsStart(situation) : leadsToStart(situation)
  if (!willRun || !needsElection(situation.view)) return undefined
  return observeElection(situation.view, situation, env)
}
