/*
 * The commands that hold a pod with `sleep` in place of its server, and release it. zkops only prints them.
 * OnDelete keeps the StatefulSet from restarting other pods. An annotation for each held pod keeps the original strategy.
 */
import { attempt, ZkopsError } from '../../support/errors.ts'
import type { Executor } from '../remote/command.ts'
import { scriptTimeoutMs } from '../remote/time-limit.ts'
import { objectIn, runWithin } from './ask.ts'
import { type Container, containerOf } from './container.ts'
import { containerName, type KubeConfig, type Pod, type StatefulSet } from './pod-state.ts'

export interface PodHold {
  readonly isHeld: boolean
  /** The container has exited and does not run, so holding the pod stops no server. */
  readonly hasCrashed: boolean
  /** Shell lines, to be run in order. After an interruption, all can be repeated from the first. */
  readonly hold: readonly string[]
  readonly release: readonly string[]
  /** Replaces `release` for the last of several pods that are released together. */
  readonly releaseLast: readonly string[]
}

const EPHEMERAL = ['emptyDir', 'ephemeral', 'configMap', 'secret', 'projected', 'downwardAPI']
const ANNOTATION = 'held.zkops/'
/** Older versions of BusyBox reject "infinity". */
const SLEEP = ['sleep', '2147483647']

/** Undefined if the member is not a pod. Throws `stopped.command` if kubectl fails, and `refused.executor`. */
export async function podHold(executor: Executor, signal: AbortSignal): Promise<PodHold | undefined> {
  const container = containerOf(executor)
  if (container?.platform !== 'kubernetes') return undefined
  const run = runWithin({ timeoutMs: scriptTimeoutMs(), signal })
  const get = async (...args: readonly string[]): Promise<object> => {
    const output = await run(container.command(...args, '-o', 'json'))
    if (output.problem !== undefined) throw new ZkopsError('stopped.command', output.problem)
    return objectIn(output) ?? {}
  }
  const pod: Pod = container.name.includes('/') ? {} : await get('get', 'pod', container.name)
  const owner = pod.metadata?.ownerReferences?.find(({ kind }) => kind === 'StatefulSet')
  if (owner !== undefined && !keepsData(pod, containerName(pod, container), executor)) {
    const message = `cannot hold pod ${container.name}: its data is not on a persistent volume`
    throw new ZkopsError('refused.executor', message, {
      hint: 'Deleting the pod erases its data. Do so only while all other members serve.',
    })
  }
  // Inside a cluster, kubectl has no context.
  const config = await get('config', 'view', '--minify').catch(() => ({}))
  return holdOf(container, pod, owner && (await get('get', 'statefulset', owner.name)), config)
}

/** Whether the data outlasts the pod. If its directories are unknown, any persistent volume of the container counts. */
export function keepsData(
  { spec }: Pod,
  name: string | undefined,
  paths: Pick<Executor, 'dataDir' | 'dataLogDir'>,
): boolean {
  const persistent = (spec?.volumes ?? []).filter((volume) => !EPHEMERAL.some((kind) => kind in volume))
  const mounts = spec?.containers?.find((container) => container.name === name)?.volumeMounts ?? []
  const isKept = (mount?: { readonly name?: string }): boolean => persistent.some(({ name }) => name === mount?.name)
  // The innermost mount has the files, and it may hide a claim.
  const mountOf = (path: string) =>
    mounts
      .filter(({ mountPath }) => `${path}/version-2/`.startsWith(mountPath.replace(/\/*$/, '/')))
      .sort((a, b) => b.mountPath.length - a.mountPath.length)[0]
  return [paths.dataDir, paths.dataLogDir].every((path) =>
    path === null ? mounts.some(isKept) : isKept(mountOf(path)),
  )
}

/** Throws `refused.executor` for a pod that is not held and has no StatefulSet. */
export function holdOf(container: Container, pod: Pod, set: StatefulSet | undefined, config: KubeConfig): PodHold {
  const name = containerName(pod, container)
  const commandIn = (one?: Pod): string => one?.spec?.containers?.find((c) => c.name === name)?.command?.join(' ') ?? ''
  const sleeps = /^(?:\S*\/)?sleep(?: |$)/.test(commandIn(pod)) && pod.metadata?.deletionTimestamp === undefined
  if (set === undefined) {
    if (sleeps) return { isHeld: true, hasCrashed: false, hold: [], release: [], releaseLast: [] }
    throw new ZkopsError('refused.executor', `cannot hold ${container.name}: it is not a pod of a StatefulSet`, {
      hint: 'Re-create the pod with the command "sleep infinity" and no liveness or startup probe, and name it in exec.',
    })
  }
  const scope = Object.entries({ context: config.contexts?.[0]?.name, namespace: pod.metadata?.namespace })
    .filter(([option, value]) => value && !(option in container.options))
    .map(([option, value]) => `--${option}=${value}`)
  const kubectl = (...args: readonly string[]): string => container.command(...scope, ...args).text
  const until = (...args: readonly string[]): string => `until ${kubectl(...args)}; do sleep 2; done`
  const setName = `statefulset/${set.metadata?.name}`
  const podName = `pod/${container.name}`
  const key = ANNOTATION + container.name
  const patch = (saved: string | null, spec: object): string =>
    kubectl('patch', setName, '-p', JSON.stringify({ metadata: { annotations: { [key]: saved } }, spec }))
  const held = Object.entries(set.metadata?.annotations ?? {}).filter(([one]) => one.startsWith(ANNOTATION))
  const updateStrategy: unknown = attempt(() => JSON.parse(held[0]?.[1] ?? '')) ?? set.spec?.updateStrategy
  const containers = [{ name, command: SLEEP, args: null, livenessProbe: null, startupProbe: null, lifecycle: null }]
  const sleeping = { updateStrategy: { type: 'OnDelete', rollingUpdate: null }, template: { spec: { containers } } }
  // "rollout undo" would restore an older template if the patch had failed, so these form one line.
  const recreate = [
    patch(JSON.stringify(updateStrategy), sleeping),
    kubectl('delete', podName, '--ignore-not-found'),
    until('get', podName),
    kubectl('rollout', 'undo', setName),
  ]
  const remove = kubectl('delete', podName, '--now')
  const releaseLast = [remove, until('wait', podName, '--for=condition=Ready'), patch(null, { updateStrategy })]
  const { state, lastState } = pod.status?.containerStatuses?.find((one) => one.name === name) ?? {}
  return {
    // While the template sleeps, the hold is incomplete: a released pod would sleep again.
    isHeld: sleeps && commandIn(set.spec?.template) !== SLEEP.join(' '),
    hasCrashed: !state?.running && (state?.terminated ?? lastState?.terminated) !== undefined,
    hold: [recreate.join(' && '), until('wait', podName, '--for=jsonpath={.status.phase}=Running')],
    // The original strategy would restart any other pod that is held.
    release: held.some(([one]) => one !== key) ? [remove, patch(null, {})] : releaseLast,
    releaseLast,
  }
}
