/* The read-only checks before pods are held or released. A held pod sleeps instead of running its server. */

import { deletedClaimOf } from '../../net/platform/pod-claims.ts'
import { controllerRefusal } from '../../net/platform/pod-controllers.ts'
import { holdSteps, podNamesOf } from '../../net/platform/pod-hold.ts'
import { DELETED_CLAIM_REMEDY } from '../../net/platform/pod-needs.ts'
import type { HoldGoal } from '../../net/platform/pod-plan.ts'
import { objectsFrom, type PodSet, type SetPod } from '../../net/platform/pod-set.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { isCode, rethrowIfFatal, ZkopsError } from '../../support/errors.ts'
import { withRestarts } from './blockers.ts'
import { type MemberSet, type PodWork, podsText } from './members.ts'

export interface HoldOutlook {
  readonly refused: Refusal | null
  readonly notes: readonly string[]
}

const PERMISSIONS_HINT = 'A hold needs get and patch on statefulsets, get and delete on pods, and create on pods/exec'

/** Adds all permissions that a hold needs to the error of a request that the cluster has denied. */
export function withPermissionsHint(error: unknown): unknown {
  const isDenied = isCode(error, 'stopped.command') && /forbidden/i.test(error.message)
  return isDenied ? new ZkopsError(error.code, error.message, { hint: `${PERMISSIONS_HINT}.` }) : error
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
      rethrowIfFatal(error)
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
  const { hold = [], release = [], restart = [] } = goal
  let refused = foreignHoldRefusal(set, [...hold, ...release]) ?? goal.refused
  if (hold.length > 0) refused ??= await controllerRefusal(set, signal)
  refused ??= await claimRefusal(set, [...hold, ...restart], signal)
  return refused ?? permissionRefusal(set, goal, signal)
}

async function claimRefusal(set: PodSet, names: readonly string[], signal: AbortSignal): Promise<Refusal | null> {
  const pods = set.pods.flatMap(({ name, object }) => (names.includes(name) && object !== undefined ? [object] : []))
  const deletedClaim = await deletedClaimOf(pods, set.kubectl, signal)
  return deletedClaim === undefined ? null : refusal('hold', `${deletedClaim}. ${DELETED_CLAIM_REMEDY}`)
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
