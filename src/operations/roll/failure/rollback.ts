/*
 * Rolls back the member on which a roll has failed: restores its old file or release, restarts it, and checks that it
 * works as before. A reversal is the action that restores, together with its instructions for an operator.
 */

import type { OpenJournal } from '../../../change/ensemble/journal.ts'
import { regressionOf } from '../../../change/restart/aspects.ts'
import { compareWith } from '../../../change/restart/compare-baseline.ts'
import { blockedBy } from '../../../change/restart/gates.ts'
import { restartAgain } from '../../../change/restart/restart-again.ts'
import { DOWNTIME } from '../../../change/restart/rollout.ts'
import type { RollMember, RollView } from '../../../change/restart/view.ts'
import { reopenPaths } from '../../../change/secrets/protection.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { requirePreflight } from '../checks/preflight.ts'
import { hostOf } from '../members/host-access.ts'
import { surveyMembers } from '../members/member-facts.ts'
import { isFirstPhaseOf } from '../plan.ts'
import { restartKind } from '../restart.ts'
import type { Reversal, Rollback, RollWork } from '../work.ts'
import { type FailedStep, type Failure, hintOf, phaseOf, RESUME_ADVICE, stoppedBy } from './failed-step.ts'

/** Tries the rollback, and reports the original error together with the outcome. */
export async function rollBack(
  failedStep: FailedStep,
  reversal: Reversal,
  work: RollWork,
  journal: OpenJournal,
): Promise<Failure> {
  const { error, attempt, member } = failedStep
  const cause = hintOf(error)
  work.progress.step(`rolling ${member.name} back to ${reversal.subject}`)
  const rollback = { id: member.id, restored: false, serving: false }
  try {
    await restoreMember(failedStep, reversal, rollback, work, journal)
  } catch (failure) {
    work.signal.throwIfAborted()
    if (!(failure instanceof ZkopsError)) throw failure
    const advice = hintOf(failure) === cause ? '' : hintOf(failure)
    const next = unfinishedRollbackAdvice(member, reversal, rollback)
    const hint = `${cause}The rollback failed: ${failure.message}. ${advice}${next} ${RESUME_ADVICE}`
    return { result: { stopped: stoppedBy(error, attempt, hint), rollback } }
  }

  const hint = `${cause}Rolled back: ${member.name} is serving again with ${reversal.subject}. Correct the settings and run the command again.`
  return { result: { stopped: stoppedBy(error, attempt, hint), rollback }, isUndone: true }
}

/** Records in `rollback` how far it has come, so that a failure can be reported with the member's state. */
async function restoreMember(
  { attempt, member, view, file }: FailedStep,
  reversal: Reversal,
  rollback: { restored: boolean; serving: boolean },
  work: RollWork,
  journal: OpenJournal,
): Promise<void> {
  await journal.step('note', attempt.n, `roll back ${member.name}`)
  const commands = await reversal.restore()
  // A file is back at once, whereas a release is confirmed only after the restart.
  rollback.restored = file !== undefined

  if (member.ready) await requireSafeRestart(member, view, work)
  const lastSeen = { ...member, answer: member.answer ?? attempt.member.answer }
  const after = await restartAgain(lastSeen, attempt.view, work, commands)
  const restartedMember = after.members.find(({ id }) => id === member.id)!
  rollback.serving = true

  // The old release is back if the phase's check for the new one reports a problem.
  rollback.restored ||= (await phaseOf(attempt, work).after?.(restartedMember)) !== undefined
  if (!rollback.restored) {
    throw new ZkopsError('stopped.not-as-planned', `${member.name} still runs ${restartedMember.version}`)
  }
  const comparisons = await compareWith(attempt.baseline, restartedMember, after, work)
  const regression = regressionOf(restartedMember, comparisons, work.accept)
  if (regression !== undefined) throw regression

  // The file of an earlier phase already has the new secrets, and a release does not bring back the old file.
  const hasOldFile = file !== undefined && isFirstPhaseOf(member, work.steps[attempt.n - 1]!.phase, work.kind)
  const protection = work.pathChanges?.closing.find(({ id }) => id === member.id)
  if (hasOldFile && protection !== undefined) await reopenPaths(hostOf(member, work), protection)
}

function unfinishedRollbackAdvice(member: RollMember, reversal: Reversal, { restored, serving }: Rollback): string {
  if (!restored) return reversal.manual
  const start = serving || member.ready ? '' : `: start ${member.name}`
  return `The server has ${reversal.subject} again${start}.`
}

/** The rollback of a serving member is a restart like any other. Throws `refused.*`. */
async function requireSafeRestart({ id }: RollMember, view: RollView, work: RollWork): Promise<void> {
  const why = blockedBy(view, id, null, work.accept.includes(DOWNTIME))
  if (why !== undefined) throw new ZkopsError('refused.blocked', why)
  // The restored file is that of a server that worked. After reconfig enable, it has no membership.
  const plainRestart = { ...work, kind: await restartKind(), accept: [...work.accept, 'membership'] }
  await requirePreflight(view, { id, phase: 0 }, await surveyMembers(view, [id], work), plainRestart)
}
