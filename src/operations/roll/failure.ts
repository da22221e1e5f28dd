/* Handles a failed step: rolls the member back where that helps, and reports the next steps. */

import type { OpenJournal } from '../../change/ensemble/journal.ts'
import { compareWith, REGRESSION_CODES, regressionOf } from '../../change/restart/baseline.ts'
import { restartAgain } from '../../change/restart/commands.ts'
import { blockedBy, lostSince, UNREACHED } from '../../change/restart/gates.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import type { RollMember, RollView } from '../../change/restart/view.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff, RECOVER_HINT, unreachedVoters } from '../../ensemble/outage.ts'
import type { Check, Stopped } from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { requirePreflight, surveyMembers } from './preflight.ts'
import { restartKind } from './restart.ts'
import type { Attempt } from './step.ts'
import type { Reversal, Rollback, RollWork } from './work.ts'

const CLASS_HINT = " If they name a class, check the class path: that of Debian's package lacks parts of Netty."

interface Failure {
  readonly result: { readonly stopped: Stopped; readonly rollback?: Rollback }
  /** The member was rolled back, and works as it did before. */
  readonly isUndone?: boolean
}

const NOT_STARTED = ['stopped.not-back', 'stopped.command', 'server.timeout']

/** `attempt` is undefined if the roll stopped between two steps. */
export async function handleFailure(
  error: ZkopsError,
  attempt: Attempt | undefined,
  work: RollWork,
  journal: OpenJournal,
): Promise<Failure> {
  const stopped = (hint: string): Stopped => ({
    code: error.code.replace(/^(refused|server|environment)/, 'stopped'),
    why: error.message,
    hint,
    ...(attempt === undefined ? {} : { step: attempt.n }),
  })
  const cause = hintOf(error)
  const resume = `Once the cause is fixed, resume with: zkops roll resume${work.found.target.flags}`
  const phase = attempt && work.kind.phases[work.steps[attempt.n - 1]!.phase]!
  const file = attempt && phase!.replaced?.(attempt.member)
  const view = await work.observer.poll()
  // With downtime, a single server or container may be unreachable simply because it failed to start.
  if (isCutOff(view.overview) && view.members.length > 1) {
    const why = isCode(error, 'stopped.command', 'server.timeout') ? `${error.message}; ${CUT_OFF}` : CUT_OFF
    const restartNote = attempt === undefined ? '' : ` The restart of ${attempt.member.name} was begun.`
    const backupNote = file === undefined ? '' : ` Its ${file.path} was replaced; the old one is ${file.backup}.`
    const hint = `${CUT_OFF_HINT}${restartNote}${backupNote} ${resume}`
    return { result: { stopped: { ...stopped(hint), code: 'stopped.unreachable', why } } }
  }
  const stop = (hint: string): Failure => ({ result: { stopped: stopped(hint) } })
  const member = view.members.find(({ id }) => id === attempt?.member.id)
  if (attempt === undefined || member === undefined) return stop(`${cause}${resume}`)
  const reversal: Reversal | undefined =
    file === undefined
      ? phase!.revert?.(member, work)
      : {
          subject: `its old ${file.path}`,
          manual: `Copy ${file.backup} to ${file.path} and restart ${member.name}.`,
          restore: async () => void (await file.restore()),
        }
  const replaced = file === undefined ? cause : `${cause}${file.path} of ${member.name} was replaced. `
  const mayHelp = isCode(error, ...NOT_STARTED)
    ? failedToStart(attempt, view, work)
    : isCode(error, ...REGRESSION_CODES) && !work.outage
  if (reversal === undefined || !mayHelp) return stop(`${replaced}${resume}`)
  if (!work.rollback) {
    // Only these rolls can be undone while a member is down.
    const canUndo = /^zkops roll (config|upgrade) /.test(work.plan.undo)
    return stop(
      `${replaced}${canUndo ? `To restore the old settings: ${work.plan.undo}` : `${reversal.manual} ${resume}`}`,
    )
  }
  work.progress.step(`rolling ${member.name} back to ${reversal.subject}`)
  const rollback = { id: member.id, restored: false, serving: false }
  try {
    await journal.step('note', attempt.n, `roll back ${member.name}`)
    const commands = await reversal.restore()
    rollback.restored = file !== undefined
    if (member.ready) await requireSafeRestart(member, view, work)
    const after = await restartAgain(
      { ...member, answer: member.answer ?? attempt.member.answer },
      attempt.view,
      work,
      commands,
    )
    const back = after.members.find(({ id }) => id === member.id)!
    rollback.serving = true
    rollback.restored ||= (await phase!.after?.(back)) !== undefined
    if (!rollback.restored) throw new ZkopsError('stopped.not-as-planned', `${member.name} still runs ${back.version}`)
    const regression = regressionOf(back, await compareWith(attempt.baseline, back, after, work), work.accept)
    if (regression !== undefined) throw regression
  } catch (failure) {
    work.signal.throwIfAborted()
    if (!(failure instanceof ZkopsError)) throw failure
    const start = rollback.serving || member.ready ? '' : `: start ${member.name}`
    const next = rollback.restored ? `The server has ${reversal.subject} again${start}.` : reversal.manual
    const advice = hintOf(failure) === cause ? '' : hintOf(failure)
    const hint = `${cause}The rollback failed: ${failure.message}. ${advice}${next} ${resume}`
    return { result: { stopped: stopped(hint), rollback } }
  }
  const hint = `${cause}Rolled back: ${member.name} is serving again with ${reversal.subject}. Correct the settings and run the command again.${cause === '' ? CLASS_HINT : ''}`
  return { result: { stopped: stopped(hint), rollback }, isUndone: true }
}

/** The rollback of a serving member is a restart like any other. Throws `refused.*`. */
async function requireSafeRestart({ id }: RollMember, view: RollView, work: RollWork): Promise<void> {
  const why = blockedBy(view, id, null, work.accept.includes(DOWNTIME))
  if (why !== undefined) throw new ZkopsError('refused.blocked', why)
  // The restored file is that of a server that worked. After reconfig enable, it has no membership.
  const plain = { ...work, kind: await restartKind(), accept: [...work.accept, 'membership'] }
  await requirePreflight(view, { id, phase: 0 }, await surveyMembers(view, [id], work), plain)
}

/** An error's hint, punctuated so that more sentences can be appended. For a failed command, it is the output. */
function hintOf({ hint }: ZkopsError): string {
  return hint === undefined ? '' : `${hint.replace(/(?<![.?])$/, '.')} `
}

/** Whether the new file may have prevented the member from starting. */
function failedToStart({ member, view: before }: Attempt, view: RollView, { resumed }: RollWork): boolean {
  const now = view.members.find(({ id }) => id === member.id)
  if (now === undefined || now.ready) return false
  // If another member went down, this one may just lack a quorum, or the command may have stopped the wrong member.
  const otherDown = lostSince(before, view, member.id).some(({ answer }) => answer === null)
  if (otherDown) return member.ready && now.answer === null
  return member.ready || resumed !== null
}

export async function checksAfterStop({ observer }: RollWork): Promise<readonly Check[]> {
  const { overview, members } = await observer.poll()
  const check = 'the ensemble has a quorum'
  if (isCutOff(overview)) return [{ check, ok: null, detail: CUT_OFF }]
  const notReady = members.filter(({ ready }) => !ready)
  const states = notReady.map(({ name, state, unreached }) => `${name} is ${unreached ? UNREACHED : state}`)
  const detail = [`${members.length - notReady.length} of ${members.length} members are serving`, ...states].join('; ')
  if (overview.hasQuorum) return [{ check, ok: true, detail }]
  if (unreachedVoters(overview).length > 0) return [{ check, ok: null, detail }]
  const down = notReady.some(({ answer }) => answer === null)
  return [{ check, ok: false, detail: `no, it is lost: ${detail}${down ? `. ${RECOVER_HINT}` : ''}` }]
}
