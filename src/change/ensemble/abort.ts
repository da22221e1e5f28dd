import { findTarget } from '../../ensemble/inventory/target.ts'
import { undoCommand } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type JournalOptions, journalName, unfinishedChange } from './find.ts'
import { progressOf, resumeJournal } from './journal.ts'
import { type ChangeStatus, changeStatus } from './status.ts'
import { runningRefusal } from './unfinished.ts'

export interface ChangeAborted {
  readonly ensemble: string
  /** Null if there was no change to abort. */
  readonly change: ChangeStatus | null
  /** @description The command that undoes the steps that were started; null if there is none. */
  readonly undo: string | null
}

/** Closes the journal and leaves the members unchanged. Throws `refused.locked` if the change is still running. */
export async function abortChange(kind: 'reconfig' | 'roll', options: JournalOptions): Promise<ChangeAborted> {
  const { target } = await findTarget(options.live)
  const ensembleName = journalName(target)
  const { ensemble } = ensembleName
  const journal = await unfinishedChange(kind, ensembleName, options.journal)
  if (journal === undefined) return { ensemble, change: null, undo: null }
  const running = runningRefusal(journal)
  if (running !== null) throw new ZkopsError('refused.locked', running.why, { hint: 'Interrupt that process first.' })
  const { done, open: openStep } = progressOf(journal)
  const appender = await resumeJournal(journal)
  await appender.end('aborted', 'aborted by the user')
  const change = { ...changeStatus(journal, target.flags), outcome: 'aborted' as const, running: false, resume: null }
  const { undo } = journal.plan
  const hasStarted = done.size > 0 || openStep !== null
  return { ensemble, change, undo: hasStarted ? undoCommand(undo) : null }
}
