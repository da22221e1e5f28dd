/*
 * Restarts one member and waits for it:
 *
 * 1. The identity of its process is recorded, also in the journal.
 * 2. The restart commands run. Between a stop and a start, the old process must have exited. A restart command that
 *    hangs or loses its connection, as in a reboot, has failed only if the member keeps running.
 * 3. The member is back when it has a new process, the leader counts it as serving, and no other member was affected
 *    (rejoin.ts). The wait ends early if the process exits (failed-start.ts).
 */

import type { OpenJournal } from '../../change/ensemble/journal.ts'
import { compareWith, REGRESSION_CODES, regressionOf } from '../../change/restart/baseline.ts'
import { restartAgain, runAction, waitForExit, watchPort } from '../../change/restart/commands.ts'
import { watchStart } from '../../change/restart/failed-start.ts'
import { blockedBy, lostSince, UNREACHED } from '../../change/restart/gates.ts'
import { waitForRejoin } from '../../change/restart/rejoin.ts'
import { DOWNTIME } from '../../change/restart/rollout.ts'
import { hasRestarted, type Trace, traceOf } from '../../change/restart/trace.ts'
import { actionMember, type RollMember, type RollView } from '../../change/restart/view.ts'
import { CUT_OFF, CUT_OFF_HINT, isCutOff, RECOVER_HINT, unreachedVoters } from '../../ensemble/outage.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import type { Check, Stopped } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import { QUORUM_CHECK } from '../../support/plan-phrases.ts'
import { requirePreflight, surveyMembers } from './preflight.ts'
import { restartKind } from './restart.ts'
import { hasUndoCommand } from './undo.ts'
import type { Reversal, Rollback, RolledMember, RollWork } from './work.ts'

export interface Attempt {
  readonly n: number
  readonly member: RollMember
  /** The ensemble before the step began. */
  readonly view: RollView
  /** The member's process on its host, if the survey found it. */
  readonly pid: number | undefined
  readonly baseline: Baseline
  /** Whether this is the last step of the roll. */
  readonly last: boolean
}

export interface Step {
  readonly rolled: RolledMember
  readonly view: RollView
}

/** `trace` identifies the process before the restart. Throws `stopped.*`, `server.*`, `environment.*`, `interrupted`. */
export async function restartMember(
  { n, member, view: before, pid, last }: Attempt,
  trace: Trace,
  work: RollWork,
  journal: OpenJournal,
): Promise<Step> {
  const { kind, steps: all, actions, signal } = work
  const phase = kind.phases[all[n - 1]!.phase]!
  const steps = phase.actions?.(member) ?? actions.restart(actionMember(member))
  await phase.before?.(member)
  const started = clock.now()
  const port = watchPort(member, trace, work)
  const start = watchStart(member, pid, work)
  let wasDown = false
  let cutShort: ZkopsError | undefined
  try {
    for (const action of steps) {
      cutShort = await runAction(action, member.answer === null, signal)
      if (action.verb === 'stop') {
        await waitForExit(member, work)
        wasDown = trace.process === null || wasDown
      }
    }
    const ran = clock.now()
    const view = await waitForRejoin(member, before, work, start, { cutShort, actions: steps }, last, async (now) => {
      const isRestarted =
        hasRestarted(trace, await traceOf(now), now, wasDown || port.seenAway) ?? (await start.isNew())
      // Without a pid or counters, this journal note is the only evidence of the restart when the roll is resumed.
      if (isRestarted === true && trace.process === null) {
        await journal.step('note', n, `${member.name} was restarted`, { restarted: true })
      }
      if (isRestarted === true) return undefined
      return isRestarted === false ? 'the same process is still running' : 'there is no evidence of a restart'
    })
    const timing = { commandsMs: Math.round(ran - started), readyMs: Math.round(clock.now() - ran), settleMs: 0 }
    return { rolled: { id: member.id, role: member.role, state: member.state, ...timing }, view }
  } finally {
    port.over = true
  }
}

const CLASS_HINT = " If they name a class, check the class path: that of Debian's package lacks parts of Netty."

interface Failure {
  readonly result: { readonly stopped: Stopped; readonly rollback?: Rollback }
  /** The member was rolled back, and works as it did before. */
  readonly isUndone?: boolean
}

const NOT_STARTED = ['stopped.not-back', 'stopped.command', 'server.timeout']

/** Rolls the member back where that helps. `attempt` is undefined if the roll stopped between two steps. */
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
          manual: file.manual ?? `Copy ${file.backup} to ${file.path} and restart ${member.name}.`,
          restore: async () => void (await file.restore()),
        }
  const replaced = file === undefined ? cause : `${cause}${file.path} of ${member.name} was replaced. `
  const mayHelp = isCode(error, ...NOT_STARTED)
    ? failedToStart(attempt, view, work)
    : isCode(error, ...REGRESSION_CODES) && !work.outage
  if (reversal === undefined || !mayHelp) return stop(`${replaced}${resume}`)
  if (!work.rollback) {
    // The undo of a TLS roll cannot run while a member is down.
    const canUndo = work.kind.kind !== 'roll tls' && hasUndoCommand(work)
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
  const check = QUORUM_CHECK
  if (isCutOff(overview)) return [{ check, ok: null, detail: CUT_OFF }]
  const notReady = members.filter(({ ready }) => !ready)
  const states = notReady.map(({ name, state, unreached, tlsFailure }) =>
    tlsFailure === undefined ? `${name} is ${unreached ? UNREACHED : state}` : `the TLS handshake with ${name} fails`,
  )
  const detail = [`${members.length - notReady.length} of ${members.length} members are serving`, ...states].join('; ')
  if (overview.hasQuorum) return [{ check, ok: true, detail }]
  const mayServe = notReady.some(({ tlsFailure }) => tlsFailure !== undefined)
  if (mayServe || unreachedVoters(overview).length > 0) return [{ check, ok: null, detail }]
  const down = notReady.some(({ answer }) => answer === null)
  return [{ check, ok: false, detail: `no, it is lost: ${detail}${down ? `. ${RECOVER_HINT}` : ''}` }]
}
