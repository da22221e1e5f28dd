/*
 * Brings back a member that may be running or down, such as after a change to its files. A member that served before
 * must show that it runs as a new process; a trace holds the observations that identify a process.
 */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { isCode, type ZkopsError } from '../../support/errors.ts'
import { type RestartWork, runAction, waitForExit, watchPort } from './commands.ts'
import { watchStart } from './failed-start.ts'
import { waitForRejoin } from './rejoin.ts'
import { hasRestarted, traceOf } from './trace.ts'
import { actionMember, type RollMember, type RollView } from './view.ts'

const MAY_BE_DOWN = true

/** Runs `commands`, or else the restart, and waits until the member serves. Throws `stopped.*` and `server.*`. */
export async function restartAgain(
  member: RollMember,
  before: RollView,
  work: RestartWork,
  commands?: readonly MemberAction[],
): Promise<RollView> {
  const { actions, signal } = work
  const traceBefore = await traceOf(member)
  const startWatch = watchStart(member, undefined, work)
  const steps = commands ?? actions.restart(actionMember(member))
  const portWatch = watchPort(member, traceBefore, work)

  /** Returns undefined if the restart is evident, or needs no proof because the member did not serve before. */
  const whyRestartIsUnproven = async (currentMember: RollMember): Promise<string | undefined> => {
    if (!member.ready) return undefined
    const currentTrace = await traceOf(currentMember)
    // `hasRestarted` returns undefined if the traces are inconclusive, and the start watch then decides.
    const isNewProcess =
      hasRestarted(traceBefore, currentTrace, currentMember, portWatch.seenAway) ?? (await startWatch.isNew())
    return isNewProcess ? undefined : 'there is no evidence of a restart'
  }

  let cutShort: ZkopsError | undefined
  try {
    for (const action of steps) {
      const isUsualRestart = commands === undefined && action.verb === 'restart'
      cutShort = isUsualRestart
        ? await restartOrStart(action, member, work)
        : await runAction(action, MAY_BE_DOWN, signal)
      if (action.verb === 'stop') await waitForExit(member, work)
    }
    const restart = { member, before, start: startWatch, cutShort, actions: steps, isLast: false }
    return await waitForRejoin({ ...restart, missingEvidence: whyRestartIsUnproven }, work)
  } finally {
    portWatch.over = true
  }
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
