import { findTarget } from '../../ensemble/inventory/target.ts'
import { type Check, undoCommand } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type JournalOptions, journalName, unfinishedChange } from './find.ts'
import { type Journal, progressOf, resumeJournal } from './journal.ts'
import { type ChangeStatus, changeStatus } from './status.ts'
import { runningRefusal } from './unfinished.ts'

export interface ChangeAborted {
  readonly ensemble: string
  /** Null if there was no change to abort. */
  readonly change: ChangeStatus | null
  /** @description The command that undoes the steps that were started; null if there is none. */
  readonly undo: string | null
  /** @description After --install: whether each server that has not become a member was stopped. */
  readonly verified?: readonly Check[] | undefined
}

/** Closes the journal after `cleanUp`, and leaves the members unchanged. Throws `refused.locked` if the change is still running. */
export async function abortChange<J extends Journal>(
  kind: 'reconfig' | 'roll',
  options: JournalOptions,
  cleanUp?: (journal: J) => Promise<readonly Check[] | undefined>,
): Promise<ChangeAborted> {
  const { target } = await findTarget(options.live)
  const ensembleName = journalName(target)
  const { ensemble } = ensembleName
  const journal = await unfinishedChange<J>(kind, ensembleName, options.journal)
  if (journal === undefined) return { ensemble, change: null, undo: null }
  const running = runningRefusal(journal)
  if (running !== null) throw new ZkopsError('refused.locked', running.why, { hint: 'Interrupt that process first.' })
  const { done, open: openStep } = progressOf(journal)
  const appender = await resumeJournal(journal)
  const verified = await cleanUp?.(journal)
  await appender.end('aborted', 'aborted by the user')
  const change = { ...changeStatus(journal, target.flags), outcome: 'aborted' as const, running: false, resume: null }
  const { undo } = journal.plan
  const isCleanedUp = (n: number): boolean => verified !== undefined && journal.plan.steps[n - 1]?.action !== 'reconfig'
  const hasStarted = ![...done, openStep ?? []].flat().every(isCleanedUp)
  return { ensemble, change, undo: hasStarted ? undoCommand(undo) : null, ...(verified && { verified }) }
}
