/* What a pod would start with if it were deleted now. Its StatefulSet creates it again, usually from the template. */

import { getter, type Run } from './ask.ts'
import type { Container } from './container.ts'
import type { Pod, StatefulSet } from './kubernetes-objects.ts'
import { type CheckedNeed, checkNeeds, claimsOf, configurationOf, resourceOf } from './pod-needs.ts'
import { podIndex, statefulSetOf } from './pod-readiness.ts'

export interface PodStart {
  readonly needs: readonly CheckedNeed[]
  /** Present if the next pod has another revision. With `isAutomatic`, Kubernetes itself is replacing the pods. */
  readonly revision?: { readonly running: string; readonly next: string; readonly isAutomatic: boolean } | undefined
  /** Why the pod or its StatefulSet could not be read. */
  readonly unread?: string | undefined
}

/** In the order of the pods, which are in one namespace. Throws `interrupted`. */
export async function readPodStarts(
  pods: readonly Pod[],
  kubectl: Container['command'],
  run: Run,
): Promise<readonly PodStart[]> {
  const setNames = new Set(pods.flatMap((pod) => statefulSetOf(pod) ?? []))
  const sets = setNames.size === 0 ? [] : await getter(kubectl, run)<StatefulSet>('statefulset', ...setNames)
  const unread = typeof sets === 'string' ? sets : undefined
  const plans = pods.map((pod) => {
    const set =
      typeof sets === 'string' ? undefined : sets.find(({ metadata }) => metadata?.name === statefulSetOf(pod))
    const usedSet = set !== undefined && takesTemplate(pod, set) ? set : undefined
    const needs = [...configurationOf(usedSet?.spec?.template ?? pod), ...claimsOf(pod)]
    return { needs, revision: usedSet && newRevision(pod, usedSet) }
  })
  const allNeeds = plans.flatMap(({ needs }) => needs)
  const checked = await checkNeeds(allNeeds, kubectl, run)
  return plans.map(({ needs, revision }) => ({
    needs: [...new Set(needs.map((need) => checked.get(resourceOf(need))!))],
    revision,
    unread,
  }))
}

/**
 * A rolling update creates the pods below its partition with their old revision. Without that setting, the limit is the
 * number of the other pods that have the old revision.
 */
function takesTemplate({ metadata }: Pod, { spec, status }: StatefulSet): boolean {
  const { type, rollingUpdate } = spec?.updateStrategy ?? {}
  if (type === 'OnDelete' || status?.currentRevision === status?.updateRevision) return true
  return podIndex(metadata?.name ?? '', spec) >= (rollingUpdate?.partition ?? (status?.currentReplicas ?? 0) - 1)
}

function newRevision({ metadata }: Pod, { spec, status }: StatefulSet): PodStart['revision'] {
  const running = metadata?.labels?.['controller-revision-hash']
  const next = status?.updateRevision
  if (running === undefined || next === undefined || running === next) return undefined
  return { running, next, isAutomatic: spec?.updateStrategy?.type !== 'OnDelete' }
}

/** For a command that examines one member. Undefined unless it is a pod. Throws `interrupted`. */
export async function readPodStart(container: Container | undefined, run: Run): Promise<PodStart | undefined> {
  if (!namesPod(container)) return undefined
  const pods = await getter(container.command, run)<Pod>('pod', container.name)
  if (typeof pods === 'string') return { needs: [], unread: pods }
  return (await readPodStarts(pods, container.command, run))[0]
}

/** A workload such as deploy/zk1 is not a pod. */
export const namesPod = (container: Container | undefined): container is Container =>
  container?.platform === 'kubernetes' && !container.name.includes('/')
