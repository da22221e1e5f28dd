/* Handles a failed step: rolls the member back where that helps, and reports the next steps. */

import type { OpenJournal } from '../../change/ensemble/journal.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff, RECOVER_HINT, unreachedVoters } from '../../ensemble/outage.ts'
import type { Check, Stopped } from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { lostSince, UNREACHED } from './gates.ts'
import { type Attempt, restartAgain } from './step.ts'
import type { RollView } from './view.ts'
import type { Rollback, RollWork } from './work.ts'

const CLASS_HINT = " If they name a class, check the class path: that of Debian's package lacks parts of Netty."

interface Failure {
  readonly stopped: Stopped
  readonly rollback?: Rollback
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
  const file = attempt && work.kind.phases[work.steps[attempt.n - 1]!.phase]!.replaced?.(attempt.member)
  const view = await work.observer.poll()
  // With downtime, a single server or container may be unreachable simply because it failed to start.
  if (isCutOff(view.overview) && view.members.length > 1) {
    const why = isCode(error, 'stopped.command', 'server.timeout') ? `${error.message}; ${CUT_OFF}` : CUT_OFF
    const restartNote = attempt === undefined ? '' : ` The restart of ${attempt.member.name} was begun.`
    const backupNote = file === undefined ? '' : ` Its ${file.path} was replaced; the old one is ${file.backup}.`
    return {
      stopped: { ...stopped(`${CUT_OFF_HINT}${restartNote}${backupNote} ${resume}`), code: 'stopped.unreachable', why },
    }
  }
  if (attempt === undefined || file === undefined) return { stopped: stopped(`${cause}${resume}`) }
  const { n, member } = attempt
  const replaced = `${cause}${file.path} of ${member.name} was replaced.`
  if (!isCode(error, ...NOT_STARTED) || !failedToStart(attempt, view, work)) {
    return { stopped: stopped(`${replaced} ${resume}`) }
  }
  const undo = `To restore the old settings: ${work.plan.undo}`
  if (!work.rollback) {
    // Only roll config can be undone while a member is down.
    const manualHint = `Copy ${file.backup} over it and start the server. ${resume}`
    return { stopped: stopped(`${replaced} ${work.plan.undo.startsWith('zkops roll config ') ? undo : manualHint}`) }
  }
  work.progress.step(`restoring ${file.path} of ${member.name}`)
  let restored = false
  try {
    await journal.step('note', n, `roll back ${member.name}`)
    await file.restore()
    restored = true
    await restartAgain(member, attempt.view, work)
  } catch (failure) {
    work.signal.throwIfAborted()
    if (!(failure instanceof ZkopsError)) throw failure
    const next = restored ? `The old ${file.path} is restored: start` : `Copy ${file.backup} to ${file.path} and start`
    const hint = `${cause}The rollback failed: ${failure.message}. ${hintOf(failure)}${next} ${member.name}. ${resume}`
    return { stopped: stopped(hint), rollback: { id: member.id, restored, serving: false } }
  }
  const hint = `${cause}Rolled back: ${member.name} is serving again with its old ${file.path}. Correct the settings and run the command again.${cause === '' ? CLASS_HINT : ''}`
  return { stopped: stopped(hint), rollback: { id: member.id, restored, serving: true } }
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
