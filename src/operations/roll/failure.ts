/* Handles a roll that has stopped: rolls the failed member back where that helps, and advises the user. */

import type { OpenJournal } from '../../change/ensemble/journal.ts'
import { REGRESSION_CODES, regressionOf } from '../../change/restart/aspects.ts'
import { compareWith } from '../../change/restart/compare-baseline.ts'
import { blockedBy } from '../../change/restart/gates.ts'
import { lostSince } from '../../change/restart/rejoin-gate.ts'
import { restartAgain } from '../../change/restart/restart-again.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { UNREACHED } from '../../change/restart/state-text.ts'
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff, RECOVER_HINT, unreachedVoters } from '../../ensemble/outage.ts'
import type { Check, Stopped } from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { QUORUM_CHECK } from '../../support/plan-phrases.ts'
import { surveyMembers } from './member-facts.ts'
import { requirePreflight } from './preflight.ts'
import { restartKind } from './restart.ts'
import type { Attempt } from './step.ts'
import { hasUndoCommand } from './undo.ts'
import type { ReplacedFile, Reversal, Rollback, RollPhase, RollWork } from './work.ts'

interface Failure {
  readonly result: { readonly stopped: Stopped; readonly rollback?: Rollback }
  /** The member was rolled back, and works as it did before. */
  readonly isUndone?: boolean
}

interface FailedStep {
  readonly error: ZkopsError
  readonly attempt: Attempt
  /** The member and the ensemble after the failure. */
  readonly member: RollMember
  readonly view: RollView
  /** The file that the step has replaced, if any. */
  readonly file: ReplacedFile | undefined
}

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
  if (isCutOff(view.overview) && view.members.length > 1) return cutOffFailure(error, attempt, file, work)

  const stop = (advice: string): Failure => ({ result: { stopped: stoppedBy(error, attempt, hintOf(error) + advice) } })
  const member = view.members.find(({ id }) => id === attempt?.member.id)
  if (attempt === undefined || member === undefined) return stop(resumeAdvice(work))

  const failedStep: FailedStep = { error, attempt, member, view, file }
  const reversal = reversalOf(failedStep, work)
  const replacedNote = file === undefined ? '' : `${file.path} of ${member.name} was replaced. `
  if (reversal === undefined || !rollbackMayHelp(failedStep, work)) return stop(replacedNote + resumeAdvice(work))
  if (!work.rollback) return stop(replacedNote + manualRollbackAdvice(reversal, work))
  return rollBack(failedStep, reversal, work, journal)
}

const phaseOf = ({ n }: Attempt, { kind, steps }: RollWork): RollPhase => kind.phases[steps[n - 1]!.phase]!

const resumeAdvice = ({ found }: RollWork): string =>
  `Once the cause is fixed, resume with: zkops roll resume${found.target.flags}`

/** Once a roll has begun, a failure is reported as a stop: `server.timeout` becomes `stopped.timeout`, for example. */
function stoppedBy(error: ZkopsError, attempt: Attempt | undefined, hint: string): Stopped {
  const stopped = { code: error.code.replace(/^(refused|server|environment)/, 'stopped'), why: error.message, hint }
  return attempt === undefined ? stopped : { ...stopped, step: attempt.n }
}

/** No member can be reached from this machine, so their state is unknown and no rollback is tried. */
function cutOffFailure(
  error: ZkopsError,
  attempt: Attempt | undefined,
  file: ReplacedFile | undefined,
  work: RollWork,
): Failure {
  const why = isCode(error, 'stopped.command', 'server.timeout') ? `${error.message}; ${CUT_OFF}` : CUT_OFF
  const restartNote = attempt === undefined ? '' : ` The restart of ${attempt.member.name} was begun.`
  const backupNote = file === undefined ? '' : ` Its ${file.path} was replaced; the old one is ${file.backup}.`
  const hint = `${CUT_OFF_HINT}${restartNote}${backupNote} ${resumeAdvice(work)}`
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
  return canUndo ? `To restore the old settings: ${work.plan.undo}` : `${reversal.manual} ${resumeAdvice(work)}`
}

/** Restores the member's old file or release, restarts it, and checks that it works as before. */
async function rollBack(
  failedStep: FailedStep,
  reversal: Reversal,
  work: RollWork,
  journal: OpenJournal,
): Promise<Failure> {
  const { error, attempt, member, view, file } = failedStep
  const cause = hintOf(error)
  work.progress.step(`rolling ${member.name} back to ${reversal.subject}`)
  const rollback = { id: member.id, restored: false, serving: false }
  try {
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
  } catch (failure) {
    work.signal.throwIfAborted()
    if (!(failure instanceof ZkopsError)) throw failure
    const advice = hintOf(failure) === cause ? '' : hintOf(failure)
    const next = unfinishedRollbackAdvice(member, reversal, rollback)
    const hint = `${cause}The rollback failed: ${failure.message}. ${advice}${next} ${resumeAdvice(work)}`
    return { result: { stopped: stoppedBy(error, attempt, hint), rollback } }
  }

  const hint = `${cause}Rolled back: ${member.name} is serving again with ${reversal.subject}. Correct the settings and run the command again.`
  return { result: { stopped: stoppedBy(error, attempt, hint), rollback }, isUndone: true }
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

/** An error's hint, punctuated so that more sentences can be appended. For a failed command, it is the output. */
function hintOf({ hint }: ZkopsError): string {
  return hint === undefined ? '' : `${hint.replace(/(?<![.?])$/, '.')} `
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

export async function checksAfterStop({ observer }: RollWork): Promise<readonly Check[]> {
  const { overview, members } = await observer.poll()
  const check = QUORUM_CHECK
  if (isCutOff(overview)) return [{ check, ok: null, detail: CUT_OFF }]
  const notReady = members.filter(({ ready }) => !ready)
  const states = notReady.map(({ name, state, unreached, tlsFailure }) => {
    if (tlsFailure !== undefined) return `the TLS handshake with ${name} fails`
    return `${name} is ${unreached ? UNREACHED : state}`
  })
  const detail = [`${members.length - notReady.length} of ${members.length} members are serving`, ...states].join('; ')
  if (overview.hasQuorum) return [{ check, ok: true, detail }]
  const mayServe = notReady.some(({ tlsFailure }) => tlsFailure !== undefined)
  if (mayServe || unreachedVoters(overview).length > 0) return [{ check, ok: null, detail }]
  const isAnyDown = notReady.some(({ answer }) => answer === null)
  return [{ check, ok: false, detail: `no, it is lost: ${detail}${isAnyDown ? `. ${RECOVER_HINT}` : ''}` }]
}
