/*
 * Changes the files of one member: stop, put, start and verify.
 *
 * The member is started only on files that are all old or all new, and only if their simulated start succeeds. The files
 * show how far an interrupted run got, so the same command continues it. Its journal only tells a completed put from one
 * that has not begun, and blocks no other change.
 *
 * The local change leaves an undo bundle in the copy, which put.ts turns into calls of templates/exec/put.sh. Each
 * script checks a lease, and the last one a fingerprint of the files.
 */

import { isDeepStrictEqual } from 'node:util'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import type { Applied, Check, Plan, Refusal } from '../../support/change.ts'
import { openJournals, requireSameTarget } from '../ensemble/find.ts'
import { withOptionalLock } from '../ensemble/held-lock.ts'
import { completeJournals, type Journal, journalsDirectory } from '../ensemble/journal.ts'
import { type OnlineChange, type Run, runChange } from '../ensemble/runner.ts'
import type { Bundle } from '../files/undo-bundle.ts'
import { takeBaseline } from '../restart/baseline.ts'
import { lockSession } from '../restart/sessions.ts'
import { hasQuorumWithout, type RollMember, type RollView } from '../restart/view.ts'
import { type FileEdits, hasEdits } from './edits.ts'
import type { DataHost } from './host.ts'
import { withLease } from './lease.ts'
import { bundleDirectoryOf, MemberRun } from './run.ts'
import type { ServiceWork } from './service.ts'
import type { MemberStep } from './steps.ts'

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

const directory = (): string => journalsDirectory('members')

async function unfinishedJournals(target: Target, id: number): Promise<readonly Journal[]> {
  return (await openJournals(ensembleName(target), directory())).filter(({ data }) => data === id)
}

/**
 * Whether an interrupted run of this command has completed its put. `bundles` are those on the member.
 * Throws `refused.other-target`.
 */
export async function wasPut(
  target: Target,
  id: number,
  command: string,
  bundles: readonly Bundle[],
): Promise<boolean> {
  await requireSameTarget(ensembleName(target))
  const evidence = { command, bundleIds: bundles.map((bundle) => bundle.id) }
  const entries = (await unfinishedJournals(target, id)).flatMap((journal) => journal.entries)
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
  const verified = await work.verify(rehearsal, view === undefined ? undefined : { view, baseline })
  await completeJournals(await unfinishedJournals(work.found.target, member.id), plan.kind)
  return { stepsDone: plan.steps.length, verified, journal: bundleDirectoryOf(rehearsal), undo: null }
}
