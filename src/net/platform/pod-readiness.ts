/* Decides whether a pod stays unready, and which Services have no ready pod. Pure. */

import type { EndpointSlice, Pod, Probe, StatefulSet } from './kubernetes-objects.ts'
import { conditionOf } from './pod-troubles.ts'

/** The time in which the result of a probe reaches the pod's status and the Services. */
const PROPAGATION_MS = 10_000

/** The longest time from the start of the service to a passed probe. The API server fills in the defaults. */
const cycleMs = ({ periodSeconds = 0, successThreshold = 1, timeoutSeconds = 0 }: Probe = {}): number =>
  (periodSeconds * successThreshold + timeoutSeconds) * 1000

const delayMs = ({ initialDelaySeconds = 0 }: Probe = {}): number => initialDelaySeconds * 1000

const startOf = ({ status }: Pod, container: string): number =>
  Date.parse(status?.containerStatuses?.find(({ name }) => name === container)?.state?.running?.startedAt ?? '') || 0

/** When the last of the running containers was started. */
export const latestStartMs = (pods: readonly Pod[]): number =>
  Math.max(0, ...pods.flatMap((pod) => pod.spec?.containers?.map(({ name }) => startOf(pod, name)) ?? []))

/** The DNS of a cluster caches the address of a previous pod for 30 seconds. */
const NEW_POD_MS = 60_000

/** Whether the pod is ending or starting, as in a rolling update, so that its peers may fail to reach it. */
export function isInTransit(pod: Pod, nowMs: number): boolean {
  const startMs = latestStartMs([pod])
  return pod.metadata?.deletionTimestamp !== undefined || startMs === 0 || nowMs - startMs < NEW_POD_MS
}

/** Whether the probes have had the time to notice a server that serves since `servingSinceMs`. */
export function isSettled(pod: Pod, servingSinceMs: number, nowMs: number): boolean {
  const ready = conditionOf(pod, 'Ready')
  if (ready === undefined || pod.metadata?.deletionTimestamp !== undefined) return false
  const changedMs = Date.parse(ready.lastTransitionTime ?? '')
  if (ready.status === 'True') return nowMs > changedMs + PROPAGATION_MS
  if (hasEndedUnready(pod, changedMs)) return true

  const deadlines = (pod.spec?.containers ?? []).map(({ name, startupProbe, readinessProbe }) => {
    const firstProbeMs = startOf(pod, name) + Math.max(delayMs(startupProbe), delayMs(readinessProbe))
    return Math.max(firstProbeMs, changedMs, servingSinceMs) + cycleMs(startupProbe) + cycleMs(readinessProbe)
  })
  return nowMs > Math.max(...deadlines) + PROPAGATION_MS
}

/** A container that its probes keep killing would otherwise get the time of a start again and again. */
function hasEndedUnready({ status }: Pod, unreadySinceMs: number): boolean {
  return (status?.containerStatuses ?? []).some(({ ready, lastState }) => {
    const previousEndMs = Date.parse(lastState?.terminated?.finishedAt ?? '')
    return !ready && previousEndMs > unreadySinceMs
  })
}

/**
 * The Services of these pods that give their clients no server. A Service for one pod of an ensemble says no more than
 * that pod. One without any endpoint, as after a wrong selector, is recognized by the name of the StatefulSet.
 */
export function unreadyServices(
  pods: readonly Pod[],
  slices: readonly EndpointSlice[],
  isEnsemble: boolean,
): readonly string[] {
  const podNames = pods.map(({ metadata }) => metadata?.name)
  const setNames = pods.map(statefulSetOf)
  const services = Map.groupBy(slices, ({ metadata }) => metadata?.labels?.['kubernetes.io/service-name'] ?? '')
  return [...services.keys()].filter((service) => {
    const endpoints = services.get(service)!.flatMap((slice) => slice.endpoints ?? [])
    if (endpoints.length === 0) return setNames.includes(service)
    const targets = new Set(endpoints.map(({ targetRef }) => targetRef?.name))
    const isOfMembers = podNames.some((name) => targets.has(name)) && (targets.size > 1 || !isEnsemble)
    return isOfMembers && endpoints.every(({ conditions }) => conditions?.ready === false)
  })
}

export const statefulSetOf = ({ metadata }: Pod): string | undefined =>
  metadata?.ownerReferences?.find(({ kind }) => kind === 'StatefulSet')?.name

/** The position of a pod in its StatefulSet, from 0. */
export const podIndex = (podName: string, spec: StatefulSet['spec']): number =>
  Number(/\d+$/.exec(podName)?.[0]) - (spec?.ordinals?.start ?? 0)
