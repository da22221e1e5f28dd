/* Aborts an unfinished roll or reconfig, and reports the command that undoes its steps. */

import { ensembleName } from '../../ensemble/identity.ts'
import type { Check } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type JournalOptions, unfinishedChange } from './find.ts'
import { type Journal, progressOf, resumeJournal } from './journal.ts'
import { type ChangeStatus, changeStatus } from './status.ts'
import { recordsUndoCommand, runningRefusal } from './unfinished.ts'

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
  const { target } = options.live
  const name = ensembleName(target)
  const { ensemble } = name
  const journal = await unfinishedChange<J>(kind, name, options.journal)
  if (journal === undefined) return { ensemble, change: null, undo: null }
  const refusal = runningRefusal(journal)
  if (refusal !== null) throw new ZkopsError('refused.locked', refusal.why, { hint: 'Interrupt that process first.' })

  const appender = await resumeJournal(journal)
  const verified = await cleanUp?.(journal)
  await appender.end('aborted', 'aborted by the user')

  const change = { ...changeStatus(journal), outcome: 'aborted' as const, running: false, resume: null }
  if (verified === undefined) return { ensemble, change, undo: undoCommandFor(journal, begunSteps(journal)) }

  // The clean-up covers every step except a reconfig, which only the undo command reverts.
  const reconfigSteps = begunSteps(journal).filter((n) => journal.plan.steps[n - 1]?.action === 'reconfig')
  return { ensemble, change, undo: undoCommandFor(journal, reconfigSteps), verified }
}

/** The numbers of the steps that are done, or whose outcome is unknown. */
function begunSteps(journal: Journal): number[] {
  const { done, open } = progressOf(journal)
  return open === null ? [...done] : [...done, open]
}

function undoCommandFor(journal: Journal, stepsToUndo: readonly number[]): string | null {
  return stepsToUndo.length > 0 && recordsUndoCommand(journal) ? journal.plan.undo : null
}
