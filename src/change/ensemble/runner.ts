/*
 * Runs a change to a live ensemble. It takes the local lock and the lock znode, opens the journal, and for each step
 * renews the lock, waits for the gate, records `begin`, acts, and records `done`.
 *
 * A failure before anything has changed is a refusal: the journal ends and the error is thrown. A later failure halts
 * the change and leaves the journal open for a resume, as a crash or an interrupt does.
 */

import { originKey } from '../../ensemble/identity.ts'
import { errorKind, isKind, ZkopsError } from '../../support/errors.ts'
import { warn } from '../../support/warn.ts'
import type { HeldLock } from './held-lock.ts'
import {
  createJournal,
  type Evidence,
  type Journal,
  type NewJournal,
  type OpenJournal,
  progressOf,
  resumeJournal,
} from './journal.ts'
import { withEnsembleLock } from './local-lock.ts'

export interface OnlineChange<J extends Journal> {
  readonly head: NewJournal<J>
  /**
   * The earlier runs of the change, or null for a new one. `done` lists the steps that the journal or the ensemble
   * shows as done, and `changed` is true if those runs may have had an effect.
   */
  readonly resumed: { readonly journal: Journal; readonly done: Iterable<number>; readonly changed: boolean } | null
  /** A separate local lock and journal directory, for a change that may run concurrently with rolls and reconfigs. */
  readonly scope?: { readonly lock: string; readonly directory: string }
  readonly signal: AbortSignal
  /** Holds the lock znode during `work`; see held-lock.ts. */
  withLock<T>(work: (lock: HeldLock) => Promise<T>): Promise<T>
  /** Runs under both locks, before a new journal is created. */
  begin?(): Promise<void>
}

export interface ChangeStep {
  /** The step number under which a failed gate is recorded. If undefined, the failure is not recorded. */
  readonly n?: number
  /** The step does not need the lock znode. */
  readonly unlocked?: boolean
  /** Waits until the step is safe and changes nothing. Returns null to skip the step. */
  gate(): Promise<StepAction | null>
}

export interface StepAction {
  /** The step's number in the plan. */
  readonly n: number
  readonly detail: string
  /** The data that a resume uses to determine whether the action took effect. */
  readonly evidence?: Evidence
  /** A `refused.*` error means that the action had no effect. Any other error leaves its outcome unknown. */
  readonly atomic?: boolean
  /** Returns the evidence for the `done` entry. */
  run(): Promise<Evidence | undefined>
  /** Runs once the step is recorded as done. An error halts the change before the next step. */
  after?(): Promise<void>
}

export interface Halt {
  readonly error: ZkopsError
  /** The position in the list of steps. */
  readonly index: number
  /** The number of the step that was begun and not completed. */
  readonly step: number | undefined
}

export interface Run {
  readonly journal: OpenJournal
  readonly lock: HeldLock
  /** Returns null if all steps are done; the caller then ends the journal. No step may follow a halt. */
  steps(steps: readonly ChangeStep[]): Promise<Halt | null>
}

/** Throws `refused.locked` if another process is changing the ensemble. */
export function runChange<J extends Journal, T>(change: OnlineChange<J>, work: (run: Run) => Promise<T>): Promise<T> {
  const runJournaled = async (lock: HeldLock): Promise<T> => {
    const journal = await openJournal(change)
    const runner = new StepRunner(change, lock, journal)
    return work({ journal, lock, steps: (steps) => runner.runAll(steps) }).catch((error) => {
      if (change.signal.aborted) warnUnfinished(change)
      throw error
    })
  }
  const lockName = change.scope?.lock ?? change.head.ensemble
  return withEnsembleLock(lockName, () => change.withLock(runJournaled), originKey(change.head))
}

function warnUnfinished({ head, scope }: OnlineChange<Journal>): void {
  const { kind, flags = '' } = head
  // A change with its own scope is not in the journal directory that the resume commands read.
  const command = scope === undefined ? `"zkops ${kind} resume${flags}"` : 'the same command again'
  warn(`the change is unfinished. To continue it, run ${command}.`)
}

async function openJournal({ head, resumed, begin, scope }: OnlineChange<Journal>): Promise<OpenJournal> {
  if (resumed === null) {
    await begin?.()
    return createJournal(head, scope?.directory)
  }
  const recordedSteps = progressOf(resumed.journal).done
  const journal = await resumeJournal(resumed.journal)
  for (const n of resumed.done) if (!recordedSteps.has(n)) await journal.step('done', n, 'found to be done on resume')
  return journal
}

const HALTING_ERROR_KINDS = ['refused', 'stopped', 'server', 'environment', 'input']

/** Runs steps in order, and tracks whether a failure is still a refusal or already a halt. */
class StepRunner {
  readonly #lock: HeldLock
  readonly #journal: OpenJournal
  readonly #signal: AbortSignal
  #mayHaveChanged: boolean
  /** The action that has begun and is not recorded as done. It stays set after a failure, so the halt can name it. */
  #currentAction: StepAction | null = null

  constructor({ resumed, signal }: OnlineChange<Journal>, lock: HeldLock, journal: OpenJournal) {
    this.#lock = lock
    this.#journal = journal
    this.#signal = signal
    this.#mayHaveChanged = resumed?.changed ?? false
  }

  async runAll(plannedSteps: readonly ChangeStep[]): Promise<Halt | null> {
    for (const [index, step] of plannedSteps.entries()) {
      try {
        await this.#runStep(step)
      } catch (error) {
        if (!(error instanceof ZkopsError) || !HALTING_ERROR_KINDS.includes(errorKind(error.code))) throw error
        if (this.#mayHaveChanged) return { error, index, step: this.#currentAction?.n }
        const { code, message, hint, file } = error
        await this.#journal.end('aborted', message)
        throw new ZkopsError(code, `${message}; nothing was changed`, { hint, file, cause: error })
      }
    }
    return null
  }

  async #runStep(step: ChangeStep): Promise<void> {
    const changedBefore = this.#mayHaveChanged
    let action: StepAction | null
    try {
      if (step.unlocked !== true) await this.#lock.keep()
      action = await step.gate()
      if (action === null) return
      this.#currentAction = action
      this.#mayHaveChanged = true
      await this.#journal.step('begin', action.n, action.detail, action.evidence)
      const evidence = await action.run()
      await this.#journal.step('done', action.n, action.detail, evidence)
    } catch (error) {
      await this.#recordFailure(error, step, changedBefore)
      throw error
    }
    this.#currentAction = null
    await action.after?.()
  }

  /**
   * Writes the `failed` entry of a step. No entry is written after an interrupt, an unexpected error, a failure of the
   * journal itself, or an atomic action whose outcome is unknown.
   */
  async #recordFailure(error: unknown, step: ChangeStep, changedBefore: boolean): Promise<void> {
    if (this.#currentAction !== null) this.#signal.throwIfAborted()
    if (!(error instanceof ZkopsError) || ['interrupted', 'stopped.journal'].includes(error.code)) return
    if (this.#currentAction?.atomic === true) {
      if (!isKind(error, 'refused')) return
      // A refused atomic action had no effect, so only the earlier steps can have changed anything.
      this.#mayHaveChanged = changedBefore
    }
    const n = this.#currentAction?.n ?? step.n
    if (n !== undefined) await this.#journal.step('failed', n, error.message)
  }
}
