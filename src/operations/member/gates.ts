/* Checks whether a rehearsed change may stop the member, replace its files and start it again. */

import { editRefusal } from '../../change/member/edit-refusal.ts'
import { inputRefusal } from '../../change/member/put.ts'
import { holdRefusal } from '../../change/pods/checks.ts'
import { podOutlook } from '../../change/pods/supervisor.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import type { Refusal } from '../../support/change.ts'
import { changesFiles, courseRefusal } from './course.ts'
import type { MemberDraft } from './execution.ts'
import { idleRefusal, type MemberEnv, memberStopRefusal } from './refusals.ts'
import type { MemberRequest } from './rehearse.ts'
import { joinOutlook, NO_START, type StartOutlook } from './start.ts'

export const podWorkOf = (env: MemberEnv) => ({ ...env, target: env.found.target })

/** The result of the checks that do not depend on which members start first. */
export interface Gates {
  readonly refused: Refusal | null
  /** What the hold of a pod and the joining of the ensemble add to the plan. */
  readonly outlooks: readonly Pick<StartOutlook, 'loss' | 'notes'>[]
}

/** Checks the safety of the change, the hold of a pod, and the joining of the ensemble. A refusal skips the rest. */
export async function checkGates(draft: MemberDraft): Promise<Gates> {
  const { request, env, rehearsal, situation, course, movesPod } = draft
  const { id, hold } = request
  const { view, member } = situation
  const safetyObjection = await safetyRefusal(draft)

  const checksPod = movesPod && safetyObjection === null
  // The list is empty if the pod is not to be checked.
  const podActions = (['stop', 'start'] as const).filter((verb) => checksPod && course[verb] !== undefined)
  const holdOutlook = await podOutlook(podActions, [id], podWorkOf(env))
  const objection = checksPod ? holdRefusal(`the pod of ${member.name}`, hold, holdOutlook.refused) : safetyObjection

  // The join is checked if this change verifies the started member, or if all others will receive its data (`keeper`).
  const checksJoin = objection === null && (course.verifies || id === request.keeper)
  const join = checksJoin ? await joinOutlook(view, rehearsal, env) : NO_START
  return { refused: objection ?? join.refused, outlooks: [holdOutlook, join] }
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

  // The start of a pod is checked with its hold, in `checkGates`.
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
