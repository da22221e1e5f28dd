/*
 * Runs a job that installs all servers of an ensemble. Each phase is completed on every host before the next begins. The
 * same command continues an interrupted job, so its journal blocks no other change.
 *
 * --install stages files as change/member/ does, and runs the generated install.sh. Every phase can be repeated. For a
 * joiner, templates/exec/peer.sh reads a member's installation, and operations/config/joiner/ turns it into functions
 * of the install script.
 */

import type { Target } from '../../config/inventory/target.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import {
  type Applied,
  type Change,
  type Check,
  makePlan,
  type Plan,
  type PlanBase,
  type PlanStep,
  type Refusal,
  refusedChange,
  reversibleStep,
  withNotes,
} from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import type { Progress } from '../../support/progress.ts'
import { openJournals, requireSameTarget } from '../ensemble/find.ts'
import { completeJournals, filterByKind, type Journal, journalsDirectory } from '../ensemble/journal.ts'
import { type ChangeStep, type Halt, type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
import type { ServerWork } from './servers.ts'

/** One step of the plan. It can be repeated. */
export interface Phase extends Omit<PlanStep, 'n'> {
  run(): Promise<unknown>
}

export interface JobData {
  /** Equal for two runs that want the same result. */
  readonly key: string
  /** Equal for the runs that continue each other. It is the id of their undo bundles. */
  readonly bundle: string
}

export interface Job extends Pick<Plan, 'kind' | 'base' | 'loses' | 'undo'> {
  readonly data: JobData
  readonly phases: readonly Phase[]
  readonly notes: readonly string[]
  readonly findings: readonly Finding[]
  /** The command that undoes the job, or aborts it. */
  readonly undoCommand: string
  /** Whether a job that has stopped can be undone (default: once it has passed its stop). */
  hasEffect?(): boolean
  /** The job is complete only after the operator has started the servers, and has repeated the command. */
  readonly staysOpen?: boolean
  /** Holds the leases. */
  around?(work: () => Promise<Applied>): Promise<Applied>
  verify(): Promise<readonly Check[]>
}

const directory = (): string => journalsDirectory('installs')

export function phase(action: string, target: string, detail: string, run: Phase['run']): Phase {
  return { ...reversibleStep(action, target, detail), run }
}

export const planStepOf = ({ run: _, ...step }: Phase): Omit<PlanStep, 'n'> => step

/** `n` is the number of the phase in its plan. */
export function changeStepOf({ action, target, run }: Phase, n: number, progress: Progress): ChangeStep {
  return {
    async gate() {
      progress.step(`${action}: ${target}`)
      return {
        n,
        detail: action,
        async run() {
          await run()
        },
      }
    },
  }
}

export interface UnfinishedJob<Data extends JobData = JobData> {
  readonly kind: string
  readonly data: Data
  /** The actions that its runs have begun. */
  readonly begun: readonly string[]
}

/** The newest job of the ensemble, unless it is complete. Throws `refused.other-target`. */
export async function unfinishedJob<Data extends JobData>(target: Target): Promise<UnfinishedJob<Data> | undefined> {
  const name = ensembleName(target)
  await requireSameTarget(name)
  const journals = filterByKind<Journal<'install', PlanBase, Data>>('install', await openJournals(name, directory()))
  const newestJournal = journals.at(-1)
  if (newestJournal === undefined) return undefined
  const entries = journals
    .filter(({ data }) => data.bundle === newestJournal.data.bundle)
    .flatMap((journal) => journal.entries)
  const begun = entries.flatMap((entry) => (entry.event === 'begin' ? entry.detail : []))
  return { kind: newestJournal.plan.kind, data: newestJournal.data, begun }
}

export const CONTINUED = 'this continues an earlier run of the command, and keeps the data that it has installed'

export function jobChange(job: Job, refused: Refusal | null, { target, signal, progress }: ServerWork): Change {
  const { phases, findings, data, undoCommand: undo, around = (work) => work() } = job
  const verification = reversibleStep('verify', targetName(target), 'every member serves, and has the same data')
  const plan = withNotes(makePlan({ ...job, steps: [...phases.map(planStepOf), verification] }), job.notes)
  if (refused !== null) return refusedChange(plan, refused, findings)

  const name = ensembleName(target)
  const change: OnlineChange<Journal> = {
    head: { kind: 'install', ...name, plan, data },
    resumed: null,
    scope: { lock: name.ensemble, directory: directory() },
    signal,
    // No server is left that could hold the lock znode.
    withLock: (run) => run({ session: null, keep: async () => {} }),
  }
  const runPhases = async ({ steps, journal: { file: journal } }: Run): Promise<Applied> => {
    const halt = await steps(phases.map((jobPhase, i) => changeStepOf(jobPhase, i + 1, progress)))
    if (halt !== null) return haltedResult(job, halt, journal)

    const verified = await job.verify()
    if (!job.staysOpen) await completeJournals(await openJournals(name, directory()), plan.kind)
    return { stepsDone: plan.steps.length, verified, journal, undo }
  }
  return { plan, refused, findings, apply: () => runChange(change, (run) => around(() => runPhases(run))) }
}

function haltedResult(job: Job, { error, index }: Halt, journal: string): Applied {
  const hint = `${error.hint ?? ''} Fix the cause, and run the same command again.`.trim()
  const begunPhases = job.phases.slice(0, index + 1)
  const hasEffect = job.hasEffect?.() ?? begunPhases.some(({ action }) => action !== 'stage' && action !== 'stop')
  const stopped = { code: error.code, why: error.message, hint, step: index + 1 }
  return { stepsDone: index, verified: [], journal, undo: hasEffect ? job.undoCommand : null, stopped }
}
