/*
 * Runs a change to members that may be pods. A pod that cannot be read is held first, and is released afterwards unless
 * the change has taken over its hold. Whatever is left for the operator is shown as commands.
 */
import { queryServer, serves } from '../../change/install/servers.ts'
import { withRestarts } from '../../change/pods/checks.ts'
import { type MemberSet, memberSets, podsOf, podsText } from '../../change/pods/members.ts'
import { podWaitMs, reachGoal } from '../../change/pods/supervisor.ts'
import { findTarget, type LiveOptions } from '../../ensemble/inventory/target.ts'
import { diagnoseCommand } from '../../ensemble/remedies.ts'
import { type HoldGoal, holdLines, podNamesOf } from '../../net/platform/pod-hold.ts'
import { readAgain } from '../../net/platform/pod-set.ts'
import { type Change, type ChangeResult, type Check, type PlanResult, withNotes } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { isKind, nullOnFailure, ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { SERVES } from './course.ts'
import { type HoldWork, planFirstHold } from './first-hold.ts'
import type { JobChange } from './rehearse.ts'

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
  const unlessHolding = (error: unknown) => (hold ? Promise.reject(error) : nullOnFailure(error))
  const target = (await findTarget(request.live).catch(unlessHolding))?.target
  const ids = target?.servers.map((server) => server.id).filter((known) => known === (id ?? known)) ?? []
  if (target === undefined || ids.length === 0) return plan(dialog.change)
  const work: HoldWork = { ...request, kind, target, ids, hold, starts }
  const sets = (await memberSets(ids, work).catch(unlessHolding)) ?? []
  if (sets.length === 0 && !hold) return plan(dialog.change)
  if (sets.length === 0) {
    throw new ZkopsError('usage', '--hold requires a member that is a pod of a StatefulSet', {
      hint: 'Omit --hold, or check the namespace and context in exec.',
    })
  }
  const result = await holdAndChange(sets, work, dialog, plan).catch(async (error) => {
    nullOnFailure(error)
    await showManualSteps(false, work, dialog)
    throw error
  })
  const lacksHold = !hold && result.refused?.code === 'refused.running-server'
  return { ...result, plan: withNotes(result.plan, await showManualSteps(lacksHold, work, dialog)) }
}

async function holdAndChange(
  sets: readonly MemberSet[],
  work: HoldWork,
  dialog: PodDialog,
  plan: Planner,
): Promise<Result> {
  const first = await planFirstHold(sets, work)
  if (first !== undefined) return afterHold(first, work, dialog, plan)
  let isPlanned = false
  try {
    return await plan((change) => {
      isPlanned = true
      return dialog.change(change)
    })
  } catch (error) {
    if (isPlanned || !isKind(error, 'server')) throw error
    // The first crash of a loop may come while the files are read.
    const late = await planFirstHold(await memberSets(work.ids, work), work)
    if (late === undefined) throw error
    return afterHold(late, work, dialog, plan)
  }
}

async function afterHold(first: Change, work: HoldWork, dialog: PodDialog, plan: Planner): Promise<Result> {
  const held = await dialog.change(first)
  if (!('outcome' in held) || held.outcome !== 'done') return held
  const result = await plan(dialog.change).catch(async (error) => {
    nullOnFailure(error)
    await releaseUnchanged(false, work).catch(nullOnFailure)
    throw error
  })
  const isComplete = 'outcome' in result && (result.outcome === 'done' || result.outcome === 'nothing')
  const checks = await releaseUnchanged(isComplete, work)
  dialog.showChecks(checks)
  const notes = first.plan.steps.slice(0, held.stepsDone).map((step) => `done first: ${step.action} ${step.target}`)
  const noted = { ...result, plan: withNotes(result.plan, notes) }
  return 'outcome' in noted ? { ...noted, verified: [...noted.verified, ...checks] } : noted
}

/** Kubernetes was starting these pods before the hold, so their start needs no gate. */
async function releaseUnchanged(verifies: boolean, work: HoldWork): Promise<readonly Check[]> {
  const checks: Check[] = []
  for (const set of await memberSets(work.ids, work)) {
    const release = podNamesOf(set.pods.filter(({ isUnchanged }) => isUnchanged))
    if (release.length === 0) continue
    await reachGoal(set, { release }, work)
    const own = podNamesOf(podsOf(set, work.ids)).filter((name) => verifies && release.includes(name))
    for (const name of own) checks.push(await servesCheck(set, name, work))
  }
  return checks
}

const RELEASE_OUTCOMES = {
  serves: { ok: true, text: 'serves' },
  alone: { ok: null, text: 'runs, but too few members do for a quorum' },
  crashes: { ok: false, text: 'has crashed again' },
  silent: { ok: false, text: 'does not serve' },
} as const

async function servesCheck(set: MemberSet, name: string, work: HoldWork): Promise<Check> {
  const { target, signal } = work
  const voters = target.servers.filter(({ role }) => role !== 'observer')
  const observe = async (): Promise<keyof typeof RELEASE_OUTCOMES> => {
    const own = await queryServer({ executor: set.servers.get(name)! }, work)
    if (serves(own)) return 'serves'
    if ((await readAgain(set, signal)).pods.some((pod) => pod.name === name && pod.keepsCrashing)) return 'crashes'
    if (own.answer === null) return 'silent'
    const members = await Promise.all(voters.map((executor) => queryServer({ executor }, work)))
    return 2 * members.filter(({ answer }) => answer !== null).length > voters.length ? 'silent' : 'alone'
  }
  const outcome = await pollUntil(clock.now() + podWaitMs(work), signal, observe, (now) => now !== 'silent')
  const { ok, text } = RELEASE_OUTCOMES[outcome]
  const next = ok ? '' : `. For the next step, run: ${diagnoseCommand(target)}`
  return { check: SERVES, ok, detail: `pod ${name} was released, and ${text}${next}` }
}

/** Returns the same text as notes. */
async function showManualSteps(lacksHold: boolean, work: HoldWork, dialog: PodDialog): Promise<readonly string[]> {
  const notes: string[] = []
  async function show(set: MemberSet, wanted: HoldGoal, title: string): Promise<void> {
    const lines = holdLines(set, await withRestarts(set, wanted, work))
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
