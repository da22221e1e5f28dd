/*
 * Runs a change to members that may be pods. To hold a pod is to run `sleep` in place of its server, so that its files
 * can be read and replaced. A pod that cannot be read is held before the change is planned. The change releases the
 * pods that it works on, and this module releases the others. Whatever is left for the operator is shown as commands.
 */

import { requireSameTarget } from '../../change/ensemble/find.ts'
import { withRestarts } from '../../change/pods/blockers.ts'
import { withPermissionsHint } from '../../change/pods/checks.ts'
import { forgetEndedHold } from '../../change/pods/hold-record.ts'
import { type MemberSet, memberSets, podsOf, podsText } from '../../change/pods/members.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { holdLines, podNamesOf } from '../../net/platform/pod-hold.ts'
import type { HoldGoal } from '../../net/platform/pod-plan.ts'
import { type Change, type ChangeResult, type Check, type PlanResult, withNotes } from '../../support/change.ts'
import { isKind, nullUnlessFatal, rethrowIfFatal, ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type HoldWork, planFirstHold } from './first-hold.ts'
import type { JobChange } from './rehearse.ts'
import { releaseUnchanged } from './release-pods.ts'

type Result = PlanResult | ChangeResult

const wasApplied = (result: Result): result is ChangeResult => 'outcome' in result

export interface PodRequest extends TaskContext {
  /** Undefined if the change can do without a client port, and the target has none. */
  readonly live: FoundTarget | undefined
  /** Undefined selects all members. */
  readonly id?: number
  readonly hold?: boolean | undefined
  /** False leaves the servers stopped after the change. */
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
export function changeOnPods(
  kind: string,
  request: PodRequest,
  dialog: PodDialog,
  plan: () => Promise<JobChange>,
): Promise<Result> {
  return changeOnPodsWithin(kind, request, dialog, async (use) => use(await plan()))
}

/** Like `changeOnPods`, for a planner whose files must stay open until its change has been applied. */
export async function changeOnPodsWithin(
  kind: string,
  request: PodRequest,
  dialog: PodDialog,
  planAndApply: Planner,
): Promise<Result> {
  const { id, hold, starts = true } = request
  // Without --hold, a failed lookup is ignored, because the planner may need no access to the StatefulSet.
  const ignoreUnlessHolding = (error: unknown) =>
    hold ? Promise.reject(withPermissionsHint(error)) : nullUnlessFatal(error)
  const target = request.live?.target
  const ids = target?.servers.map((server) => server.id).filter((serverId) => id === undefined || serverId === id) ?? []
  if (target === undefined || ids.length === 0) return planAndApply(dialog.change)
  await requireSameTarget(ensembleName(target))
  const work: HoldWork = { ...request, kind, target, ids, hold, starts }
  const statefulSets = (await memberSets(ids, work).catch(ignoreUnlessHolding)) ?? []
  if (statefulSets.length === 0 && !hold) return planAndApply(dialog.change)
  if (statefulSets.length === 0) {
    throw new ZkopsError('usage', '--hold requires a member that is a pod of a StatefulSet', {
      hint: 'Omit --hold, or check the namespace and the context.',
    })
  }

  for (const set of statefulSets) await forgetEndedHold(set, target)
  const result = await changeWithHoldIfNeeded(statefulSets, work, dialog, planAndApply).catch(async (error) => {
    rethrowIfFatal(error)
    await showManualSteps({ lacksHold: false }, work, dialog)
    throw error
  })
  const lacksHold = !hold && result.refused?.code === 'refused.running-server'
  return { ...result, plan: withNotes(result.plan, await showManualSteps({ lacksHold }, work, dialog)) }
}

async function changeWithHoldIfNeeded(
  statefulSets: readonly MemberSet[],
  work: HoldWork,
  dialog: PodDialog,
  planAndApply: Planner,
): Promise<Result> {
  const firstHold = await planFirstHold(statefulSets, work)
  if (firstHold !== undefined) return holdThenChange(firstHold, work, dialog, planAndApply)
  let isPlanned = false
  try {
    return await planAndApply((change) => {
      isPlanned = true
      return dialog.change(change)
    })
  } catch (error) {
    if (isPlanned || !isKind(error, 'server')) throw error
    // A pod may begin to crash in a loop while its files are read, so the need for a hold is checked once more.
    const lateHold = await planFirstHold(await memberSets(work.ids, work), work)
    if (lateHold === undefined) throw error
    return holdThenChange(lateHold, work, dialog, planAndApply)
  }
}

/**
 * Applies the hold, runs the change, and releases the pods that it has not changed. They are also released after a
 * failure, but stay held after an interruption or an internal error.
 */
async function holdThenChange(
  firstHold: Change,
  work: HoldWork,
  dialog: PodDialog,
  planAndApply: Planner,
): Promise<Result> {
  const holdResult = await dialog.change(firstHold)
  if (!wasApplied(holdResult) || holdResult.outcome !== 'done') return holdResult
  const result = await planAndApply(dialog.change).catch(async (error) => {
    rethrowIfFatal(error)
    await releaseUnchanged(work, { verifies: false }).catch(nullUnlessFatal)
    throw error
  })
  const isComplete = wasApplied(result) && (result.outcome === 'done' || result.outcome === 'nothing')
  const checks = await releaseUnchanged(work, { verifies: isComplete })
  dialog.showChecks(checks)
  const notes = firstHold.plan.steps
    .slice(0, holdResult.stepsDone)
    .map((step) => `done first: ${step.action} ${step.target}`)
  const resultWithNotes = { ...result, changed: true, plan: withNotes(result.plan, notes) }
  return wasApplied(resultWithNotes)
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
  for (const set of (await memberSets(work.ids, work).catch(nullUnlessFatal)) ?? []) {
    const pods = podsOf(set, work.ids)
    const podNames = podNamesOf(pods)
    if (lacksHold) {
      await show(set, { hold: podNames }, `To hold ${podsText(podNames)} by hand, run this, and repeat the command:`)
    }
    // The release is shown only if a hold is recorded for one of the pods, or if the pod template still runs `sleep`.
    if (!pods.some(({ isRecorded }) => isRecorded) && !set.templateSleeps) continue
    const title = `StatefulSet ${set.name} is on hold. To end that by hand, with no check of the data, run:`
    await show(set, { release: podNames }, title)
  }
  return notes
}
