/* Determines from the journal and the members how far an interrupted roll has got. */

import { type Journal, progressOf } from '../../change/ensemble/journal.ts'
import { regressionOf } from '../../change/restart/aspects.ts'
import { compareWith } from '../../change/restart/baseline.ts'
import { hasRestarted, type Trace, traceOf } from '../../change/restart/trace.ts'
import type { RollMember } from '../../change/restart/view.ts'
import type { Baseline } from '../../ensemble/restart/compare.ts'
import type { RollJournal, RollPhase, Unplanned } from './work.ts'

/** The steps that the journal records as done, plus an interrupted step that is verified to be complete. */
export async function doneSteps(journal: RollJournal, roll: Unplanned): Promise<ReadonlySet<number>> {
  const { steps } = journal.data
  const done = new Set(progressOf(journal).done)
  for (const [i, entry] of journal.entries.entries()) {
    if (entry.event !== 'begin' || done.has(entry.step)) continue

    // This step was begun but not finished. It counts as done if its member has restarted and works as planned.
    const member = roll.members.find(({ id }) => id === steps[entry.step - 1]?.id)
    const traceBeforeRestart = entry.evidence?.trace as Trace | undefined
    if (member === undefined || !member.ready || traceBeforeRestart === undefined) continue
    const laterEntries = journal.entries
      .slice(i + 1)
      .flatMap((next) => ('step' in next && next.step === entry.step ? [next] : []))
    // Only the last attempt counts: the process may have changed because an earlier one was rolled back.
    if (laterEntries.some(({ event }) => event === 'begin')) continue

    const isRestartInJournal = laterEntries.some(({ evidence }) => evidence?.restarted === true)
    // `hasRestarted` returns undefined if the evidence is inconclusive. The step is then repeated.
    if (hasRestarted(traceBeforeRestart, await traceOf(member), member, isRestartInJournal) !== true) continue
    const phase = roll.kind.phases[steps[entry.step - 1]!.phase]!
    if (await worksAsPlanned(member, phase, baselinesOf(journal).get(entry.step), roll)) done.add(entry.step)
  }
  return done
}

/** Whether the phase's change is in effect on a restarted member, and what worked before still works. */
async function worksAsPlanned(
  member: RollMember,
  phase: RollPhase,
  baseline: Baseline | undefined,
  roll: Unplanned,
): Promise<boolean> {
  const problem = await phase.after?.(member)
  if (problem !== undefined) return false
  const comparisons = await compareWith(baseline ?? {}, member, roll.observer.first, roll)
  return regressionOf(member, comparisons, roll.accept) === undefined
}

/**
 * The baselines by step number, with which a repeated step is compared. Partial baselines are accepted, because earlier
 * zkops releases recorded only the login.
 */
export function baselinesOf({ entries }: Journal): ReadonlyMap<number, Baseline> {
  const baselines = new Map<number, Baseline>()
  for (const entry of entries) {
    if (entry.event !== 'begin') continue
    const { ports, login, data, launch }: Baseline = entry.evidence ?? {}
    if (ports || login || launch) baselines.set(entry.step, { ports, login, data, launch })
  }
  return baselines
}
