/*
 * Reads a StatefulSet with its pods, and what its annotations record about a hold. A held pod runs `sleep` in place of
 * its server, so that its files can be reached while the server is stopped (pod-hold.ts).
 */

import { BRIEF_RUN_MS } from '../../support/crash-loop.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Executor, MemberCommand } from '../remote/command.ts'
import { scriptTimeoutMs } from '../remote/time-limit.ts'
import { objectIn, runWithin } from './ask.ts'
import { type Container, containerOf } from './container.ts'
import type { Pod, StatefulSet } from './kubernetes-objects.ts'
import { SLEEP } from './model.ts'
import { containerName } from './pod-state.ts'
import { isReady } from './pod-troubles.ts'
import { containerIn, type DataPaths, keepsData } from './pod-volumes.ts'

/** Followed by the name of a held pod. The value is the original update strategy. */
export const HELD = 'held.zkops/'
/** Followed by the name of a held pod that may be released without a check, because it would load the same data. */
export const UNCHANGED = 'unchanged.held.zkops/'
/** The original fields of the containers, while the template sleeps. */
export const ORIGINAL = 'zkops/original-containers'
/** The owners of the set's fields before the hold (field-owners.ts). */
export const OWNERS = 'zkops/original-owners'
/** The user's statement that no controller reverts the set. It lasts for one hold. */
export const PAUSED = 'zkops/paused'

/** The kubelet ends the back-off of a container that has run for this long. */
const BACK_OFF_MS = 10 * 60_000

export interface SetPod {
  readonly name: string
  /** Undefined if the pod does not exist, or is being deleted. */
  readonly object: Pod | undefined
  readonly sleeps: boolean
  readonly isReady: boolean
  /** Its container runs, or has run. */
  readonly hasStarted: boolean
  /** True in every phase of a crash loop. */
  readonly keepsCrashing: boolean
  /** The set has a HELD annotation for the pod. */
  readonly isRecorded: boolean
  /** It is recorded, and sleeps or is about to. */
  readonly isHeld: boolean
  /** It is recorded, but is about to start its server. */
  readonly isReturning: boolean
  /** The set has an UNCHANGED annotation for the pod. */
  readonly isUnchanged: boolean
}

export interface PodSet {
  readonly name: string
  readonly object: StatefulSet
  /** The name of the server's container. */
  readonly container: string | undefined
  /** In the order of their ordinals. */
  readonly pods: readonly SetPod[]
  /** It records a hold. */
  readonly isOpen: boolean
  /** A hold is incomplete, so every new pod would sleep. */
  readonly templateSleeps: boolean
  kubectl(...args: readonly string[]): MemberCommand
}

export interface PodHold {
  readonly isHeld: boolean
}

/** Returns the objects that a command prints. Throws `stopped.command`. */
export async function objectsFrom<T extends object>(
  command: MemberCommand,
  signal: AbortSignal,
): Promise<readonly T[]> {
  const output = await runWithin({ timeoutMs: scriptTimeoutMs(), signal })(command)
  if (output.problem !== undefined) throw new ZkopsError('stopped.command', output.problem)
  const object: { readonly items?: readonly T[] } | undefined = objectIn(output)
  return object === undefined ? [] : (object.items ?? [object as T])
}

/** Undefined if the member is not a pod. Throws `stopped.command` if kubectl fails, and `refused.executor`. */
export async function podHold(
  executor: Executor,
  signal: AbortSignal,
): Promise<(PodHold & { readonly object: Pod }) | undefined> {
  const container = containerOf(executor)
  if (container?.platform !== 'kubernetes') return undefined
  const command = container.command('get', 'pod', container.name, '-o', 'json')
  // A workload such as deploy/zk1 is not a pod. It is passed on as an empty object, which `holdOf` refuses.
  const [pod = {}] = container.name.includes('/') ? [] : await objectsFrom<Pod>(command, signal)
  return { ...holdOf(container, pod, executor), object: pod }
}

/** Throws `refused.executor` for a pod that must not be deleted. */
export function holdOf(container: Container, pod: Pod, paths: DataPaths): PodHold {
  const name = containerName(pod, container)
  const isHeld = sleeps(pod, name) && pod.metadata?.deletionTimestamp === undefined
  const hasSet = pod.metadata?.ownerReferences?.some(({ kind }) => kind === 'StatefulSet')
  if (!hasSet && !isHeld) {
    throw new ZkopsError('refused.executor', `cannot hold ${container.name}: it is not a pod of a StatefulSet`, {
      hint: 'Re-create the pod with the command "sleep infinity" and no liveness or startup probe, and name it in exec.',
    })
  }
  if (hasSet && !keepsData(pod, name, paths)) {
    const message = `cannot hold pod ${container.name}: its data is not on a persistent volume`
    throw new ZkopsError('refused.executor', message, {
      hint: 'Deleting the pod erases its data. Do so only while all other members serve.',
    })
  }
  return { isHeld }
}

const commandIn = (pod: Pod | undefined, name: string | undefined): string =>
  containerIn(pod, name)?.command?.join(' ') ?? ''

const sleeps = (pod: Pod | undefined, name: string | undefined): boolean =>
  /^(?:\S*\/)?sleep(?: |$)/.test(commandIn(pod, name))

export const setNameOf = ({ platform, name }: Container): string | undefined =>
  platform === 'kubernetes' ? /^([^/]+)-\d+$/.exec(name)?.[1] : undefined

const GET_OPTIONS = ['--ignore-not-found', '-o', 'json']

/** Undefined if the container is not in a StatefulSet. Throws `stopped.command`. */
export async function findPodSet(container: Container, signal: AbortSignal): Promise<PodSet | undefined> {
  const name = setNameOf(container)
  if (name === undefined) return undefined
  const [object] = await objectsFrom<StatefulSet>(container.command('get', 'statefulset', name, ...GET_OPTIONS), signal)
  if (object?.spec?.template === undefined) return undefined
  return withPods(setAccess(container, object), object, signal)
}

type SetAccess = Pick<PodSet, 'name' | 'container' | 'kubectl'>

export function setAccess(container: Container, { spec }: StatefulSet): SetAccess {
  return {
    name: setNameOf(container)!,
    container: containerName(spec?.template ?? {}, container),
    kubectl: container.command,
  }
}

/** Also reads the owners of the fields. Throws `stopped.command`. */
export async function readAgain(set: SetAccess, signal: AbortSignal): Promise<PodSet> {
  const command = set.kubectl('get', 'sts', set.name, '--show-managed-fields', '-o', 'json')
  const [object = {}] = await objectsFrom<StatefulSet>(command, signal)
  return withPods(set, object, signal)
}

const podNames = (name: string, { spec }: StatefulSet): readonly string[] =>
  Array.from({ length: spec?.replicas ?? 1 }, (_, i) => `${name}-${(spec?.ordinals?.start ?? 0) + i}`)

async function withPods(access: SetAccess, object: StatefulSet, signal: AbortSignal): Promise<PodSet> {
  const names = podNames(access.name, object)
  const command = access.kubectl('get', 'pod', ...names, ...GET_OPTIONS)
  return podSetOf(access, object, names.length === 0 ? [] : await objectsFrom<Pod>(command, signal), Date.now())
}

export function podSetOf(access: SetAccess, set: StatefulSet, objects: readonly Pod[], nowMs: number): PodSet {
  const annotations = set.metadata?.annotations ?? {}
  const templateSleeps = commandIn(set.spec?.template, access.container) === SLEEP.join(' ')
  const pods = podNames(access.name, set).map((name): SetPod => {
    const object = objects.find(({ metadata }) => metadata?.name === name && metadata.deletionTimestamp === undefined)
    const isAsleep = sleeps(object, access.container)
    const { hasStarted, hasExitedRecently } = runHistoryOf(object, access.container, nowMs)
    const isRecorded = HELD + name in annotations
    // A pod that does not exist will be created from the current template.
    const isHeld = isRecorded && (object === undefined ? templateSleeps : isAsleep)
    return {
      name,
      object,
      sleeps: isAsleep,
      isReady: object !== undefined && isReady(object),
      hasStarted,
      keepsCrashing: !isAsleep && hasExitedRecently,
      isRecorded,
      isHeld,
      isReturning: isRecorded && !isHeld && !hasStarted,
      isUnchanged: UNCHANGED + name in annotations,
    }
  })
  return {
    ...access,
    object: set,
    pods,
    isOpen: Object.keys(annotations).some((key) => key.startsWith(HELD)),
    templateSleeps,
  }
}

interface RunHistory {
  readonly hasStarted: boolean
  /** The container has exited, and has not run long enough since then to count as stable. */
  readonly hasExitedRecently: boolean
}

function runHistoryOf(pod: Pod | undefined, container: string | undefined, nowMs: number): RunHistory {
  const { state, lastState, ready } = pod?.status?.containerStatuses?.find(({ name }) => name === container) ?? {}
  const hasExited = (state?.terminated ?? lastState?.terminated) !== undefined
  if (state?.running === undefined) return { hasStarted: hasExited, hasExitedRecently: hasExited }

  const uptimeMs = nowMs - Date.parse(state.running.startedAt ?? '')
  // Without a strict probe, a container is ready between two crashes.
  const stableAfterMs = ready ? BRIEF_RUN_MS : BACK_OFF_MS
  return { hasStarted: true, hasExitedRecently: hasExited && uptimeMs < stableAfterMs }
}
