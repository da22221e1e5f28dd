/* The pods of the members that run on Kubernetes. */

import type { Target } from '../../ensemble/inventory/target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { runWithin } from '../../net/platform/ask.ts'
import { containerOf } from '../../net/platform/container.ts'
import { isInTransit } from '../../net/platform/pod-readiness.ts'
import { type PodReport, type PodRequest, readPodReports } from '../../net/platform/pod-reports.ts'
import { namesPod } from '../../net/platform/pod-start.ts'
import { execTimeoutMs } from '../../net/remote/time-limit.ts'
import { attemptUnless, ZkopsError } from '../../support/errors.ts'

/** Keyed by `memberKey`. It has the members whose `exec` enters a pod. */
export async function readMemberPods(
  members: readonly ObservedMember[],
  { servers, timeoutMs }: Target,
  request: PodRequest,
  signal: AbortSignal,
): Promise<ReadonlyMap<string, PodReport>> {
  const entries = members.flatMap((member) => {
    const server = servers.find(({ id }) => String(id) === memberKey(member))
    const container = server && attemptUnless(ZkopsError, () => containerOf(server))
    return namesPod(container) ? [[container, memberKey(member)] as const] : []
  })
  const keys = new Map(entries)
  const run = runWithin({ timeoutMs: execTimeoutMs(timeoutMs), signal })
  const reports = await readPodReports([...keys.keys()], request, run)
  return new Map(reports.map((report) => [keys.get(report.container)!, report]))
}

/** Reads the pods again, and returns the ids of the members whose pod is not known to have kept running. */
export async function podsInTransit(
  members: readonly ObservedMember[],
  target: Target,
  signal: AbortSignal,
): Promise<readonly number[]> {
  const reports = await readMemberPods(members, target, { withStarts: false, withServices: false }, signal)
  return [...reports].filter(([, { pod }]) => !pod || isInTransit(pod, Date.now())).map(([key]) => Number(key))
}
