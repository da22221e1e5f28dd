/*
 * Runs a change to members that may be pods. A pod that cannot be read is held first, and is released afterwards unless
 * the change has taken over its hold. Whatever is left for the operator is shown as commands.
 */

import { withRestarts } from '../../change/pods/checks.ts'
import { type MemberSet, memberSets, podsOf, podsText } from '../../change/pods/members.ts'
import { findTarget, type LiveOptions } from '../../ensemble/inventory/target.ts'
import { type HoldGoal, holdLines, podNamesOf } from '../../net/platform/pod-hold.ts'
import { type Change, type ChangeResult, type Check, type PlanResult, withNotes } from '../../support/change.ts'
import { isKind, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type HoldWork, planFirstHold } from './first-hold.ts'
import type { JobChange } from './rehearse.ts'
import { releaseUnchanged } from './release-pods.ts'

type Result = PlanResult | ChangeResult

export interface PodRequest extends TaskContext {
  readonly live: LiveOptions
  /** Undefined selects all members. */
  readonly id?: number
  readonly hold?: boolean | undefined
  readonly starts?: boolean
  readonly waitMs: number | undefined
}

export interface PodDialog {
  /** Shows, confirms and applies a change. */
  change(change: JobChange): Promise<Result>
  showChecks(checks: readonly Check[]): void
  showCommands(title: string, lines: readonly string[]): void
}

/** Plans the change, and passes it to `use`. */
type Planner = (use: PodDialog['change']) => Promise<Result>

/** Throws what `plan` throws, `usage` for --hold without a StatefulSet, `refused.*` and `stopped.*`. */
export async function changeOnPods(
  kind: string,
  request: PodRequest,
  dialog: PodDialog,
  plan: Planner,
): Promise<Result> {
  const { id, hold, starts = true } = request
  // The planner reports a wrong target itself, and may need no access to the StatefulSet.
  const ignoreUnlessHolding = (error: unknown) => (hold ? Promise.reject(error) : nullOnFailure(error))
  const target = (await findTarget(request.live).catch(ignoreUnlessHolding))?.target
  const ids = target?.servers.map((server) => server.id).filter((serverId) => id === undefined || serverId === id) ?? []
  if (target === undefined || ids.length === 0) return plan(dialog.change)
  const work: HoldWork = { ...request, kind, target, ids, hold, starts }
  const sets = (await memberSets(ids, work).catch(ignoreUnlessHolding)) ?? []
  if (sets.length === 0 && !hold) return plan(dialog.change)
  if (sets.length === 0) {
    throw new ZkopsError('usage', '--hold requires a member that is a pod of a StatefulSet', {
      hint: 'Omit --hold, or check the namespace and context in exec.',
    })
  }

  const result = await holdAndChange(sets, work, dialog, plan).catch(async (error) => {
    nullOnFailure(error)
    await showManualSteps({ lacksHold: false }, work, dialog)
    throw error
  })
  const lacksHold = !hold && result.refused?.code === 'refused.running-server'
  return { ...result, plan: withNotes(result.plan, await showManualSteps({ lacksHold }, work, dialog)) }
}

async function holdAndChange(
  sets: readonly MemberSet[],
  work: HoldWork,
  dialog: PodDialog,
  plan: Planner,
): Promise<Result> {
  const firstHold = await planFirstHold(sets, work)
  if (firstHold !== undefined) return afterHold(firstHold, work, dialog, plan)
  let isPlanned = false
  try {
    return await plan((change) => {
      isPlanned = true
      return dialog.change(change)
    })
  } catch (error) {
    if (isPlanned || !isKind(error, 'server')) throw error
    // The first crash of a loop may come while the files are read.
    const lateHold = await planFirstHold(await memberSets(work.ids, work), work)
    if (lateHold === undefined) throw error
    return afterHold(lateHold, work, dialog, plan)
  }
}

async function afterHold(firstHold: Change, work: HoldWork, dialog: PodDialog, plan: Planner): Promise<Result> {
  const holdResult = await dialog.change(firstHold)
  if (!('outcome' in holdResult) || holdResult.outcome !== 'done') return holdResult
  const result = await plan(dialog.change).catch(async (error) => {
    nullOnFailure(error)
    await releaseUnchanged(work, { verifies: false }).catch(nullOnFailure)
    throw error
  })
  const isComplete = 'outcome' in result && (result.outcome === 'done' || result.outcome === 'nothing')
  const checks = await releaseUnchanged(work, { verifies: isComplete })
  dialog.showChecks(checks)
  const notes = firstHold.plan.steps
    .slice(0, holdResult.stepsDone)
    .map((step) => `done first: ${step.action} ${step.target}`)
  const resultWithNotes = { ...result, plan: withNotes(result.plan, notes) }
  return 'outcome' in resultWithNotes
    ? { ...resultWithNotes, verified: [...resultWithNotes.verified, ...checks] }
    : resultWithNotes
}

/** Shows the commands that begin or end a hold by hand, and also returns them as notes for the plan. */
async function showManualSteps(
  { lacksHold }: { readonly lacksHold: boolean },
  work: HoldWork,
  dialog: PodDialog,
): Promise<readonly string[]> {
  const notes: string[] = []
  async function show(set: MemberSet, goal: HoldGoal, title: string): Promise<void> {
    const lines = holdLines(set, await withRestarts(set, goal, work))
    if (lines.length === 0) return
    dialog.showCommands(title, lines)
    notes.push(`${title} ${lines.join(' && ')}`)
  }
  for (const set of (await memberSets(work.ids, work).catch(nullOnFailure)) ?? []) {
    const pods = podsOf(set, work.ids)
    const hold = podNamesOf(pods)
    if (lacksHold) await show(set, { hold }, `To hold ${podsText(hold)} by hand, run this, and repeat the command:`)
    if (!pods.some(({ isRecorded }) => isRecorded) && !set.templateSleeps) continue
    const title = `StatefulSet ${set.name} is on hold. To end that by hand, with no check of the data, run:`
    await show(set, { release: hold }, title)
  }
  return notes
}
