/*
 * Reads the pods of all members at once. For each namespace, one call lists the pods and one the EndpointSlices. The
 * next start takes two more, and so do unready pods. Pods that are all on one node take another.
 */

import { getter, type Run } from './ask.ts'
import type { Container } from './container.ts'
import type { EndpointSlice, KubernetesNode, Pod } from './kubernetes-objects.ts'
import { type PodStart, readPodStarts } from './pod-start.ts'
import { type Get, isReady, type PodTrouble, readTroubles } from './pod-troubles.ts'

export interface PodReport {
  readonly container: Container
  /** Undefined if the pod does not exist or could not be read. */
  readonly pod?: Pod | undefined
  readonly trouble?: PodTrouble | undefined
  readonly start?: PodStart | undefined
  /** Those of its namespace. Undefined if they could not be read. */
  readonly slices?: readonly EndpointSlice[] | undefined
  /** Whether the cluster is known to have no other node. */
  readonly isOnOnlyNode?: boolean
}

export interface PodRequest {
  readonly withStarts: boolean
  readonly withServices: boolean
  readonly withNodes?: boolean
}

/** Every container names a pod. Throws `interrupted`. */
export async function readPodReports(
  containers: readonly Container[],
  request: PodRequest,
  run: Run,
): Promise<readonly PodReport[]> {
  const namespaces = Map.groupBy(containers, ({ command }) => JSON.stringify(command()))
  return (await Promise.all(namespaces.values().map((group) => readNamespace(group, request, run)))).flat()
}

async function readNamespace(
  containers: readonly Container[],
  { withStarts, withServices, withNodes }: PodRequest,
  run: Run,
): Promise<readonly PodReport[]> {
  const kubectl = containers[0]!.command
  const get = getter(kubectl, run)
  const [pods, sliceReply] = await Promise.all([
    get<Pod>('pod', ...containers.map(({ name }) => name)),
    withServices ? get<EndpointSlice>('endpointslices') : undefined,
  ])
  if (typeof pods === 'string')
    return containers.map((container) => ({ container, start: { needs: [], unread: pods } }))

  const slices = typeof sliceReply === 'string' ? undefined : sliceReply
  const unreadyPods = pods.filter((pod) => !isReady(pod))
  const [troubles, starts, isOnOnlyNode] = await Promise.all([
    readTroubles(unreadyPods, get),
    withStarts ? readPodStarts(pods, kubectl, run) : [],
    withNodes ? shareOnlyNode(pods, get) : false,
  ])
  return containers.map((container) => {
    const index = pods.findIndex(({ metadata }) => metadata?.name === container.name)
    const pod = pods[index]
    return { container, pod, trouble: pod && troubles.get(pod), start: starts[index], slices, isOnOnlyNode }
  })
}

async function shareOnlyNode(pods: readonly Pod[], get: Get): Promise<boolean> {
  const nodeNames = pods.flatMap(({ spec }) => spec?.nodeName ?? [])
  if (nodeNames.length < 2 || new Set(nodeNames).size > 1) return false
  const nodes = await get<KubernetesNode>('node')
  return typeof nodes !== 'string' && nodes.length === 1
}
