/* Runs the edits of a plan on the shared runner, with one step for each phase, and reads every written znode back. */

import { basename } from 'node:path'
import { isDiskFull } from '../../datadir/disk-full.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Applied, Plan, Refusal, Stopped } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { plural } from '../../support/plural.ts'
import type { Progress } from '../../support/progress.ts'
import { progressOf, SUFFIX } from '../ensemble/journal.ts'
import { readJournal } from '../ensemble/read-journal.ts'
import { type Halt, type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
import type { Access } from './access.ts'
import { OPS_PER_PAIR } from './advance.ts'
import { denialAmong } from './denial.ts'
import type { EditList } from './edit-list.ts'
import { PHASES } from './edits.ts'
import type { Conflict } from './model.ts'
import { changesDirectory, removeRecord, undoFileOf, type ZnodeChangeData, type ZnodeJournal } from './records.ts'
import { openUndoFile } from './undo-file.ts'
import { verifyEdits } from './verify-edits.ts'
import { verifyVersions } from './verify-versions.ts'
import type { VersionPlan } from './versions.ts'
import { type WriteOutcome, WriteSteps } from './write-steps.ts'
import type { WriterOptions } from './writer.ts'

export interface ZnodeWork extends Omit<WriterOptions, 'undo'> {
  readonly plan: Plan
  readonly access: Access
  readonly data: ZnodeChangeData
  readonly edits: EditList
  readonly versions: VersionPlan
  /** The unfinished change that this run continues. */
  readonly resumed: ZnodeJournal | undefined
  readonly progress: Progress
  /** Plans the ACL writes that remain after the last step. It covers the conflicts of the first pass. */
  readonly secondPass?: ((journalFile: string) => Promise<EditList>) | undefined
}

/** A larger change prints its id before it starts, in case it is killed. */
const LARGE_CHANGE_WRITES = 100

export const changeId = (journalFile: string): string => basename(journalFile, SUFFIX)

/**
 * Every write is conditional, so no lock znode is needed, and the caller needs no permission outside the subtree.
 * Throws `refused.*` or `server.*` if nothing was changed.
 */
export function applyEdits(work: ZnodeWork): Promise<Applied> {
  const { connection, plan, data, resumed } = work
  const name = ensembleName(connection.target)
  const change: OnlineChange<ZnodeJournal> = {
    head: { kind: 'znode', ...name, plan, data },
    resumed: resumed === undefined ? null : { journal: resumed, done: [], changed: true },
    scope: { lock: `${connection.real(data.path)} on ${name.ensemble}`, directory: changesDirectory() },
    signal: connection.signal,
    async withLock(run) {
      if (resumed !== undefined) await requireUnchangedJournal(resumed)
      return run({ session: null, keep: async () => {} })
    },
  }
  return runChange(change, (run) => writeAndVerify(work, run))
}

/** Refuses if another process has continued or undone the change while the plan was waiting for confirmation. */
async function requireUnchangedJournal(journal: ZnodeJournal): Promise<void> {
  const currentJournal = await readJournal(journal.file)
  if (currentJournal.entries.length === journal.entries.length && progressOf(currentJournal).outcome === null) return
  const hint = 'No changes were made. Run the command again.'
  throw new ZkopsError('refused.locked', `another process has worked on change ${journal.id}`, { hint })
}

function announceLargeChange({ edits, rate, progress }: ZnodeWork, journalFile: string): void {
  const writesPerStep = [...PHASES.map((phase) => edits.phases[phase].count), OPS_PER_PAIR * edits.counters.pairs]
  if (Math.max(...writesPerStep) > Math.min(LARGE_CHANGE_WRITES, rate.batchSize)) {
    progress.step(
      `Applying change ${changeId(journalFile)}. If it is interrupted, run the same command again or undo it.`,
    )
  }
}

async function writeAll(work: ZnodeWork, { journal, steps }: Run): Promise<WriteOutcome> {
  const undo = await openUndoFile(undoFileOf(journal.file))
  const writeSteps = new WriteSteps(work, journal.file, undo)
  announceLargeChange(work, journal.file)
  const halt = await steps(writeSteps.changeSteps()).finally(undo.close)
  return writeSteps.outcome(halt)
}

function conflictsText(count: number, first: Conflict | undefined): string {
  const summary = `${plural(count, 'znode')} no longer matched the plan`
  if (first === undefined) return summary
  return `${summary} (${count > 1 ? 'first: ' : ''}${first.path}: ${first.reason})`
}

/**
 * Writes the edits and reads them back. If a first run fails without any write, its record is removed and the error is
 * thrown. Any other failure or conflict leaves the journal open, so that the change can be resumed.
 */
async function writeAndVerify(work: ZnodeWork, run: Run): Promise<Applied> {
  const { connection, plan, resumed, conflicts } = work
  const { journal } = run
  const undoCommand = `zkops znode undo ${changeId(journal.file)}`
  // The tally may already contain the conflicts from planning, which are not failures of this run.
  const initialConflicts = conflicts.count
  const { halt, writes, pairs, skipped, checks } = await writeAll(work, run)

  const newConflicts = conflicts.count - initialConflicts
  const conflictText = conflictsText(newConflicts, conflicts.first[initialConflicts])
  const denial = denialAmong(conflicts.first.slice(initialConflicts), work.access)
  const hasChangedNothing = resumed === undefined && writes + pairs === 0
  if (hasChangedNothing && (halt !== null || newConflicts > 0)) {
    await removeRecord(journal.file)
    throw halt?.error ?? unchangedError(conflictText, denial)
  }
  // A run may also have only advanced counters, lost the reply to its first batch, or finished an earlier run.
  if (halt === null || writes + pairs > 0) await work.onWritten?.()
  const applied = { journal: journal.file, undo: undoCommand, stepsDone: halt?.index ?? plan.steps.length }
  if (halt !== null) return { ...applied, verified: [], stopped: stoppedBy(halt) }

  let verified: Applied['verified']
  try {
    verified = [
      ...(await verifyEdits(work, skipped)),
      ...checks,
      ...(await verifyVersions(connection, work.versions, skipped)),
    ]
  } catch (error) {
    if (!(error instanceof ZkopsError) || connection.signal.aborted) throw error
    return { ...applied, verified: [], stopped: stoppedBy({ error, step: undefined }) }
  }
  if (newConflicts > 0) {
    const hint = 'All other writes were applied. Review the conflicts. To include them, run the same command again.'
    return { ...applied, verified, stopped: { code: 'stopped.conflict', why: denial?.why ?? conflictText, hint } }
  }
  await journal.end('done', `${plural(writes, 'write')} in the last run`)
  return { ...applied, verified }
}

function unchangedError(conflictText: string, denial: Refusal | undefined): ZkopsError {
  if (denial !== undefined) return new ZkopsError('refused.permission', denial.why, { hint: 'No changes were made.' })
  const hint = 'No changes were made. Run the command again to plan from the current state.'
  return new ZkopsError('refused.conflict', conflictText, { hint })
}

export function stoppedBy({ error, step }: Pick<Halt, 'error' | 'step'>): Stopped {
  // The hints of the journal and the undo file are for other commands, or for a change that has not begun.
  const recordAdvice = isDiskFull(error) ? 'Free disk space.' : 'Make the directory writable.'
  const advice = error.code === 'stopped.journal' ? recordAdvice : (error.hint ?? 'Fix the cause.')
  return {
    // Writes may have been applied, so the kind of the error changes: server.timeout becomes stopped.timeout.
    code: error.code.replace(/^\w+/, 'stopped'),
    why: error.message,
    hint: `${advice} To resume, run the same command again.`,
    ...(step === undefined ? {} : { step }),
  }
}
