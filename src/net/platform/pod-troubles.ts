/* What the status of a pod does not say: its latest warning event, and whether its node still reports. */

import type { Condition, KubernetesEvent, KubernetesNode, Pod } from './kubernetes-objects.ts'
import { detailsText } from './model.ts'

export interface PodTrouble {
  readonly warning?: string | undefined
  readonly isNodeSilent?: boolean
}

/** Returns the objects that `kubectl get` prints for the arguments, or its error. */
export type Get = <T extends object>(...args: readonly string[]) => Promise<readonly T[] | string>

export const conditionOf = ({ status }: Pod | KubernetesNode, type: string): Condition | undefined =>
  status?.conditions?.find((condition) => condition.type === type)

export const isReady = (pod: Pod): boolean => conditionOf(pod, 'Ready')?.status === 'True'

/** Events and nodes that may not be read are left out. */
export async function readTroubles(pods: readonly Pod[], get: Get): Promise<ReadonlyMap<Pod, PodTrouble>> {
  if (pods.length === 0) return new Map()
  const nodeNames = new Set(pods.flatMap(({ spec }) => spec?.nodeName ?? []))
  const [events, nodes] = await Promise.all([
    get<KubernetesEvent>('events', '--field-selector=type=Warning,involvedObject.kind=Pod'),
    nodeNames.size === 0 ? [] : get<KubernetesNode>('node', ...nodeNames),
  ])
  return new Map(pods.map((pod) => [pod, troubleOf(pod, orNone(events), orNone(nodes))]))
}

const orNone = <T>(objects: readonly T[] | string): readonly T[] => (typeof objects === 'string' ? [] : objects)

const timeOf = ({ series, lastTimestamp, eventTime }: KubernetesEvent): number =>
  Date.parse(series?.lastObservedTime ?? lastTimestamp ?? eventTime ?? '')

function troubleOf(pod: Pod, events: readonly KubernetesEvent[], nodes: readonly KubernetesNode[]): PodTrouble {
  // A StatefulSet reuses the names of its pods. A back-off is in the status too, and would hide its reason.
  const latest = events
    .filter(({ involvedObject, reason }) => involvedObject?.uid === pod.metadata?.uid && reason !== 'BackOff')
    .toSorted((a, b) => timeOf(a) - timeOf(b))
    .at(-1)
  const node = nodes.find(({ metadata }) => metadata?.name === pod.spec?.nodeName)
  const isNodeSilent = node ? conditionOf(node, 'Ready')?.status === 'Unknown' : isMarkedByNodeController(pod)
  return { warning: latest?.message, isNodeSilent }
}

/** The controller withdraws only the condition Ready from the pods of a lost node. A kubelet would give a reason. */
function isMarkedByNodeController(pod: Pod): boolean {
  const ready = conditionOf(pod, 'Ready')
  return ready?.status === 'False' && !ready.reason && conditionOf(pod, 'ContainersReady')?.status === 'True'
}

/** Appends the warning, unless the text has it from the status of the pod. */
export function withWarning(text: string, { warning }: PodTrouble): string {
  const quote = detailsText(warning).slice(2, -1)
  return text.includes(quote) ? text : `${text}; its latest warning is "${quote}"`
}
