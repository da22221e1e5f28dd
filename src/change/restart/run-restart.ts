/* Runs the commands of a restart, and waits until the member is back. Rolls, rollbacks and repairs all use it. */

import type { MemberAction } from '../../ensemble/member-actions.ts'
import { clock } from '../../support/clock.ts'
import type { ZkopsError } from '../../support/errors.ts'
import { type RestartWork, waitForExit, watchPort } from './commands.ts'
import { watchStart } from './failed-start.ts'
import { waitForRejoin } from './rejoin.ts'
import { haveSameVersion } from './rejoin-gate.ts'
import { hasRestarted, type Trace, traceOf } from './trace.ts'
import type { RollMember, RollView } from './view.ts'

export const NO_EVIDENCE = 'there is no evidence of a restart'

/** Whether the member runs as a new process. Undefined if the evidence is inconclusive. */
export type ProcessCheck = () => Promise<boolean | undefined>

interface RestartRequest {
  /** The member, the ensemble and the member's process before the restart. */
  readonly member: RollMember
  readonly before: RollView
  readonly trace: Trace
  /** As in `Expectation` (default: what the members show now). */
  readonly hadSameVersion?: boolean | undefined
  /** The process on the member's host, if a survey found it. */
  readonly pid?: number | undefined
  readonly commands: readonly MemberAction[]
  /** Whether this restart completes a roll. */
  readonly isLast?: boolean
  /** A completed stop proves the restart of a process that is not visible from this machine. */
  readonly trustsStop?: boolean
  /** Runs one of the commands, with the result of `runAction`. */
  readonly run: (action: MemberAction) => Promise<ZkopsError | undefined>
  /** Returns why a member that serves does not count as restarted. */
  readonly missingEvidence: (isNewProcess: ProcessCheck) => Promise<string | undefined>
}

interface Restarted {
  readonly view: RollView
  readonly commandsMs: number
  readonly readyMs: number
}

/** Throws `stopped.*`, `server.*`, `environment.*` and `interrupted`. */
export async function runRestart(request: RestartRequest, work: RestartWork): Promise<Restarted> {
  const { member, before, trace, pid, commands, isLast = false, trustsStop = false } = request
  const hadSameVersion = request.hadSameVersion ?? (await haveSameVersion(before, work))
  const startedMs = clock.now()
  const port = watchPort(member, trace, work)
  const start = watchStart(member, pid, work)
  let wasDown = false
  let cutShort: ZkopsError | undefined
  try {
    for (const action of commands) {
      cutShort = await request.run(action)
      if (action.verb === 'stop') {
        await waitForExit(member, work)
        wasDown = trustsStop && trace.process === null
      }
    }

    const isNewProcess = async (current: RollMember): Promise<boolean | undefined> =>
      hasRestarted(trace, await traceOf(current), current, wasDown || port.seenAway) ?? (await start.isNew())
    const missingEvidence = (current: RollMember) => request.missingEvidence(() => isNewProcess(current))
    const ranMs = clock.now()
    const restart = { member, before, hadSameVersion, start, cutShort, actions: commands, isLast, missingEvidence }
    const view = await waitForRejoin(restart, work)
    return { view, commandsMs: Math.round(ranMs - startedMs), readyMs: Math.round(clock.now() - ranMs) }
  } finally {
    port.over = true
  }
}
