/* Handles a roll that has stopped: decides whether to roll the failed member back, and advises the user. */

import type { OpenJournal } from '../../../change/ensemble/journal.ts'
import { REGRESSION_CODES } from '../../../change/restart/aspects.ts'
import { lostSince } from '../../../change/restart/rejoin-gate.ts'
import type { RollView } from '../../../change/restart/view.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff } from '../../../ensemble/outage.ts'
import { isCode, type ZkopsError } from '../../../support/errors.ts'
import type { Attempt } from '../step.ts'
import { hasUndoCommand } from '../undo.ts'
import type { ReplacedFile, Reversal, RollWork } from '../work.ts'
import { type FailedStep, type Failure, hintOf, phaseOf, RESUME_ADVICE, stoppedBy } from './failed-step.ts'
import { rollBack } from './rollback.ts'

const FAILED_START_CODES = ['stopped.not-back', 'stopped.command', 'server.timeout']

/** Rolls the member back where that helps. `attempt` is undefined if the roll stopped between two steps. */
export async function handleFailure(
  error: ZkopsError,
  attempt: Attempt | undefined,
  work: RollWork,
  journal: OpenJournal,
): Promise<Failure> {
  const file = attempt === undefined ? undefined : phaseOf(attempt, work).replaced?.(attempt.member)
  const view = await work.observer.poll()
  // With downtime, a single server or container may be unreachable simply because it failed to start.
  if (isCutOff(view.overview) && view.members.length > 1) return cutOffFailure(error, attempt, file)

  const stop = (advice: string): Failure => ({ result: { stopped: stoppedBy(error, attempt, hintOf(error) + advice) } })
  const member = view.members.find(({ id }) => id === attempt?.member.id)
  if (attempt === undefined || member === undefined) return stop(RESUME_ADVICE)

  const failedStep: FailedStep = { error, attempt, member, view, file }
  const reversal = reversalOf(failedStep, work)
  const replacedNote = file === undefined ? '' : `The roll has replaced ${file.path} of ${member.name}. `
  if (reversal === undefined || !rollbackMayHelp(failedStep, work)) return stop(replacedNote + RESUME_ADVICE)
  if (!work.rollback) return stop(replacedNote + manualRollbackAdvice(reversal, work))
  return rollBack(failedStep, reversal, work, journal)
}

/** No member can be reached from this machine, so their state is unknown and no rollback is tried. */
function cutOffFailure(error: ZkopsError, attempt: Attempt | undefined, file: ReplacedFile | undefined): Failure {
  const why = isCode(error, 'stopped.command', 'server.timeout') ? `${error.message}; ${CUT_OFF}` : CUT_OFF
  const restartNote = attempt === undefined ? '' : ` The restart of ${attempt.member.name} was begun.`
  const backupNote = file === undefined ? '' : ` Its ${file.path} was replaced; the old one is ${file.backup}.`
  const hint = `${CUT_OFF_HINT}${restartNote}${backupNote} ${RESUME_ADVICE}`
  return { result: { stopped: { ...stoppedBy(error, attempt, hint), code: 'stopped.unreachable', why } } }
}

/** How to undo the step: by restoring the replaced file, or else as the phase defines, such as with the old release. */
function reversalOf({ attempt, member, file }: FailedStep, work: RollWork): Reversal | undefined {
  if (file === undefined) return phaseOf(attempt, work).revert?.(member, work)
  return {
    subject: `its old ${file.path}`,
    manual: file.manual ?? `Copy ${file.backup} to ${file.path} and restart ${member.name}.`,
    async restore() {
      await file.restore()
      return undefined
    },
  }
}

function rollbackMayHelp({ error, attempt, view }: FailedStep, work: RollWork): boolean {
  if (isCode(error, ...FAILED_START_CODES)) return failedToStart(attempt, view, work)
  return isCode(error, ...REGRESSION_CODES) && !work.outage
}

function manualRollbackAdvice(reversal: Reversal, work: RollWork): string {
  // The undo of a TLS roll cannot run while a member is down.
  const canUndo = work.kind.kind !== 'roll tls' && hasUndoCommand(work)
  return canUndo ? `To restore the old settings: ${work.plan.undo}` : `${reversal.manual} ${RESUME_ADVICE}`
}

/** Whether the new file may have prevented the member from starting. */
function failedToStart({ member, view: before }: Attempt, view: RollView, { resumed }: RollWork): boolean {
  const currentMember = view.members.find(({ id }) => id === member.id)
  if (currentMember === undefined || currentMember.ready) return false

  const wasServing = member.ready
  // If another member went down, this one may just lack a quorum, or the command may have stopped the wrong member.
  const otherDown = lostSince(before, view, member.id).some(({ answer }) => answer === null)
  if (otherDown) return wasServing && currentMember.answer === null
  // A member that was already down has another fault, unless the interrupted run of this roll left it down.
  return wasServing || resumed !== null
}
