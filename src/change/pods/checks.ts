/* The read-only checks before pods are held or released. A held pod sleeps instead of running its server. */

import { evidenceOf } from '../../ensemble/stop/observe.ts'
import { judgeStop } from '../../ensemble/stop/verdict.ts'
import { locateMember } from '../../ensemble/survey/locate.ts'
import type { MemberResponse } from '../../net/observe/model.ts'
import { controllerRefusal } from '../../net/platform/pod-controllers.ts'
import { blockersOf, type HoldGoal, holdSteps, podNamesOf } from '../../net/platform/pod-hold.ts'
import { keepsData, objectsFrom, type PodSet, type SetPod } from '../../net/platform/pod-set.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { nullOnFailure } from '../../support/errors.ts'
import { queryServer, serves } from '../install/servers.ts'
import { unsavedRefusal } from '../member/gates.ts'
import { type MemberSet, type PodWork, podsText } from './members.ts'

export interface HoldOutlook {
  readonly refused: Refusal | null
  readonly notes: readonly string[]
}

const PERMISSIONS_HINT = 'A hold needs get and patch on statefulsets, get and delete on pods, and create on pods/exec'

/**
 * Under OrderedReady, a pod that is not ready blocks the creation of all higher pods. Adds such pods to the goal as
 * restarts, or refuses the goal. A pod whose server already serves is about to become ready, and is not restarted.
 */
export async function withRestarts(
  set: MemberSet,
  goal: HoldGoal,
  work: PodWork,
): Promise<HoldGoal & Pick<HoldOutlook, 'refused'>> {
  const restart: string[] = []
  for (const pod of blockersOf(set, goal).filter(({ sleeps }) => !sleeps)) {
    const executor = set.servers.get(pod.name)
    if (executor === undefined) return { ...goal, refused: blockedRefusal(set, pod) }
    const member = await queryServer({ executor }, work)
    if (serves(member)) continue
    const refused = await restartRefusal(set, pod, member.answer, work)
    if (refused !== null) return { ...goal, refused }
    restart.push(pod.name)
  }
  return { ...goal, restart, refused: null }
}

/** Refuses to restart a member's pod if that could lose its files, or a tree that exists only in memory. */
async function restartRefusal(
  set: MemberSet,
  pod: SetPod,
  answer: MemberResponse | null,
  work: PodWork,
): Promise<Refusal | null> {
  const executor = set.servers.get(pod.name)!
  // `pod.object` is undefined if the pod does not exist.
  const mayHaveTree = pod.object !== undefined && !pod.keepsCrashing
  // The location is undefined if no survey is needed, and null if the survey has failed.
  const location = mayHaveTree ? await locateMember(executor, work).catch(nullOnFailure) : undefined
  const wouldLoseFiles = pod.object !== undefined && !keepsData(pod.object, set.container, location ?? executor)
  const hasSurveyFailed = location === null
  if (hasSurveyFailed || wouldLoseFiles) return blockedRefusal(set, pod)
  if (location === undefined) return null

  const { id } = executor
  const verdict = judgeStop(evidenceOf(id, answer, location.survey))
  return unsavedRefusal(`server ${id}`, verdict, `${work.target.flags} --member ${id}`)
}

function blockedRefusal(set: PodSet, { name }: SetPod): Refusal {
  const why = `StatefulSet ${set.name} creates no higher pod until ${name} is ready (OrderedReady), and zkops cannot restart that pod safely`
  return refusal('hold', `${why}. For its events, run: ${set.kubectl('describe', 'pod', name).text}`)
}

/**
 * Refuses pods that sleep although the set records no hold (`isOpen`), as in the diagnostic mode of a chart. Without
 * that record, zkops does not know how to end the hold. Pure.
 */
export function foreignHoldRefusal(set: PodSet, names: readonly string[]): Refusal | null {
  const sleeping = podNamesOf(set.pods.filter(({ name, sleeps }) => sleeps && names.includes(name)))
  if (set.isOpen || sleeping.length === 0) return null
  return refusal('hold', `zkops has not held ${podsText(sleeping)}, so it cannot end that hold. Omit --hold`)
}

/**
 * Tries the commands of the hold and of its release as server-side dry runs, which test both the permissions and the
 * admission policies. Also checks the permission to run commands in the held pods.
 */
async function permissionRefusal(set: PodSet, goal: HoldGoal, signal: AbortSignal): Promise<Refusal | null> {
  const { hold = [] } = goal
  const steps = [...holdSteps(set, goal), ...holdSteps(set, { release: hold })]
  const dryRuns = steps.filter((step) => step.kind !== 'wait').map((step) => [...step.args, '--dry-run=server'])
  const execChecks = hold.map((name) => ['auth', 'can-i', 'create', `pods/${name}`, '--subresource=exec'])
  for (const args of [...dryRuns, ...execChecks]) {
    try {
      await objectsFrom({ ...set.kubectl(...args), text: `kubectl ${args.slice(0, 2).join(' ')}` }, signal)
    } catch (error) {
      // This rethrows anything but an expected failure.
      nullOnFailure(error)
      return refusal('hold', `the cluster does not allow the hold: ${(error as Error).message}. ${PERMISSIONS_HINT}`)
    }
  }
  return null
}

export async function holdOutlook(set: MemberSet, requestedGoal: HoldGoal, work: PodWork): Promise<HoldOutlook> {
  const goal = await withRestarts(set, requestedGoal, work)
  return { refused: await goalRefusal(set, goal, work.signal), notes: goalNotes(set, goal) }
}

async function goalRefusal(
  set: MemberSet,
  goal: HoldGoal & Pick<HoldOutlook, 'refused'>,
  signal: AbortSignal,
): Promise<Refusal | null> {
  const { hold = [], release = [] } = goal
  let refused = foreignHoldRefusal(set, [...hold, ...release]) ?? goal.refused
  if (hold.length > 0) refused ??= await controllerRefusal(set, signal)
  return refused ?? permissionRefusal(set, goal, signal)
}

function goalNotes(set: MemberSet, { hold = [], restart = [] }: HoldGoal): string[] {
  const isOutdated = ({ name, sleeps, object }: SetPod): boolean => {
    if (sleeps || set.templateSleeps || object === undefined) return false
    const revision = object.metadata?.labels?.['controller-revision-hash']
    return [...hold, ...restart].includes(name) && revision !== set.object.status?.updateRevision
  }
  const outdated = podNamesOf(set.pods.filter(isOutdated))
  const notes: string[] = []
  if (restart.length > 0) {
    notes.push(
      `also restarts ${podsText(restart)} (not serving), because OrderedReady needs all lower pods to be ready`,
    )
  }
  if (outdated.length > 0) notes.push(`${podsText(outdated)} will get the pending update of StatefulSet ${set.name}`)
  return notes
}

export const joinOutlooks = (outlooks: readonly HoldOutlook[]): HoldOutlook => ({
  refused: outlooks.find(({ refused }) => refused !== null)?.refused ?? null,
  notes: [...new Set(outlooks.flatMap(({ notes }) => notes))],
})

/**
 * Decides on a change that needs a hold. With --hold, only `obstacle` refuses it; without, it is always refused. `hold`
 * is undefined for a command that has no such flag, so the flag is not suggested. Pure.
 */
export function holdRefusal(subject: string, hold: boolean | undefined, obstacle: Refusal | null): Refusal | null {
  if (hold) return obstacle
  const flagAdvice = hold === undefined ? '' : '. To let zkops do that, pass --hold'
  const caveat = obstacle === null ? '' : `. However, ${obstacle.why}`
  return refusal('running-server', `${subject} must be held without a server${flagAdvice}${caveat}`)
}
