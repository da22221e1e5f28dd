/*
 * Runs a change to a live ensemble. It takes the local lock and the lock znode, opens the journal, and for each step
 * renews the lock, waits for the gate, records `begin`, acts, and records `done`.
 *
 * A failure before anything has changed is a refusal: the journal ends and the error is thrown. A later failure halts
 * the change and leaves the journal open for a resume, as a crash or an interrupt does.
 */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createAppDirectory } from '../../support/app-directory.ts'
import { errorKind, isKind, ZkopsError } from '../../support/errors.ts'
import { withLock } from '../../support/lock.ts'
import { sha256 } from '../../support/sha256.ts'
import { warn } from '../../support/warn.ts'
import {
  createJournal,
  type Evidence,
  type Journal,
  journalsDirectory,
  type NewJournal,
  type OpenJournal,
  progressOf,
  resumeJournal,
} from './journal.ts'
import type { HeldLock } from './lock-znode.ts'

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
  /** Holds the lock znode during `work`; see lock-znode.ts. */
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
    return work(createRun(change, lock, journal)).catch((error) => {
      if (change.signal.aborted) warnUnfinished(change)
      throw error
    })
  }
  const lockName = change.scope?.lock ?? change.head.ensemble
  return withEnsembleLock(lockName, () => change.withLock(runJournaled), change.head.inventory)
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

function createRun({ resumed, signal }: OnlineChange<Journal>, lock: HeldLock, journal: OpenJournal): Run {
  let mayHaveChanged = resumed?.changed ?? false
  // The action that has begun and is not yet recorded as done. It stays set after a failure, so the halt can name it.
  let currentAction: StepAction | null = null

  async function runStep(step: ChangeStep): Promise<void> {
    const changedBefore = mayHaveChanged
    let action: StepAction | null
    try {
      if (step.unlocked !== true) await lock.keep()
      action = await step.gate()
      if (action === null) return
      currentAction = action
      mayHaveChanged = true
      await journal.step('begin', action.n, action.detail, action.evidence)
      const evidence = await action.run()
      await journal.step('done', action.n, action.detail, evidence)
    } catch (error) {
      await recordFailure(error, step, changedBefore)
      throw error
    }
    currentAction = null
    await action.after?.()
  }

  /**
   * Writes the `failed` entry of a step. No entry is written after an interrupt, an unexpected error, a failure of the
   * journal itself, or an atomic action whose outcome is unknown.
   */
  async function recordFailure(error: unknown, step: ChangeStep, changedBefore: boolean): Promise<void> {
    if (currentAction !== null) signal.throwIfAborted()
    if (!(error instanceof ZkopsError) || ['interrupted', 'stopped.journal'].includes(error.code)) return
    if (currentAction?.atomic === true) {
      if (!isKind(error, 'refused')) return
      // A refused atomic action had no effect, so only the earlier steps can have changed anything.
      mayHaveChanged = changedBefore
    }
    const n = currentAction?.n ?? step.n
    if (n !== undefined) await journal.step('failed', n, error.message)
  }

  async function steps(plannedSteps: readonly ChangeStep[]): Promise<Halt | null> {
    for (const [index, step] of plannedSteps.entries()) {
      try {
        await runStep(step)
      } catch (error) {
        if (!(error instanceof ZkopsError) || !HALTING_ERROR_KINDS.includes(errorKind(error.code))) throw error
        if (mayHaveChanged) return { error, index, step: currentAction?.n }
        const { code, message, hint, file } = error
        await journal.end('aborted', message)
        throw new ZkopsError(code, `${message}; nothing was changed`, { hint, file, cause: error })
      }
    }
    return null
  }

  return { journal, lock, steps }
}

/** How long to wait for a lock holder that is about to exit. */
const LOCK_WAIT_MS = 200

/**
 * The local lock, which lets one process at a time change an ensemble. The lock znode blocks other machines.
 * `name` is the ensemble's name in `inventory`. Throws `refused.locked` if another process is changing it.
 */
export async function withEnsembleLock<T>(name: string, work: () => Promise<T>, inventory: string = ''): Promise<T> {
  const directory = journalsDirectory()
  await createAppDirectory(directory)
  const lock = join(directory, `.lock-${sha256(name + inventory).slice(0, 16)}`)
  // The value is wrapped so that it cannot be mistaken for 'busy'.
  const result = await withLock(lock, async () => ({ value: await work() }), LOCK_WAIT_MS)
  if (result !== 'busy') return result.value

  // The lock is a directory, and the name of its entry begins with the pid of the holder.
  const [holder = ''] = await readdir(lock).catch(() => [])
  const holderPid = /^\d+/.exec(holder)?.[0]
  const byProcess = holderPid === undefined ? '' : ` by process ${holderPid}`
  throw new ZkopsError('refused.locked', `${name} is being changed${byProcess}`, {
    hint: 'Wait until that change has finished, then run the command again.',
  })
}
