/*
 * Brings back a member that may be running or down, such as after a change to its files. A member that served before
 * must show that it runs as a new process; a trace holds the observations that identify a process.
 */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import { type RestartWork, runAction } from './commands.ts'
import { NO_EVIDENCE, type ProcessCheck, runRestart } from './run-restart.ts'
import { traceOf } from './trace.ts'
import { actionMember, type RollMember, type RollView } from './view.ts'

const MAY_BE_DOWN = true

/** Runs `commands`, or else the restart, and waits until the member serves. Throws `stopped.*` and `server.*`. */
export async function restartAgain(
  member: RollMember,
  before: RollView,
  work: RestartWork,
  commands?: readonly MemberAction[],
): Promise<RollView> {
  const trace = await traceOf(member)
  const steps = commands ?? work.actions.restart(actionMember(member))

  const run = (action: MemberAction): Promise<ZkopsError | undefined> => {
    const isUsualRestart = commands === undefined && action.verb === 'restart'
    return isUsualRestart ? restartOrStart(action, member, work) : runAction(action, MAY_BE_DOWN, work.signal)
  }
  const missingEvidence = async (isNewProcess: ProcessCheck): Promise<string | undefined> =>
    !member.ready || (await isNewProcess()) ? undefined : NO_EVIDENCE

  const { view } = await runRestart({ member, before, trace, commands: steps, run, missingEvidence }, work)
  return view
}

/** Like `runAction`, but tries the supervisor's start command if the restart command fails. */
async function restartOrStart(
  restart: MemberAction,
  member: RollMember,
  { actions, signal }: RestartWork,
): Promise<ZkopsError | undefined> {
  try {
    return await runAction(restart, MAY_BE_DOWN, signal)
  } catch (error) {
    if (!isCode(error, 'stopped.command')) throw error
    const { start } = actions.supervisor(actionMember(member))
    if (start === undefined) throw error
    await start.run(signal)
    return undefined
  }
}
