/* Runs the edits of a plan on the shared runner, with one step for each phase. */

import { basename } from 'node:path'
import type { Applied, Check, Plan, Stopped } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import type { Progress } from '../../support/progress.ts'
import { journalName } from '../ensemble/find.ts'
import { progressOf, readJournal, SUFFIX } from '../ensemble/journal.ts'
import { type ChangeStep, type Halt, type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
import { CounterAdvancer, type CounterAdvancerOptions } from './advance.ts'
import { type EditList, PHASES, type Phase, stepsOf } from './edits.ts'
import { changesDirectory, removeRecord, undoFileOf, type ZnodeChangeData, type ZnodeJournal } from './records.ts'
import { openUndoFile } from './undo-file.ts'
import { verifyEdits } from './verify.ts'
import { type VersionPlan, verifyVersions } from './versions.ts'
import { createWriter } from './writer.ts'

export interface ZnodeWork extends CounterAdvancerOptions {
  readonly plan: Plan
  readonly data: ZnodeChangeData
  readonly edits: EditList
  readonly versions: VersionPlan
  /** The unfinished change that this run continues. */
  readonly resumed: ZnodeJournal | undefined
  readonly progress: Progress
  /** Runs before a new change is recorded. */
  readonly begin?: (() => Promise<void>) | undefined
}

/** A larger change prints its id before it starts, in case it is killed. */
const LARGE_CHANGE_WRITES = 100

export const changeId = (journalFile: string): string => basename(journalFile, SUFFIX)

/**
 * Every write is conditional, so no lock znode is needed, and the caller needs no permission outside the subtree.
 * Throws `refused.*` or `server.*` if nothing was changed.
 */
export function applyEdits(work: ZnodeWork): Promise<Applied> {
  const { connection, plan, data, resumed, begin } = work
  const name = journalName(connection.target)
  const change: OnlineChange<ZnodeJournal> = {
    head: { kind: 'znode', ...name, plan, data },
    resumed: resumed === undefined ? null : { journal: resumed, done: [], changed: true },
    scope: { lock: `${connection.real(data.path)} on ${name.ensemble}`, directory: changesDirectory() },
    signal: connection.signal,
    async withLock(run) {
      if (resumed !== undefined) await checkUnchanged(resumed)
      return run({ session: null, keep: async () => {} })
    },
    begin: async () => begin?.(),
  }
  return runChange(change, (run) => runSteps(work, run))
}

/** Another process may have continued or undone the change while the plan was waiting for confirmation. */
async function checkUnchanged(journal: ZnodeJournal): Promise<void> {
  const now = await readJournal(journal.file)
  if (now.entries.length === journal.entries.length && progressOf(now).outcome === null) return
  const hint = 'No changes were made. Run the command again.'
  throw new ZkopsError('refused.locked', `another process has worked on change ${journal.id}`, { hint })
}

async function runSteps(work: ZnodeWork, { journal, steps }: Run): Promise<Applied> {
  const { connection, plan, edits, resumed, conflicts, progress } = work
  const undoCommand = `zkops znode undo ${changeId(journal.file)}${connection.target.flags}`
  const initialConflicts = conflicts.count
  const undo = await openUndoFile(undoFileOf(journal.file))
  const writer = createWriter({ ...work, undo })
  const advancer = new CounterAdvancer(work)
  const { counters } = edits
  const sizes = [...PHASES.map((phase) => edits.phases[phase].count), 2 * counters.pairs]
  if (Math.max(...sizes) > Math.min(LARGE_CHANGE_WRITES, work.rate.batchSize)) {
    progress.step(
      `Applying change ${changeId(journal.file)}. If it is interrupted, run the same command again or undo it.`,
    )
  }
  let counterChecks: readonly Check[] = []
  const write = async (step: Phase | 'advance'): Promise<void> => {
    if (step !== 'advance') return writer.write(edits.read(step), (done) => progress.update(done))
    await advancer.advance(counters, (done) => progress.update(done))
    counterChecks = await advancer.verify(counters)
  }
  const list = stepsOf(edits).map((step, index): ChangeStep => {
    const { n, action, detail } = plan.steps[index]!
    const run = async () => {
      progress.start(action, step === 'advance' ? counters.pairs : edits.phases[step].count, 'items')
      await write(step).finally(() => progress.finish())
      await undo.begin(Buffer.alloc(0))
      return { undoBytes: undo.bytes }
    }
    return { n, unlocked: true, gate: async () => ({ n, detail, run }) }
  })
  const halt = await steps(list).finally(undo.close)
  const newConflicts = conflicts.count - initialConflicts
  const first = conflicts.first[initialConflicts]
  const example = first === undefined ? '' : ` (${newConflicts > 1 ? 'first: ' : ''}${first.path}: ${first.reason})`
  const conflictText = `${plural(newConflicts, 'znode')} no longer matched the plan${example}`
  if (resumed === undefined && writer.written + advancer.written === 0 && (halt !== null || newConflicts > 0)) {
    await removeRecord(journal.file)
    const hint = 'No changes were made. Run the command again to plan from the current state.'
    throw halt?.error ?? new ZkopsError('refused.conflict', conflictText, { hint })
  }
  const applied = { journal: journal.file, undo: undoCommand, stepsDone: halt?.index ?? plan.steps.length }
  if (halt !== null) return { ...applied, verified: [], stopped: stoppedBy(halt) }
  let verified: Applied['verified']
  try {
    verified = [
      ...(await verifyEdits(connection, edits, writer.skipped, progress)),
      ...counterChecks,
      ...(await verifyVersions(connection, work.versions, writer.skipped)),
    ]
  } catch (error) {
    if (!(error instanceof ZkopsError) || connection.signal.aborted) throw error
    return { ...applied, verified: [], stopped: stoppedBy({ error, step: undefined }) }
  }
  if (newConflicts > 0) {
    const hint = 'All other writes were applied. Review the conflicts. To include them, run the same command again.'
    return { ...applied, verified, stopped: { code: 'stopped.conflict', why: conflictText, hint } }
  }
  await journal.end('done', `${plural(writer.written, 'write')} in the last run`)
  return { ...applied, verified }
}

function stoppedBy({ error, step }: Pick<Halt, 'error' | 'step'>): Stopped {
  const advice = error.code === 'stopped.journal' ? 'Make the directory writable.' : (error.hint ?? 'Fix the cause.')
  return {
    code: error.code.replace(/^\w+/, 'stopped'),
    why: error.message,
    hint: `${advice} To resume, run the same command again.`,
    ...(step === undefined ? {} : { step }),
  }
}
