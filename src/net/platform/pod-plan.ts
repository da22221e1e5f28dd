/*
 * Selects the pods that have to be re-created to reach a goal. Pure.
 *
 * A held pod "sleeps": it runs `sleep` in place of its server. It "wakes" when it is re-created with its server. A
 * "blocker" is an unready pod that keeps the StatefulSet from re-creating a pod with a higher ordinal.
 */

import type { PodSet, SetPod } from './pod-set.ts'

/** The lists have the names of pods. Without any, the steps only clear what an interrupted run has left. */
export interface HoldGoal {
  readonly hold?: readonly string[]
  readonly release?: readonly string[]
  /** The pods are held to be read, or purged. */
  readonly keepsTree?: boolean
  /** The `blockersOf` the goal that may be restarted. The steps wait for the others. */
  readonly restart?: readonly string[]
  /** The steps are printed, so they restore the template from its history instead of a long copy. */
  readonly isManual?: boolean
}

export const isOrdered = ({ object }: PodSet): boolean => object.spec?.podManagementPolicy !== 'Parallel'

interface Moves {
  readonly podsToStop: readonly SetPod[]
  readonly podsToWake: readonly SetPod[]
  /** The pods without whose readiness the controller would not create those again. */
  readonly mustBeReady: readonly SetPod[]
}

/** A pod that sleeps without a record was created while the template slept, and is always released. */
function movesOf(set: PodSet, { hold = [], release = [] }: HoldGoal): Moves {
  const isStray = (pod: SetPod): boolean => set.isOpen && pod.sleeps && !pod.isRecorded
  const isLeftOver = (pod: SetPod): boolean => (isStray(pod) || pod.isReturning) && !hold.includes(pod.name)
  const podsToStop = set.pods.filter((pod) => hold.includes(pod.name) && !pod.sleeps)
  const podsToWake = set.pods.filter((pod) => isLeftOver(pod) || (release.includes(pod.name) && pod.isHeld))
  const lastMovedIndex = set.pods.findLastIndex((pod) => podsToStop.includes(pod) || podsToWake.includes(pod))
  return { podsToStop, podsToWake, mustBeReady: isOrdered(set) ? set.pods.slice(0, Math.max(lastMovedIndex, 0)) : [] }
}

/**
 * The pods that would keep a deleted pod from being created again. Under OrderedReady, the controller creates a pod
 * only while all pods with lower ordinals are ready.
 */
export function blockersOf(set: PodSet, goal: HoldGoal): readonly SetPod[] {
  const { podsToStop, mustBeReady } = movesOf(set, goal)
  const becomesReady = ({ sleeps, object }: SetPod): boolean =>
    sleeps && !object?.spec?.containers?.some(({ readinessProbe }) => readinessProbe)
  return mustBeReady.filter((pod) => !pod.isReady && !podsToStop.includes(pod) && !becomesReady(pod))
}

/** The pods that each phase acts on, in the order of the phases. */
interface PodPlan {
  /** The blockers that may not be restarted, and so have to become ready by themselves. */
  readonly awaitedBlockers: readonly SetPod[]
  /** The pods to hold, and the other blockers, which become ready by sleeping without a probe. */
  readonly podsToPutToSleep: readonly SetPod[]
  readonly dropsProbes: boolean
  /** The pods to release, and the blockers that slept only to let a higher pod be created. */
  readonly podsToRecreateAwake: readonly SetPod[]
  /** The held and released pods whose containers have yet to start. */
  readonly podsToAwait: readonly SetPod[]
  readonly podsStayingHeld: readonly SetPod[]
}

export function planPods(set: PodSet, goal: HoldGoal): PodPlan {
  const { hold = [], release = [], restart = [] } = goal
  const { podsToStop, podsToWake, mustBeReady } = movesOf(set, goal)
  const blockers = blockersOf(set, goal)
  const restartedBlockers = blockers.filter((pod) => pod.sleeps || restart.includes(pod.name))
  const podsStayingHeld = set.pods.filter(
    (pod) => hold.includes(pod.name) || (pod.isHeld && !release.includes(pod.name)),
  )
  const podsToPutToSleep = set.pods.filter((pod) => podsToStop.includes(pod) || restartedBlockers.includes(pod))
  const releasedPods = set.pods.filter(
    (pod) => podsToWake.includes(pod) || (restartedBlockers.includes(pod) && !podsStayingHeld.includes(pod)),
  )
  const startingPods = set.pods.filter((pod) => hold.includes(pod.name) && !(pod.sleeps && pod.hasStarted))
  // A returning pod may have begun to serve, unless the template sleeps again before it exists.
  const podsToRecreateAwake = releasedPods.filter((pod) => !pod.isReturning || podsToPutToSleep.length > 0)
  // A held pod that is ready gets connections, and counts for a disruption budget, so it keeps its probe if it can.
  const dropsProbes = podsToPutToSleep.some((pod) => mustBeReady.includes(pod))

  return {
    awaitedBlockers: blockers.filter((pod) => !restartedBlockers.includes(pod)),
    podsToPutToSleep,
    dropsProbes,
    podsToRecreateAwake,
    podsToAwait: [...startingPods, ...releasedPods],
    podsStayingHeld,
  }
}
