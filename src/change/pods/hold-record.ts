/*
 * Records on this machine where pods are held. The StatefulSet has the state of the hold, but a command that is repeated
 * under another context does not see that set. A hold may begin before its change has a journal, and may outlast it.
 */

import type { Target } from '../../config/inventory/target.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { PodSet } from '../../net/platform/pod-set.ts'
import { emptyPlan } from '../../support/change.ts'
import { openJournals } from '../ensemble/find.ts'
import { completeJournals, createJournal, type Journal, journalsDirectory } from '../ensemble/journal.ts'

const KIND = 'hold'

async function openRecords({ name }: PodSet, target: Target): Promise<readonly Journal[]> {
  return (await openJournals(ensembleName(target), journalsDirectory('holds'))).filter(({ data }) => data === name)
}

/** Throws `stopped.output`. */
export async function recordHold(set: PodSet, target: Target): Promise<void> {
  if ((await openRecords(set, target)).length > 0) return
  const head = { kind: KIND, ...ensembleName(target), plan: emptyPlan(KIND, {}), data: set.name }
  await createJournal(head, journalsDirectory('holds'))
}

/** Ends the records of a set that holds no pod, also if it was released by hand. Throws `stopped.journal`. */
export async function forgetEndedHold(set: PodSet, target: Target): Promise<void> {
  if (!set.isOpen) await completeJournals(await openRecords(set, target), 'no pod is held')
}
