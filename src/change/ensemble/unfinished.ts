/* Refusals, flags and plan parts that every kind of change uses when it finds an unfinished journal. */

import { resolve } from 'node:path'
import {
  LOSES_NOTHING,
  makePlan,
  type Plan,
  type PlanBase,
  type PlanStep,
  type Refusal,
  refusal,
  reversibleStep,
} from '../../support/change.ts'
import { quoted, shellWords } from '../../support/shell-words.ts'
import { isInProgress, type Journal, lastAuthor } from './journal.ts'

/** Refuses a new change. A resume needs the login flags of the unfinished change. */
export function unfinishedRefusal(journal: Journal): Refusal {
  const { id, kind, plan, startedAt } = journal
  const why =
    isInProgress(journal) === true
      ? `${plan.kind} is running on this ensemble (${id}): wait until it has finished`
      : `${plan.kind} of ${startedAt} is unfinished (${id}). Run "zkops ${kind} resume${flagsOf(journal)}" or "zkops ${kind} abort" first`
  return refusal('unfinished', why)
}

/** Refuses to resume or abort a change whose process is still alive. */
export function runningRefusal(journal: Journal): Refusal | null {
  if (isInProgress(journal) !== true) return null
  return refusal('locked', `${journal.id} is still running in process ${lastAuthor(journal).pid}`)
}

type Steps = readonly Omit<PlanStep, 'n'>[]

export const VERIFY_STEP: Steps[number] = reversibleStep(
  'verify',
  'all members',
  'all steps are done: only the final checks remain',
)

/** If no step is left, the plan has one step that runs the final checks. */
export function resumePlan<Base extends PlanBase>(
  kind: string,
  base: Base,
  remainingSteps: Steps,
  undo: string,
): Plan<Base> {
  return makePlan({
    kind,
    base,
    steps: remainingSteps.length === 0 ? [VERIFY_STEP] : remainingSteps,
    loses: LOSES_NOTHING,
    undo,
  })
}

const FILE_FLAG = /^--(inventory|config|jaas|(admin-)?(password-file|client-config|tls-(ca|cert|key)))$/

/** Makes file names absolute, so that the flags work in any directory. */
export function portableFlags(flags: string): string {
  const { words } = shellWords(flags)
  const isFileName = (i: number): boolean => FILE_FLAG.test(words[i - 1] ?? '')
  return words.map((word, i) => ` ${quoted(isFileName(i) ? resolve(word) : word)}`).join('')
}

/** Journals of earlier releases have the flags only in the undo command of a reconfig. */
export function flagsOf({ flags, kind, plan }: Journal): string {
  if (typeof flags === 'string') return flags
  if (kind !== 'reconfig') return ''
  return / --(inventory|ensemble|connect|config) .*/.exec(plan.undo)?.[0] ?? ''
}

/** In the journals of earlier releases, a command is recognized by the name of the program. */
export function recordsUndoCommand({ hasUndoCommand, plan }: Journal): boolean {
  return hasUndoCommand ?? plan.undo.startsWith('zkops ')
}
