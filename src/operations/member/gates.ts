/* Checks whether a rehearsed change may stop the member, replace its files and start it again. */

import { editRefusal } from '../../change/member/edit-refusal.ts'
import { inputRefusal } from '../../change/member/put.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook } from '../../change/pods/supervisor.ts'
import { nextCommandFor } from '../../change/restart/member-survey.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import { type Answer, firstRefusal, warningsOf } from '../../ensemble/preflight/answer.ts'
import { judgeNextFlags } from '../../ensemble/preflight/launcher.ts'
import { isUnknownStart, nextStartOf } from '../../hosts/survey/next-start.ts'
import type { Refusal } from '../../support/change.ts'
import { changesFiles } from './course.ts'
import { courseRefusal } from './course-refusals.ts'
import type { MemberDraft } from './execution.ts'
import { idleRefusal, type MemberEnv, memberStopRefusal } from './refusals.ts'
import type { MemberRequest } from './rehearse.ts'
import { joinOutlook, NO_START, type StartOutlook } from './start.ts'

export const podWorkOf = (env: MemberEnv) => ({ ...env, target: env.found.target })

/** The result of the checks that do not depend on which members start first. */
export interface Gates {
  readonly refused: Refusal | null
  /** What the JVM flags, the hold of a pod and the joining of the ensemble add to the plan. */
  readonly outlooks: readonly Pick<StartOutlook, 'loss' | 'notes'>[]
}

/** Checks the safety of the change, the JVM flags, the hold of a pod, and the join. A refusal skips the rest. */
export async function checkGates(draft: MemberDraft): Promise<Gates> {
  const safetyObjection = await safetyRefusal(draft)
  if (safetyObjection !== null) return { refused: safetyObjection, outlooks: [] }

  const flags = await checkFlags(draft)
  if (flags.refused !== null) return flags

  const hold = await checkHold(draft)
  if (hold.refused !== null) return hold

  const join = await checkJoin(draft)
  return { refused: join.refused, outlooks: [...flags.outlooks, ...hold.outlooks, join] }
}

/** A running server that is stopped and started must keep its JVM flags. */
async function checkFlags({ env, copy: { survey }, course }: MemberDraft): Promise<Gates> {
  const { member, accept } = env
  const next = nextStartOf(member.id, survey)
  if (course.start === undefined || isUnknownStart(next)) return { refused: null, outlooks: [] }
  const outcome = judgeNextFlags({ id: member.id, nextCommand: await nextCommandFor(member, survey, env) }, next)
  const answers: Answer[] = [{ ...outcome, question: 'launcher', server: member.id }]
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
async function checkJoin({ request, env, rehearsal, situation, course }: MemberDraft): Promise<StartOutlook> {
  const isSourceForOthers = request.id === request.keeper
  return course.verifies || isSourceForOthers ? joinOutlook(situation.view, rehearsal, env) : NO_START
}

/** Checks the stop, the new files and the start, in this order, and returns the first refusal. */
async function safetyRefusal({
  request,
  env,
  copy,
  rehearsal,
  situation,
  course,
  movesPod,
}: MemberDraft): Promise<Refusal | null> {
  const { kind, view, member } = situation
  const hasChanges = changesFiles(rehearsal)
  const serverRefusal = hasChanges
    ? await memberStopRefusal(view, rehearsal, env)
    : await idleRefusal(kind, rehearsal, env)
  if (serverRefusal !== null) return serverRefusal
  if (rehearsal.refused !== null) return withUserFlags(rehearsal.refused, request)

  if (hasChanges) {
    const filesRefusal = editRefusal(rehearsal.edits) ?? (await inputRefusal(rehearsal.edits, request.signal))
    if (filesRefusal !== null) return filesRefusal
  }

  // The start of a pod is checked with its hold, in `checkHold`.
  const startsOnHost = course.start !== undefined && !movesPod
  const situationRefusal = courseRefusal(situation)
  if (situationRefusal !== null) return situationRefusal
  return startsOnHost ? startRefusal(member, copy.survey, env, 'stop') : null
}

/** The refusal of a loss ends with the command that accepts it, which must keep the user's other choices. */
function withUserFlags(refused: Refusal, { starts, hold, accept }: MemberRequest): Refusal {
  if (refused.code !== 'refused.loss') return refused
  let { why } = refused
  if (!starts) why += ' --no-start'
  if (hold) why += ' --hold'
  for (const risk of accept) why += ` --accept ${risk}`
  return { ...refused, why }
}
