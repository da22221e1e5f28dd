/*
 * Changes the files of one member: stop, put, start and verify.
 *
 * The member is started only on files that are all old or all new, and only if their simulated start succeeds. The files
 * show how far an interrupted run got, so the same command continues it. Its journal only tells a completed put from one
 * that has not begun, and blocks no other change.
 */

import { join } from 'node:path'
import { isDeepStrictEqual } from 'node:util'
import { ensembleName, isSameEnsemble } from '../../ensemble/identity.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { MemberAction } from '../../ensemble/member-actions.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import { type Applied, type Check, type Plan, type Refusal, throwIfRefused } from '../../support/change.ts'
import { clock } from '../../support/clock.ts'
import { isCode, nullOnFailure } from '../../support/errors.ts'
import { listJournals } from '../ensemble/find.ts'
import { type Journal, journalsDirectory, progressOf, resumeJournal } from '../ensemble/journal.ts'
import { withOptionalLock } from '../ensemble/lock-znode.ts'
import {
  type ChangeStep,
  type Halt,
  type OnlineChange,
  type Run,
  runChange,
  type StepAction,
} from '../ensemble/runner.ts'
import type { Bundle } from '../files/undo-bundle.ts'
import { takeBaseline } from '../restart/baseline.ts'
import { lockSession } from '../restart/sessions.ts'
import { hasQuorumWithout, type RollMember, type RollView } from '../restart/view.ts'
import { type FileEdits, hasEdits } from './edits.ts'
import { type DataHost, inspectHost } from './host.ts'
import { requireNoChange, withLease } from './lease.ts'
import { commitEdits, stageEdits } from './put.ts'
import { mayRun, restartedError, type ServiceWork, startMember, stopMember } from './service.ts'
import { type MemberStep, shownSteps } from './steps.ts'

/** A change that has been applied to a copy of the member's files. */
export interface Rehearsal {
  readonly edits: FileEdits
  /** Identifies the command and its choice of a remedy or bundle. */
  readonly command: string
  /** Whether a server starts without loss from the old files, and from the new ones. */
  readonly startsBefore: boolean
  readonly startsAfter: boolean
}

export interface MemberWork<R extends Rehearsal> extends ServiceWork {
  readonly plan: Plan
  readonly member: RollMember
  readonly rehearsal: R
  /** The steps that `plan` shows. */
  readonly steps: readonly MemberStep[]
  /** Judges the stop again, just before it. */
  stopRefusal(view: RollView): Promise<Refusal | null>
  /** Judges the start again, just before it. */
  startRefusal(view: RollView, rehearsal: R): Promise<Refusal | null>
  /** Plans on the files of the stopped member, unless `rehearsal` still holds. Throws `refused.*` if more would be lost. */
  replan(fingerprint: string): Promise<R>
  /** `started` is undefined if the member was left stopped. */
  verify(
    rehearsal: R,
    started: { readonly view: RollView; readonly baseline: Baseline } | undefined,
  ): Promise<readonly Check[]>
}

const POLL_MS = 200

const directory = (): string => join(journalsDirectory(), 'members')

async function openJournals(target: Target, id: number): Promise<readonly Journal[]> {
  return (await listJournals(directory())).filter(
    (journal) =>
      journal.data === id && isSameEnsemble(journal, ensembleName(target)) && progressOf(journal).outcome === null,
  )
}

/** Whether an interrupted run of this command has completed its put. `bundles` are those on the member. */
export async function wasPut(
  target: Target,
  id: number,
  command: string,
  bundles: readonly Bundle[],
): Promise<boolean> {
  const evidence = { command, bundleIds: bundles.map((bundle) => bundle.id) }
  const entries = (await openJournals(target, id)).flatMap((journal) => journal.entries)
  return entries.some((entry) => entry.event === 'begin' && isDeepStrictEqual(entry.evidence, evidence))
}

/** Throws `refused.*` and `stopped.*` if nothing has changed. */
export function applyToMember<R extends Rehearsal>(work: MemberWork<R>): Promise<Applied> {
  const { plan, member, found, observer, rehearsal, signal } = work
  const name = ensembleName(found.target)
  const change: OnlineChange<Journal> = {
    head: { kind: 'member', ...name, plan, data: member.id },
    resumed: null,
    scope: { lock: name.ensemble, directory: directory() },
    signal,
    // The lock znode needs a quorum that outlasts the stop.
    withLock: (run) =>
      hasQuorumWithout(observer.first, member.id)
        ? withOptionalLock({ connect: () => lockSession(work), kind: plan.kind, signal }, run)
        : run({ session: null, keep: async () => {} }),
  }
  const { edits } = rehearsal
  return runChange(change, (run) =>
    hasEdits(edits)
      ? withLease(edits, plan.kind, signal, (host) => runSteps(work, host, run))
      : runSteps(work, edits.host, run),
  )
}

async function runSteps<R extends Rehearsal>(work: MemberWork<R>, host: DataHost, run: Run): Promise<Applied> {
  const { plan, steps, observer } = work
  const before = await observer.poll()
  const member = before.members.find(({ id }) => id === work.member.id) ?? work.member
  const isToServe = steps.some(({ kind }) => kind === 'start')
  const baseline = isToServe
    ? await takeBaseline(member, before, { survey: work.rehearsal.edits.survey, newConfig: undefined }, work)
    : {}

  const memberRun = new MemberRun(work, host, member, before)
  const halt = await run.steps(memberRun.changeSteps())
  if (halt !== null) return memberRun.handleHalt(halt)

  const { rehearsal, viewAfterStart: view } = memberRun
  const verified = await work.verify(rehearsal, view && { view, baseline })
  for (const open of await openJournals(work.found.target, member.id)) {
    await (await resumeJournal(open)).end('done', plan.kind)
  }
  return { stepsDone: plan.steps.length, verified, journal: bundleDirectoryOf(rehearsal), undo: null }
}

/** An undo removes its bundle. */
function bundleDirectoryOf({ edits: { swap } }: Rehearsal): string | null {
  return swap === undefined || swap.kind === 'undo' ? null : swap.bundle.directory
}

/** The steps of one run, and what they have done so far. */
class MemberRun<R extends Rehearsal> {
  /** The put replaces it with one that is based on the files of the stopped member. */
  rehearsal: R
  viewAfterStart: RollView | undefined
  private isPut = false
  private readonly work: MemberWork<R>
  private readonly host: DataHost
  /** The member and the ensemble before the first step. */
  private readonly member: RollMember
  private readonly before: RollView

  constructor(work: MemberWork<R>, host: DataHost, member: RollMember, before: RollView) {
    this.work = work
    this.host = host
    this.member = member
    this.before = before
    this.rehearsal = work.rehearsal
  }

  changeSteps(): readonly ChangeStep[] {
    const { steps } = this.work
    return steps.map((step, i) => this.changeStep(step, shownSteps(steps.slice(0, i)).length + 1))
  }

  private changeStep(step: MemberStep, n: number): ChangeStep {
    switch (step.kind) {
      case 'stop':
        return { gate: () => this.prepareStop(n, step.command) }
      case 'put':
        return { gate: () => this.preparePut(n) }
      case 'start':
        return { gate: () => this.prepareStart(n, step.commands) }
      case 'verify':
        // The checks change nothing, so they follow the journaled steps.
        return { unlocked: true, gate: async () => null }
    }
  }

  private async prepareStop(n: number, command: MemberAction): Promise<StepAction> {
    const { work, member, before } = this
    const { observer, progress } = work
    throwIfRefused(await work.stopRefusal(await observer.poll()))
    progress.step(`stopping ${member.name}`)
    return {
      n,
      detail: command.text,
      run: async () => {
        await stopMember(member, before, work)
      },
    }
  }

  private async preparePut(n: number): Promise<StepAction | null> {
    const { work, host, member, before } = this
    const { service, progress, signal } = work
    if (!hasEdits(this.rehearsal.edits)) return null
    if (member.ready && hasQuorumWithout(before, member.id)) await waitForElection(work)

    const files = await inspectHost(host, signal)
    const rehearsal = await work.replan(files.fingerprint)
    this.rehearsal = rehearsal
    if (rehearsal.edits.files.fingerprint !== files.fingerprint) throw restartedError(member)

    const edits = { ...rehearsal.edits, host, files }
    progress.step(`changing the files of ${member.name}`)
    await stageEdits(edits, signal)
    if (await mayRun(member, work)) throw restartedError(member)
    return {
      n,
      detail: 'put the files',
      evidence: { command: rehearsal.command, bundleIds: edits.bundleIds },
      atomic: true,
      run: async () => {
        await commitEdits(edits, signal)
      },
      after: async () => {
        this.isPut = true
        if (!(await mayRun(member, work))) return
        // The server may have read some files before they were replaced.
        await service?.stop.run(signal)
        throw restartedError(member)
      },
    }
  }

  private async prepareStart(n: number, commands: readonly MemberAction[]): Promise<StepAction | null> {
    const { work, host, member, rehearsal } = this
    const { observer, signal } = work
    if (!rehearsal.startsAfter) return null
    const now = await observer.poll()
    if (commands.length > 0) throwIfRefused(await work.startRefusal(now, rehearsal))
    // Another operator may have begun a change while this plan was waiting for its confirmation.
    if (commands.length > 0 && host.lease === undefined) await requireNoChange(rehearsal.edits, signal)
    return {
      n,
      detail: `start ${member.name}`,
      run: async () => {
        this.viewAfterStart = await startMember(member, now, commands, work)
      },
    }
  }

  async handleHalt({ error, index, step }: Halt): Promise<Applied> {
    const { isPut } = this
    const { steps } = this.work
    // Only the commit can leave a mixture. If something else acts on the member, its state is unknown.
    const isContended = isCode(error, 'stopped.not-gone', 'refused.busy', 'refused.moved')
    const isBeforeCommit = steps[index]!.kind === 'put' && step === undefined && !isPut

    const sentences: string[] = []
    if (isBeforeCommit && !isContended) {
      const state = (await this.restartOnOldFiles()) ? 'runs again' : 'is stopped'
      sentences.push(`No file was changed, and ${this.member.name} ${state}.`)
    }
    sentences.push('Fix the cause, and run the same command again.')
    if (error.hint !== undefined) sentences.push(error.hint)

    const stepsDone = shownSteps(steps.filter(({ kind }, i) => (kind === 'put' ? isPut : i < index))).length
    const stopped = { code: error.code, why: error.message, hint: sentences.join(' '), ...(step && { step }) }
    return { stepsDone, verified: [], journal: isPut ? bundleDirectoryOf(this.rehearsal) : null, undo: null, stopped }
  }

  /** Starts the member if it ran before, and if its old files allow that. Returns whether it runs. */
  private async restartOnOldFiles(): Promise<boolean> {
    const { work, member } = this
    if (member.answer === null || !this.rehearsal.startsBefore) return false
    const view = await startMember(member, await work.observer.poll(), [work.service!.start], work).catch(nullOnFailure)
    return view !== null
  }
}

/** The other members have to serve before they can be checked for the writes of a stopped leader. */
async function waitForElection({ observer, member, waitMs, signal }: MemberWork<Rehearsal>): Promise<void> {
  const deadline = clock.now() + waitMs
  while (clock.now() < deadline) {
    const view = await observer.poll()
    if (view.leaders.length === 1 && hasQuorumWithout(view, member.id)) return
    await clock.sleep(POLL_MS, signal)
  }
}
