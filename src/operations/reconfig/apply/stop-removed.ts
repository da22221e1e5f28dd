/*
 * Stops and disables the servers that a membership change has removed, which would otherwise keep serving clients
 * unnoticed. A server is stopped only after the remaining members were verified to work without it. The results carry
 * the label POST7.
 */

import type { ChangeStep, Run } from '../../../change/ensemble/runner.ts'
import type { MemberAction } from '../../../ensemble/member-actions.ts'
import { isUnreached } from '../../../ensemble/outage.ts'
import type { Supervisor } from '../../../hosts/supervisor/model.ts'
import { hasStopped } from '../../../hosts/supervisor/stopped.ts'
import { observeMember } from '../../../net/observe/member.ts'
import { idOf, type ObservedMember } from '../../../net/observe/model.ts'
import type { Applied, Check, Stopped } from '../../../support/change.ts'
import { clock, pollUntil } from '../../../support/clock.ts'
import { isCode, nullUnlessFatal, ZkopsError } from '../../../support/errors.ts'
import type { EnsembleObservation } from '../observe/observe.ts'
import { safeToStop } from '../verify/verify.ts'
import type { Stop } from './stop-plan.ts'

const STOP_TIMEOUT_MS = 30_000

interface StopContext {
  readonly seen: EnsembleObservation
  readonly run: Run
  /** The steps that are known to be complete. */
  readonly done: ReadonlySet<number>
  readonly signal: AbortSignal
}

/** Reports a failed command as `stopped.command`. Interruptions and bugs pass through. */
async function runAction(action: MemberAction, signal: AbortSignal): Promise<undefined> {
  await action.run(signal).catch((error) => {
    if (!(error instanceof ZkopsError) || error.code === 'interrupted') throw error
    throw new ZkopsError('stopped.command', error.message, { hint: error.hint, cause: error })
  })
}

/** Stops the servers one at a time, and aborts on the first failure. `open` counts the steps that remain. */
export async function stopRemoved(
  stops: readonly (Stop & { readonly n: number })[],
  verified: readonly Check[],
  context: StopContext,
): Promise<Pick<Applied, 'verified' | 'stopped'> & { readonly open: number }> {
  const checks: Check[] = []
  const { run, done, signal } = context
  const steps = stops.map(({ member, action, supervisor, n }): ChangeStep => {
    const id = idOf(member)!
    const command = () => runAction(action, signal)
    const after = async (): Promise<void> => {
      checks.push(action.verb === 'stop' ? await verifyStopped(member, supervisor, context) : disabledCheck(id))
    }
    return {
      // The membership is final, and the lock's session may be connected to the server that is being stopped.
      unlocked: true,
      async gate() {
        requireSafeToStop(id, verified)
        // `n` is the number of the step in the plan. Null skips a step that an earlier run has completed.
        return done.has(n) ? null : { n, detail: action.text, run: command, after }
      },
    }
  })

  const halt = await run.steps(steps)
  if (halt === null) return { open: 0, verified: checks }
  if (!isCode(halt.error, 'stopped.command', 'stopped.not-proved')) throw halt.error
  const stopped = failureReport(halt.error)
  return { open: stops.length - halt.index, verified: checks, stopped }
}

function requireSafeToStop(id: number, verified: readonly Check[]): void {
  const safetyCheck = verified.find(({ check }) => check === safeToStop(id))
  if (safetyCheck?.ok === true) return
  const why = `server ${id} was left running, because stopping it may be unsafe (${safetyCheck?.detail ?? 'not verified'})`
  throw new ZkopsError('stopped.not-proved', why)
}

function failureReport({ code, message, hint }: ZkopsError): Stopped {
  const why = code === 'stopped.command' ? `the membership was changed, but ${message}` : message
  const retry = `To retry, run "zkops reconfig resume". To leave the server as it is, run "zkops reconfig abort".`
  return { code, why, hint: hint === undefined ? retry : `${hint}\n${retry}` }
}

const disabledCheck = (id: number): Check => ({
  check: `POST7 server ${id} is disabled`,
  ok: null,
  detail: 'the command succeeded; effect not verified',
})

/** Waits until the server has stopped. */
async function verifyStopped(
  { address }: ObservedMember,
  supervisor: Supervisor,
  context: StopContext,
): Promise<Check> {
  const { seen, signal } = context
  const check = `POST7 server ${address.id} is stopped`
  const poll = async () => {
    const member = await observeMember(address, { ...seen.sessions.access, signal })
    return hasStopped({
      responds: async () => member.answer !== null,
      sighting: async () => (await supervisor.sighting(signal).catch(nullUnlessFatal)) ?? undefined,
      // A replacement or a proxy may have the port, so an open port would not show that this server runs.
      isPortOpen: async () => (isUnreached(member) ? null : false),
    })
  }
  const answer = await pollUntil(clock.now() + STOP_TIMEOUT_MS, signal, poll, (stopped) => stopped !== 'no')
  if (answer === 'yes') return { check, ok: true, detail: 'the server no longer answers' }
  if (answer === 'no') return { check, ok: false, detail: 'the command succeeded, but the server still runs' }
  return { check, ok: null, detail: 'the command succeeded; the host is not reachable from here' }
}
