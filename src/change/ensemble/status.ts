/* Shows the changes that were started from this machine, according to their journals. */

import { ensembleName } from '../../ensemble/identity.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { journalsOf, unreadableJournalFindings } from './find.ts'
import { isInProgress, type Journal, type JournalOutcome, progressOf } from './journal.ts'
import { flagsOf } from './unfinished.ts'

export interface StepStatus {
  readonly n: Count
  readonly target: string
  readonly detail: string
  /** @description unknown: the step was started, but its outcome was not recorded. */
  readonly state: 'done' | 'unknown' | 'failed' | 'open'
}

export interface ChangeStatus {
  readonly id: string
  /** @description Path of the journal. */
  readonly file: string
  readonly kind: string
  readonly startedAt: string
  readonly by: string
  /** @description Whether the process is still working on the change; null if it runs on another machine. */
  readonly running: boolean | null
  /** @description Null if the change is unfinished. */
  readonly outcome: JournalOutcome | null
  readonly steps: readonly StepStatus[]
  /** @description The error of the last step. */
  readonly failure: string | null
  /** @description The command that resumes the change; null if it is finished or still running. */
  readonly resume: string | null
  readonly undo: string
}

export interface Changes {
  readonly ensemble: string
  readonly changes: readonly ChangeStatus[]
  readonly findings: readonly Finding[]
}

export interface ChangesOptions {
  readonly live: FoundTarget
  /** Include finished changes. */
  readonly all: boolean
}

/** Queries no server. */
export async function changesOf(kind: 'reconfig' | 'roll', { live, all }: ChangesOptions): Promise<Changes> {
  const { target, findings } = live
  const name = ensembleName(target)
  const journals = await journalsOf(name)
  const selectedJournals = journals.filter(
    (journal) => journal.kind === kind && (all || progressOf(journal).outcome === null),
  )
  return {
    ensemble: name.ensemble,
    changes: selectedJournals.map((journal) => changeStatus(journal)),
    findings: [...findings, ...(await unreadableJournalFindings(name))],
  }
}

/** Whether a change is unfinished, or may be because its journal cannot be read. */
export const isUnfinished = ({ changes, findings }: Pick<Changes, 'changes' | 'findings'>): boolean =>
  changes.some(({ outcome }) => outcome === null) || findings.some(({ code }) => code === 'journal.unreadable')

export function changeStatus(journal: Journal): ChangeStatus {
  const { id, file, plan, startedAt, by } = journal
  const { done, open: openStep, outcome } = progressOf(journal)
  const failures = journal.entries.flatMap((entry) =>
    entry.event === 'failed' && !done.has(entry.step) ? [entry] : [],
  )
  const stateOf = (n: number): StepStatus['state'] => {
    if (done.has(n)) return 'done'
    // `openStep` was begun and has no recorded outcome, whereas the state 'open' means that a step is still to do.
    if (openStep === n) return 'unknown'
    return failures.some(({ step }) => step === n) ? 'failed' : 'open'
  }
  const steps = plan.steps.map(({ n, target, detail }): StepStatus => ({ n, target, detail, state: stateOf(n) }))
  // A finished change is never running. For an unfinished one, null means that its process cannot be seen from here.
  const running = outcome === null ? (isInProgress(journal) ?? null) : false
  const canResume = outcome === null && running !== true
  return {
    id,
    file,
    kind: plan.kind,
    startedAt,
    by: `${by.user} on ${by.host}`,
    outcome,
    steps,
    running,
    failure: failures.at(-1)?.detail ?? null,
    resume: canResume ? `zkops ${journal.kind} resume${flagsOf(journal)}` : null,
    undo: plan.undo,
  }
}
