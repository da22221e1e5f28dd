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
import { runAction } from '../../change/restart/commands.ts'
import { NO_EVIDENCE, type ProcessCheck, runRestart } from '../../change/restart/run-restart.ts'
import type { Trace } from '../../change/restart/trace.ts'
import { actionMember, type RollMember, type RollView } from '../../change/restart/view.ts'
import { closePaths } from '../../change/secrets/protection.ts'
import type { MemberAction } from '../../ensemble/member-actions.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { hostOf } from './members/host-access.ts'
import type { RolledMember, RollWork } from './work.ts'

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

function commandsOf({ n, member }: Pick<Attempt, 'n' | 'member'>, work: RollWork): readonly MemberAction[] {
  const phase = work.kind.phases[work.steps[n - 1]!.phase]!
  return phase.actions?.(member) ?? work.actions.restart(actionMember(member))
}

/** The time after which the restart is overdue. */
export const stepLimitMs = (attempt: Attempt, work: RollWork): number =>
  commandsOf(attempt, work).some(({ reboots }) => reboots) ? work.bootMs : work.waitMs

/** `trace` identifies the process before the restart. Throws `stopped.*`, `server.*`, `environment.*`, `interrupted`. */
export async function restartMember(
  { n, member, view: before, pid, baseline: { hadSameVersion }, last }: Attempt,
  trace: Trace,
  work: RollWork,
  journal: OpenJournal,
): Promise<Step> {
  const { kind, steps: rollSteps, signal } = work
  const phase = kind.phases[rollSteps[n - 1]!.phase]!
  const commands = commandsOf({ n, member }, work)
  const protection = work.pathChanges?.closing.find(({ id }) => id === member.id)
  if (protection !== undefined) await closePaths(hostOf(member, work), protection)
  await phase.before?.(member)

  const run = (action: MemberAction) => runAction(action, member.answer === null, signal)
  const missingEvidence = async (isNewProcess: ProcessCheck): Promise<string | undefined> => {
    const isRestarted = await isNewProcess()
    if (isRestarted === false) return 'the same process is still running'
    if (isRestarted !== true) return NO_EVIDENCE
    // Without a pid or counters, this journal note is the only evidence of the restart when the roll is resumed.
    if (trace.process === null) await journal.step('note', n, `${member.name} was restarted`, { restarted: true })
    return undefined
  }

  const { view, ...timing } = await runRestart(
    { member, before, hadSameVersion, trace, pid, commands, isLast: last, trustsStop: true, run, missingEvidence },
    work,
  )
  return { rolled: { id: member.id, role: member.role, state: member.state, ...timing, settleMs: 0 }, view }
}
