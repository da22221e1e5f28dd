/* A StatefulSet as a supervisor: a stop holds the pods of members, and a start releases them. */
import type { Service } from '../../hosts/supervisor/model.ts'
import { type HoldStep, holdSteps, podNamesOf } from '../../net/platform/pod-hold.ts'
import type { HoldGoal } from '../../net/platform/pod-plan.ts'
import { objectsFrom, type PodSet, readAgain } from '../../net/platform/pod-set.ts'
import { throwIfRefused } from '../../support/change.ts'
import { clock, pollUntil } from '../../support/clock.ts'
import { nullUnlessFatal, ZkopsError } from '../../support/errors.ts'
import { POD_ACTIONS, queryServer } from '../install/servers.ts'
import { withRestarts } from './blockers.ts'
import { type HoldOutlook, holdOutlook, joinOutlooks } from './checks.ts'
import { forgetEndedHold, recordHold } from './hold-record.ts'
import { type MemberSet, memberSets, type PodWork, podsOf, podsText } from './members.ts'

/** A new pod may have to wait for a grace period, its volume and its image. */
const POD_WAIT_MS = 300_000
/** Each poll runs kubectl, so the interval is longer than the default of `pollUntil`. */
const POLL_MS = 500
/**
 * The limit for `reachGoal`. Besides the round that does the work, one may have to restore the pod template, one may
 * have to release a pod that was evicted and created again from the sleeping template, and one restores the owners.
 */
const MAX_ROUNDS = 4

export const podWaitMs = ({ waitMs = 0 }: PodWork): number => Math.max(waitMs, POD_WAIT_MS)

/** Polls the set until `isDone` accepts it, and ignores failed reads. On a timeout, `problem` begins the message. */
async function waitForSet(
  set: PodSet,
  problem: string,
  isDone: (currentSet: PodSet) => boolean,
  work: PodWork,
): Promise<PodSet> {
  const { signal } = work
  const deadline = clock.now() + podWaitMs(work)
  const readIfDone = async (): Promise<PodSet | null> => {
    if (clock.now() >= deadline) return null
    const currentSet = await readAgain(set, signal).catch(nullUnlessFatal)
    return currentSet !== null && isDone(currentSet) ? currentSet : null
  }
  const finalSet = await pollUntil(deadline, signal, readIfDone, Boolean, POLL_MS)
  if (finalSet !== null) return finalSet
  throw new ZkopsError('stopped.not-back', `${problem} after ${Math.round(podWaitMs(work) / 1000)} s`, {
    hint: `Check the events with "${set.kubectl('get', 'events').text}".`,
  })
}

function isWaitOver(step: Extract<HoldStep, { kind: 'wait' }>, { pods }: PodSet): boolean {
  const pod = pods.find(({ name }) => name === step.pod)
  if (pod?.object === undefined) return false
  if (step.until === 'created') return true
  return step.until === 'started' ? pod.hasStarted : pod.isReady
}

async function runSteps(set: PodSet, steps: readonly HoldStep[], work: PodWork): Promise<void> {
  // The controller creates a pod from the last template that it has seen, so a delete waits until it has the newest.
  const hasControllerCaughtUp = ({ object }: PodSet): boolean =>
    object.status?.observedGeneration === object.metadata?.generation
  // Undefined once a command has changed the set, until it is read again.
  let currentSet: PodSet | undefined = set
  for (const step of steps) {
    if (step.kind === 'wait') {
      const isReached = (state: PodSet): boolean => isWaitOver(step, state)
      if (currentSet !== undefined && isReached(currentSet)) continue
      currentSet = await waitForSet(set, `pod ${step.pod} is not ${step.until}`, isReached, work)
      continue
    }
    const isDelete = step.kind === 'delete'
    if (isDelete) {
      await waitForSet(set, `the controller has not read StatefulSet ${set.name}`, hasControllerCaughtUp, work)
    }
    await objectsFrom(set.kubectl(...step.args, ...(isDelete ? ['--wait=false'] : [])), work.signal)
    currentSet = undefined
  }
}

/**
 * Waits for each pod that was restarted only to unblock higher pods, because its server must be back before an election
 * is judged. The wait also ends if the pod keeps crashing or sleeps.
 */
async function waitForRestarted(before: MemberSet, { restart = [] }: HoldGoal, work: PodWork): Promise<void> {
  for (const name of restart) {
    const hasSettled = async (): Promise<boolean> => {
      if ((await queryServer({ executor: before.servers.get(name)! }, work)).answer !== null) return true
      const { pods } = await readAgain(before, work.signal)
      return pods.some((pod) => pod.name === name && (pod.keepsCrashing || pod.sleeps))
    }
    await pollUntil(clock.now() + podWaitMs(work), work.signal, hasSettled, Boolean)
  }
}

/**
 * Reads the set and runs the missing steps, until a read shows that none is left. Throws `refused.*` and `stopped.*`.
 */
export async function reachGoal(initialSet: MemberSet, requestedGoal: HoldGoal, work: PodWork): Promise<void> {
  for (let round = 0; ; round++) {
    const set = { ...initialSet, ...(await readAgain(initialSet, work.signal)) }
    const goal = await withRestarts(set, requestedGoal, work)
    throwIfRefused(goal.refused)
    const steps = holdSteps(set, goal)
    if (steps.length === 0) return forgetEndedHold(set, work.target)
    if (round === MAX_ROUNDS) {
      throw new ZkopsError('stopped.command', `the changes to StatefulSet ${set.name} do not last`, {
        hint: 'Pause the operator or GitOps controller that manages it.',
      })
    }
    if (goal.hold?.length) {
      await recordHold(set, work.target)
      work.progress.step(`holding ${podsText(goal.hold)}`)
    }
    if (goal.release?.length && set.isOpen) work.progress.step(`releasing ${podsText(goal.release)}`)
    await runSteps(set, steps, work)
    await waitForRestarted(set, goal, work)
  }
}

function goalOf(verb: keyof Service, set: MemberSet, ids: readonly number[]): HoldGoal {
  const podNames = podNamesOf(podsOf(set, ids))
  return verb === 'stop' ? { hold: podNames } : { release: podNames }
}

/** Holds (`stop`) or releases (`start`) the members' pods, and ignores other members. Throws like `reachGoal`. */
export async function movePods(verb: keyof Service, ids: readonly number[], work: PodWork): Promise<void> {
  for (const set of await memberSets(ids, work)) await reachGoal(set, goalOf(verb, set, ids), work)
}

/** Checks what `movePods` would do. */
export async function podOutlook(
  verbs: readonly (keyof Service)[],
  ids: readonly number[],
  work: PodWork,
): Promise<HoldOutlook> {
  const sets = verbs.length === 0 ? [] : await memberSets(ids, work)
  const outlooks = sets.flatMap((set) => verbs.map((verb) => holdOutlook(set, goalOf(verb, set, ids), work)))
  return joinOutlooks(await Promise.all(outlooks))
}

export function podService(id: number, work: PodWork): Service {
  const action = (verb: keyof Service): Service['stop'] => ({
    verb,
    text: POD_ACTIONS[verb],
    mustSucceed: true,
    run: (signal) => movePods(verb, [id], { ...work, signal }),
  })
  return { stop: action('stop'), start: action('start') }
}
