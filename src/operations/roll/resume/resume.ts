/*
 * Resumes an interrupted roll:
 *
 * 1. The journal lists the completed steps, and identifies the old process of the member whose step had begun.
 * 2. That step counts as done if the member has a new process, is back (rejoin-gate.ts), has the roll's change in effect, and matches
 *    the baseline in the journal. Otherwise the step is repeated, which is harmless.
 * 3. The remaining steps run like any other roll, under the same journal.
 */

import { unfinishedChange } from '../../../change/ensemble/find.ts'
import { resumePlan, runningRefusal } from '../../../change/ensemble/unfinished.ts'
import { configText, sameConfig } from '../../../change/restart/config-text.ts'
import { inRestartOrder } from '../../../change/restart/order.ts'
import { refusalOf } from '../../../change/restart/refusals.ts'
import { DOWNTIME } from '../../../change/restart/rollout.ts'
import { noLeaderHint, noLeaderText } from '../../../change/restart/state-text.ts'
import type { RollView } from '../../../change/restart/view.ts'
import { ensembleName } from '../../../ensemble/identity.ts'
import { isCutOff } from '../../../ensemble/outage.ts'
import { type Change, emptyPlan, idleChange, type Refusal, refusedChange } from '../../../support/change.ts'
import { NOTHING_TO_UNDO } from '../../../support/plan-phrases.ts'
import type { TaskContext } from '../../../support/progress.ts'
import { quoted } from '../../../support/shell-words.ts'
import { applyRoll } from '../apply.ts'
import { checkedPlan, checkRoll, type RollJudgement, refusedRoll } from '../checks/check.ts'
import { planSteps, requireCommands } from '../plan.ts'
import { checkExecutors } from '../prepare.ts'
import type { RollJournal, RollStep, RollWork, Unplanned } from '../work.ts'
import { baselinesOf, doneSteps } from './progress.ts'
import { type HostEvidence, memberIds, type ResumeRollOptions, rebuildRoll } from './rebuild.ts'

/** Throws the errors of `prepareRoll`, and `usage` for a journal that is not from a roll. */
export async function prepareResume(options: ResumeRollOptions, context: TaskContext): Promise<Change> {
  const found = options.live
  const name = ensembleName(found.target)
  const { ensemble } = name
  const journal = await unfinishedChange<RollJournal>('roll', name, options.journal)
  if (journal === undefined) {
    return idleChange(emptyPlan('roll resume', { ensemble }, NOTHING_TO_UNDO), found.findings)
  }
  const { roll, evidence } = await rebuildRoll(journal, found, options, context)
  return remainingChange(journal, roll, evidence)
}

/** Plans and checks the steps that are not done yet. */
async function remainingChange(journal: RollJournal, roll: Unplanned, evidence: HostEvidence): Promise<Change> {
  const { found, members } = roll
  const { steps } = journal.data
  const { deployed } = journal.plan.base
  const view = roll.observer.first
  const done = await doneSteps(journal, roll)
  const remainingSteps = remainingInOrder(steps, done, roll)
  const configuration = expectedConfiguration(journal, view)
  const base = {
    ensemble: ensembleName(found.target).ensemble,
    journal: journal.id,
    roll: journal.plan.kind,
    leader: view.leaders[0] ?? null,
    configuration,
    done: steps.flatMap(({ id }, i) => (done.has(i + 1) ? [id] : [])),
  }
  const undo = undoWithExec(journal, roll.exec)
  const plan = resumePlan('roll resume', base, planSteps(remainingSteps, roll), undo)

  // A rollout may have restarted a member that has left since.
  const requiredIds = deployed === undefined ? memberIds(journal) : []
  const missing = requiredIds.filter((id) => !members.some((member) => member.id === id))
  const earlyRefusal = runningRefusal(journal) ?? membershipChangedRefusal(view, configuration, missing)
  const judgement =
    earlyRefusal === null ? await checkRemaining(remainingSteps, evidence, roll) : refusedRoll(earlyRefusal)
  if (judgement.refused !== null) return refusedChange(plan, judgement.refused, found.findings)

  const work: RollWork = {
    ...roll,
    plan,
    steps,
    done,
    resumed: journal,
    outage: judgement.outage,
    baselines: baselinesOf(journal),
  }
  const findings = [...found.findings, ...judgement.findings]
  return { plan: checkedPlan(plan, judgement), refused: null, findings, apply: () => applyRoll(work) }
}

/** `done` has step numbers, which start at 1. The order is computed again, because the leader may have changed. */
function remainingInOrder(
  steps: readonly RollStep[],
  done: ReadonlySet<number>,
  { members, observer }: Unplanned,
): RollStep[] {
  const order = inRestartOrder(members, observer.first.rollout).map(({ id }) => id)
  return steps
    .filter(({ id }, i) => !done.has(i + 1) && order.includes(id))
    .sort((a, b) => a.phase - b.phase || order.indexOf(a.id) - order.indexOf(b.id))
}

/** The membership with which the roll began, or the new server list if the roll itself has put that into effect. */
function expectedConfiguration({ plan }: RollJournal, view: RollView): string | null {
  const { deployed, configuration } = plan.base
  const isRolledOut = deployed !== undefined && sameConfig(configText(view.membership), deployed)
  return isRolledOut ? configText(view.membership) : configuration
}

/** A corrected --exec applies to the undo as well. */
function undoWithExec({ plan, data }: RollJournal, exec: string | undefined): string {
  return plan.undo.replace(` --exec ${quoted(data.exec ?? '')}`, () => ` --exec ${quoted(exec ?? '')}`)
}

function membershipChangedRefusal(view: RollView, planned: string | null, missing: readonly number[]): Refusal | null {
  const now = configText(view.membership)
  // Only static lists, which have no version or version 0, can be allowed to differ.
  const mayDiffer = view.allowDifferentLists && !view.membership?.version
  const hasChanged = !sameConfig(now, planned) && !mayDiffer
  if (!hasChanged && missing.length === 0 && !isCutOff(view.overview)) return null
  // Without a leader, members may be missing from the view only because they cannot be identified.
  if (!hasChanged && view.leaders.length === 0) {
    const why = `${noLeaderText(view)}. ${noLeaderHint(view)} Then resume`
    return { code: 'refused.no-leader', why, counterexample: null }
  }
  const why = 'the membership has changed since the roll began: start a new roll, which replaces this one'
  return { code: 'refused.moved', why, counterexample: { planned, now, missing: missing.join(', ') } }
}

async function checkRemaining(
  remainingSteps: readonly RollStep[],
  evidence: HostEvidence,
  roll: Unplanned,
): Promise<RollJudgement> {
  const [first] = remainingSteps
  if (first === undefined) return refusedRoll(null)
  const members = roll.members.filter(({ id }) => remainingSteps.some((step) => step.id === id))
  const executors = await checkExecutors(members, roll)
  if (executors.refused !== null) return refusedRoll(executors.refused)
  requireCommands(remainingSteps, roll)
  // The first member may have been left stopped. The others are checked after it has rejoined.
  const unhealthy = refusalOf(roll.observer.first, [first.id], roll.accept.includes(DOWNTIME))
  // The refusals specific to this kind of roll apply only to the state before the roll began.
  const judgement = await checkRoll(
    remainingSteps,
    { ...evidence, unhealthy },
    { ...roll, kind: { ...roll.kind, refused: null } },
  )
  return { ...judgement, findings: [...executors.findings, ...judgement.findings] }
}
