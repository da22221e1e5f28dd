/*
 * Resumes an interrupted membership change:
 *
 * 1. The journal lists the planned memberships, and the configuration shows which one was reached. That also settles
 *    the outcome of a request that got no response.
 * 2. The remaining steps are planned and checked like a new change, under the same journal.
 * 3. If the final membership was reached, only the verification remains.
 */

import { type JournalOptions, unfinishedChange } from '../../change/ensemble/find.ts'
import { runningRefusal } from '../../change/ensemble/unfinished.ts'
import type { LiveContext } from '../../ensemble/session.ts'
import { type ParsedMembership, parseMembership } from '../../quorum/membership.ts'
import { hex64 } from '../../support/bigint.ts'
import { emptyPlan, idleChange, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import { noProgress, type Progress } from '../../support/progress.ts'
import { stopsOf, withSuccessors } from './apply/stop-plan.ts'
import {
  changeOf,
  joiningOf,
  noDynamicConfigRefusal,
  observeForChange,
  type PreparedReconfig,
  type ReconfigOptions,
  unsavableReconfig,
  withJoining,
  withStepsAfter,
} from './change.ts'
import { planAndCheck } from './checked-plan.ts'
import { entriesOf, sameMembership } from './observe/current-state.ts'
import { observeJoiners } from './observe/locate.ts'
import type { EnsembleObservation } from './observe/observe.ts'
import { withJoinerContainers } from './observe/with-joiners.ts'
import type { ReconfigJournal } from './plan/plan.ts'

export interface ResumeOptions extends JournalOptions, Pick<ReconfigOptions, 'accept' | 'strict'> {
  readonly progress?: Progress
  readonly waitMs?: number | undefined
}

const KIND = 'reconfig resume'

/** Throws the errors of `observeForChange`, and `usage` for an invalid journal. */
export async function prepareResume(options: ResumeOptions, context: LiveContext): Promise<PreparedReconfig> {
  return planResume(await observeForChange(options.live, context), options, context)
}

/** Whether the unfinished change installs servers for the same result as a new command, which then resumes it. */
export async function repeatsInstallation(
  seen: EnsembleObservation,
  final: ParsedMembership,
  stop: boolean,
): Promise<boolean> {
  const name = { ensemble: seen.name, members: seen.sessions.addresses }
  const journal = await unfinishedChange<ReconfigJournal>('reconfig', name, undefined)
  if (journal?.data.install === undefined || (journal.data.stop ?? false) !== stop) return false
  return sameMembership(parseMembership(journal.plan.base.memberships.at(-1)!), final)
}

export async function planResume(
  seen: EnsembleObservation,
  options: ResumeOptions,
  context: LiveContext,
): Promise<PreparedReconfig> {
  const { name: ensemble, findings, sessions } = seen
  const { committed } = seen.access
  if (committed === null) return noDynamicConfigRefusal(KIND, seen)
  const { version } = committed
  const name = { ensemble, members: sessions.addresses }
  const journal = await unfinishedChange<ReconfigJournal>('reconfig', name, options.journal)
  if (journal === undefined) {
    return unsavableReconfig(idleChange(emptyPlan(KIND, { ensemble, version }, NOTHING_TO_UNDO), findings))
  }

  const { undo } = journal.plan
  const origin = { ensemble, journal: journal.id, version }
  const refusedResume = (refused: Refusal) =>
    unsavableReconfig(refusedChange(emptyPlan(KIND, origin, undo), refused, findings))
  const running = runningRefusal(journal)
  if (running !== null) return refusedResume(running)
  const memberships = journal.plan.base.memberships.map(parseMembership)
  const appliedCount = memberships.findLastIndex((membership) => sameMembership(membership, committed.membership))
  if (appliedCount < 0) {
    const why = `version ${hex64(committed.version)} matches no membership in ${journal.id}: another client changed the membership. Run "zkops reconfig abort" and plan again`
    return refusedResume(refusal('moved', why))
  }

  const { accept: recordedRisks, stop = false, install: installRecord } = journal.data
  const accept = [...new Set([...options.accept, ...recordedRisks])]
  const isComplete = appliedCount === memberships.length - 1
  // A complete change keeps its final membership as the target.
  const remaining = memberships.slice(isComplete ? appliedCount : appliedCount + 1)
  const wanted = { kind: 'resume', memberships: remaining.map(entriesOf) } as const
  const install =
    installRecord === undefined
      ? undefined
      : { waitMs: options.waitMs ?? installRecord.waitMs, progress: options.progress ?? noProgress }
  const joining = await joiningOf(seen, wanted, { ...options, accept, install }, context.signal, installRecord)
  const leaving = withSuccessors(await leavingOf(memberships, seen, context.signal), joining)
  const stops = stop ? await stopsOf(leaving, seen, context.signal) : []

  const ends = [memberships[0]!, memberships.at(-1)] as const
  const resumed = { journal, done: appliedCount }
  const commonWork = { committed, seen, accept, leaving, stops, resumed, signal: context.signal }
  if (isComplete) {
    const draft = emptyPlan(KIND, origin, undo)
    const change = changeOf(withJoining({ ...commonWork, draft, requests: [] }, joining), null, findings)
    return withStepsAfter(unsavableReconfig(change), seen, ends, context.signal)
  }
  const input = joining ?? { seen: await withJoinerContainers(seen, wanted, context.signal), wanted }
  const planned = await planAndCheck(
    input.seen,
    committed,
    input.wanted,
    { ...options, accept },
    context.signal,
    joining,
  )
  const draft = { ...planned.plan.plan, kind: KIND, undo }
  const { requests } = planned.plan
  const work = withJoining({ ...commonWork, seen: input.seen, draft, requests, secrets: planned.secrets }, joining)
  const prepared = unsavableReconfig(changeOf(work, planned.refused, planned.findings), planned.prechecks)
  return withStepsAfter(prepared, input.seen, ends, context.signal)
}

/** Servers that were already removed are not observed with the ensemble, so they are queried separately. */
async function leavingOf(memberships: readonly ParsedMembership[], seen: EnsembleObservation, signal: AbortSignal) {
  const last = memberships.at(-1)!
  const lines = new Map([...memberships[0]!.lines].filter(([id]) => !last.servers.has(id)))
  return (await observeJoiners(lines, seen, signal)).map(({ member }) => member)
}
