/*
 * Applies a rolling restart, one member at a time:
 *
 * 0. A roll that began in a maintenance window continues only within one.
 * 1. The ensemble is polled again to find the leader. Members that are not ready go first, and the leader goes last.
 * 2. The gates (gates.ts) must open within a few seconds, or the roll stops. The preflight runs again.
 * 3. The member is restarted and awaited (step.ts), and what worked on it before must work again
 *    (compare-baseline.ts). During a step, only that step may cause a change of leader.
 * 4. A pause lets clients reconnect before the next restart.
 * 5. In a roll with several phases, each phase is completed on all members before the next begins.
 *
 * No second member is touched while one is down. Anything unexpected stops the roll, and the journal records the
 * completed steps. A member that fails with a new file is rolled back (failure.ts, rollback.ts).
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { withOptionalLock } from '../../change/ensemble/held-lock.ts'
import { isInProgress, type OpenJournal, resumeJournal } from '../../change/ensemble/journal.ts'
import { windowGate } from '../../change/ensemble/maintenance.ts'
import { type OnlineChange, type Run, runChange, type StepAction } from '../../change/ensemble/runner.ts'
import { portableFlags } from '../../change/ensemble/unfinished.ts'
import { comparisonChecks } from '../../change/restart/aspects.ts'
import { lockCheck, lockSession } from '../../change/restart/sessions.ts'
import { selectingFlags } from '../../config/inventory/target.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import { clock } from '../../support/clock.ts'
import { nullUnlessFatal } from '../../support/errors.ts'
import { handleFailure } from './failure/failure.ts'
import { checksAfterStop } from './failure/quorum-after-stop.ts'
import { RestartQueue } from './restart-queue.ts'
import { hasUndoCommand } from './undo.ts'
import { verifyRoll } from './verify.ts'
import type { RollApplied, RolledMember, RollJournal, RollTiming, RollWork } from './work.ts'

export function applyRoll(work: RollWork): Promise<RollApplied> {
  const { plan, kind, resumed, signal } = work
  const name = ensembleName(work.found.target)
  const { steps, settleMs, waitMs, bootMs, exec = null, to = null, accept, rollback, pathChanges } = work
  const data = { steps, settleMs, waitMs, bootMs, exec, to, accept, rollback, pathChanges, kind: kind.data ?? null }
  const change: OnlineChange<RollJournal> = {
    head: {
      kind: 'roll',
      ...name,
      flags: portableFlags(selectingFlags(work.found.target)),
      hasUndoCommand: hasUndoCommand(work),
      plan,
      data,
    },
    resumed: resumed === null ? null : { journal: resumed, done: work.done, changed: true },
    signal,
    withLock: (run) => withOptionalLock({ connect: () => lockSession(work), kind: plan.kind, signal }, run),
    async begin() {
      await kind.begin?.()
      for (const journal of await unfinishedJournals(name)) {
        if (journal.kind !== 'roll' || isInProgress(journal) === true) continue
        const abandonedJournal = await resumeJournal(journal)
        await abandonedJournal.end('aborted', 'replaced by a new roll')
      }
    },
  }
  return runChange(change, (run) => runSteps(work, run))
}

async function runSteps(work: RollWork, { journal, lock, steps }: Run): Promise<RollApplied> {
  const requireWindowOpen = await windowGate(work.found.target, lock)
  const started = clock.now()
  const queue = new RestartQueue(work, journal, lock)
  const nothingLeft = queue.remainingSteps.length === 0
  const gate = async (): Promise<StepAction> => {
    await requireWindowOpen()
    return queue.next()
  }

  const halt = await steps(queue.remainingSteps.map(() => ({ gate })))
  const failedAttempt = halt?.step === undefined ? undefined : queue.lastAttempt
  const failure = halt === null ? null : await handleFailure(halt.error, failedAttempt, work, journal)
  const { remainingSteps, rolledMembers, baselines } = queue

  let closingStepsDone = 0
  if (failure === null) {
    closingStepsDone = await runClosingSteps(work, journal)
    await journal.end('done', `${rolledMembers.length} members`)
  } else if (failure.isUndone && remainingSteps.length === work.steps.length) {
    // No member is left changed, so the journal must not block other changes.
    await journal.end('aborted', 'rolled back')
  }

  const timing = timingOf(rolledMembers, Math.round(clock.now() - started))
  return {
    // A resumed roll may have only the verification left.
    stepsDone: nothingLeft ? 1 : rolledMembers.length + closingStepsDone,
    verified:
      failure === null
        ? [...(await verifyRoll(work, rolledMembers)), ...comparisonChecks(baselines.results), lockCheck(lock)]
        : await checksAfterStop(work),
    journal: journal.file,
    undo: hasUndoCommand(work) ? work.plan.undo : null,
    members: rolledMembers,
    timing,
    ...failure?.result,
  }
}

/** Stops at the first failure, which the verification reports. Returns the number of completed steps. */
async function runClosingSteps({ kind, steps }: RollWork, journal: OpenJournal): Promise<number> {
  let completed = 0
  for (const { action, run } of kind.closing ?? []) {
    const result = await run().catch(nullUnlessFatal)
    if (result === null) break
    completed++
    await journal.step('done', steps.length + completed, action)
  }
  return completed
}

function timingOf(rolled: readonly RolledMember[], totalMs: number): RollTiming {
  const waitedMs = rolled.reduce((sum, member) => sum + member.commandsMs + member.readyMs + member.settleMs, 0)
  const waitedShare = totalMs === 0 ? 1 : Math.round((waitedMs / totalMs) * 1000) / 1000
  return { totalMs, waitedMs, waitedShare }
}
