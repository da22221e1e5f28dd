/*
 * A held pod runs `sleep` in place of its server, so that its files can be read and changed. A pod that is missing or
 * keeps crashing must be held before a command can even be planned. This file plans that first hold, which stops no
 * server that serves.
 */
import { queryServer, serves } from '../../change/install/servers.ts'
import { holdOutlook, holdRefusal, joinOutlooks } from '../../change/pods/checks.ts'
import { type MemberSet, type PodWork, podsOf, podsText } from '../../change/pods/members.ts'
import { reachGoal } from '../../change/pods/supervisor.ts'
import { containerOf } from '../../net/platform/container.ts'
import { holdSteps, podNamesOf } from '../../net/platform/pod-hold.ts'
import { holdOf, type PodSet, type SetPod } from '../../net/platform/pod-set.ts'
import { scratchMounts } from '../../net/platform/pod-volumes.ts'
import {
  type Applied,
  type Change,
  LOSES_NOTHING,
  makePlan,
  NOTHING_APPLIED,
  type Plan,
  refusedPreview,
  reversibleStep,
  withNotes,
} from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { withRisks } from './plan.ts'

export interface HoldWork extends PodWork {
  readonly kind: string
  /** The members that the command changes. */
  readonly ids: readonly number[]
  /** The value of --hold. Undefined for a command without that flag. */
  readonly hold: boolean | undefined
  /** False with --no-start. */
  readonly starts: boolean
}

interface SetHold {
  readonly set: MemberSet
  readonly pods: readonly SetPod[]
}

/** Whether the pod cannot be entered reliably, or is in a hold that was interrupted. Pure. */
export function needsHoldFirst(set: PodSet, pod: SetPod): boolean {
  // A returning pod is still recorded as held, but is about to start its server.
  if (pod.isReturning) return false
  if (pod.object === undefined || pod.keepsCrashing) return true
  if (!pod.hasStarted) return pod.sleeps

  const isInRecordedHold = pod.sleeps && set.isOpen
  const wasHoldInterrupted = set.templateSleeps || pod.isUnchanged || !pod.isRecorded
  return isInRecordedHold && wasHoldInterrupted
}

async function podsNotServing(set: MemberSet, pods: readonly SetPod[], work: PodWork): Promise<readonly SetPod[]> {
  const members = await Promise.all(pods.map(({ name }) => queryServer({ executor: set.servers.get(name)! }, work)))
  return pods.filter((_, i) => !serves(members[i]!))
}

async function noneServes(set: MemberSet, pods: readonly SetPod[], work: PodWork): Promise<boolean> {
  return (await podsNotServing(set, pods, work)).length === pods.length
}

async function podsToHold(set: MemberSet, work: HoldWork): Promise<readonly SetPod[]> {
  const members = set.pods.filter(({ name }) => set.servers.has(name))
  const unreadablePods = members.filter((pod) => needsHoldFirst(set, pod))
  // Without a quorum, a repair compares the files of all members before it starts one.
  const mayStartOthers = work.hold && work.starts && work.kind === 'data repair' && unreadablePods.length > 0
  if (mayStartOthers && (await noneServes(set, members, work))) return unreadablePods
  const selectedPods = podsOf(set, work.ids).filter((pod) => unreadablePods.includes(pod))
  const silentPods = await podsNotServing(set, selectedPods, work)
  // A server may go on serving during the grace period of its pod.
  return selectedPods.filter((pod) => silentPods.includes(pod) || pod.isHeld)
}

function holdPlan(holds: readonly SetHold[], { kind, target, starts }: HoldWork): Plan {
  const names = holds.flatMap(({ pods }) => podNamesOf(pods))
  const firstSteps = holds.map(({ set, pods }) =>
    pods.length === 0
      ? reversibleStep('reset', `StatefulSet ${set.name}`, 'clears what an interrupted hold has left')
      : reversibleStep('hold', podsText(podNamesOf(pods)), 'runs sleep in place of the server, which does not serve'),
  )
  const steps = [...firstSteps, reversibleStep('plan', kind, 'reads the files, and shows a plan of its own')]
  if (starts && names.length > 0) steps.push(reversibleStep('release', podsText(names), 'also if that plan is refused'))
  const scratchPaths = holds.flatMap(({ set, pods }) =>
    pods.flatMap(({ object }) => scratchMounts(object, set.container)),
  )
  const risk =
    scratchPaths.length === 0 ? undefined : `the files in ${[...new Set(scratchPaths)].join(', ')} (not on a claim)`
  return makePlan({
    kind,
    base: { ensemble: target.ensemble, pods: names },
    steps,
    loses: withRisks(LOSES_NOTHING, [risk]),
    undo: 'The release restores the specification of the StatefulSet.',
  })
}

/** `holdOf` is called only for its check: it throws for a pod that must not be deleted. */
function assertDeletable(holds: readonly SetHold[]): void {
  for (const { set, pods } of holds) {
    for (const { name, object } of pods) {
      const server = set.servers.get(name)!
      if (object !== undefined) holdOf(containerOf(server)!, object, server)
    }
  }
}

/** An empty goal holds and releases nothing, so any step towards it clears what an interrupted hold has left. */
const hasHoldLeftovers = (set: MemberSet): boolean => holdSteps(set, {}).length > 0

/** Undefined if the command can be planned at once. Throws `refused.executor` for a pod that must not be deleted. */
export async function planFirstHold(sets: readonly MemberSet[], work: HoldWork): Promise<Change | undefined> {
  const candidateHolds = await Promise.all(sets.map(async (set) => ({ set, pods: await podsToHold(set, work) })))
  const holds = candidateHolds.filter(({ set, pods }) => pods.length > 0 || (work.hold && hasHoldLeftovers(set)))
  if (holds.length === 0) return undefined
  assertDeletable(holds)

  const goalOf = (pods: readonly SetPod[]) => ({ hold: podNamesOf(pods), keepsTree: work.starts })
  const outlook = joinOutlooks(await Promise.all(holds.map(({ set, pods }) => holdOutlook(set, goalOf(pods), work))))
  const plan = withNotes(holdPlan(holds, work), outlook.notes)
  const refused = holdRefusal(podsText(holds.flatMap(({ pods }) => podNamesOf(pods))), work.hold, outlook.refused)
  if (refused !== null) return refusedPreview(plan, refused)

  async function apply(): Promise<Applied> {
    for (const { set, pods } of holds) {
      const unheldPods = pods.filter((pod) => !pod.isHeld)
      if (await noneServes(set, unheldPods, work)) continue
      throw new ZkopsError('refused.changed', `a pod of ${set.name} has begun to serve since the plan was made`, {
        hint: 'Run the command again.',
      })
    }
    for (const { set, pods } of holds) await reachGoal(set, goalOf(pods), work)
    return { ...NOTHING_APPLIED, stepsDone: holds.length }
  }
  return { plan, refused, findings: [], apply }
}
