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
import { type ChangeStep, type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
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
  const { plan, steps, service, observer, progress, signal } = work
  const before = await observer.poll()
  const member = before.members.find(({ id }) => id === work.member.id) ?? work.member
  let { rehearsal } = work
  const isToServe = steps.some(({ kind }) => kind === 'start')
  const baseline = isToServe
    ? await takeBaseline(member, before, { survey: rehearsal.edits.survey, newConfig: undefined }, work)
    : {}
  let view: RollView | undefined
  let isPut = false

  const stop = (n: number, command: MemberAction): ChangeStep => ({
    async gate() {
      throwIfRefused(await work.stopRefusal(await observer.poll()))
      progress.step(`stopping ${member.name}`)
      const act = async () => void (await stopMember(member, before, work))
      return { n, detail: command.text, run: act }
    },
  })
  const put = (n: number): ChangeStep => ({
    async gate() {
      if (!hasEdits(rehearsal.edits)) return null
      if (member.ready && hasQuorumWithout(before, member.id)) await waitForElection(work)
      const files = await inspectHost(host, signal)
      rehearsal = await work.replan(files.fingerprint)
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
        run: async () => void (await commitEdits(edits, signal)),
        async after() {
          isPut = true
          if (!(await mayRun(member, work))) return
          // The server may have read some files before they were replaced.
          await service?.stop.run(signal)
          throw restartedError(member)
        },
      }
    },
  })
  const start = (n: number, commands: readonly MemberAction[]): ChangeStep => ({
    async gate() {
      if (!rehearsal.startsAfter) return null
      const now = await observer.poll()
      if (commands.length > 0) throwIfRefused(await work.startRefusal(now, rehearsal))
      // Another operator may have begun a change while this plan was waiting for its confirmation.
      if (commands.length > 0 && host.lease === undefined) await requireNoChange(rehearsal.edits, signal)
      return {
        n,
        detail: `start ${member.name}`,
        async run() {
          view = await startMember(member, now, commands, work)
          return undefined
        },
      }
    },
  })
  const changeStep = (step: MemberStep, i: number): ChangeStep => {
    const n = shownSteps(steps.slice(0, i)).length + 1
    switch (step.kind) {
      case 'stop':
        return stop(n, step.command)
      case 'put':
        return put(n)
      case 'start':
        return start(n, step.commands)
      case 'verify':
        // The checks change nothing, so they follow the journaled steps.
        return { unlocked: true, gate: async () => null }
    }
  }

  const halt = await run.steps(steps.map(changeStep))
  const journal = rehearsal.edits.swap?.kind === 'undo' ? null : (rehearsal.edits.swap?.bundle.directory ?? null)
  if (halt === null) {
    const verified = await work.verify(rehearsal, view && { view, baseline })
    for (const open of await openJournals(work.found.target, member.id)) {
      await (await resumeJournal(open)).end('done', plan.kind)
    }
    return { stepsDone: plan.steps.length, verified, journal, undo: null }
  }
  const { error, index, step } = halt
  // Only the commit can leave a mixture. If something else acts on the member, its state is unknown.
  const isContended = isCode(error, 'stopped.not-gone', 'refused.busy', 'refused.moved')
  const isBeforeCommit = steps[index]!.kind === 'put' && step === undefined && !isPut
  const isUnchanged = isBeforeCommit && !isContended
  const mayRestore = isUnchanged && member.answer !== null && rehearsal.startsBefore
  const restored =
    mayRestore && (await startMember(member, await observer.poll(), [service!.start], work).catch(nullOnFailure))
  const state = isUnchanged ? `No file was changed, and ${member.name} ${restored ? 'runs again' : 'is stopped'}.` : []
  const hint = [state, 'Fix the cause, and run the same command again.', error.hint ?? []].flat().join(' ')
  const stepsDone = shownSteps(steps.filter(({ kind }, i) => (kind === 'put' ? isPut : i < index))).length
  const stopped = { code: error.code, why: error.message, hint, ...(step && { step }) }
  return { stepsDone, verified: [], journal: isPut ? journal : null, undo: null, stopped }
}

/** The other members have to serve before they can be checked for the writes of a stopped leader. */
async function waitForElection({ observer, member, waitMs, signal }: MemberWork<Rehearsal>): Promise<void> {
  for (const deadline = clock.now() + waitMs; clock.now() < deadline; await clock.sleep(POLL_MS, signal)) {
    const view = await observer.poll()
    if (view.leaders.length === 1 && hasQuorumWithout(view, member.id)) return
  }
}
