/* Servers that work, but to which Kubernetes sends no clients. */

import { memberKey } from '../../../ensemble/overview.ts'
import { isServing } from '../../../ensemble/stop/forced-snapshot.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import type { Pod } from '../../../net/platform/kubernetes-objects.ts'
import { isSettled, latestStartMs, unreadyServices } from '../../../net/platform/pod-readiness.ts'
import type { PodReport } from '../../../net/platform/pod-reports.ts'
import { unreadyState } from '../../../net/platform/pod-state.ts'
import { isReady } from '../../../net/platform/pod-troubles.ts'
import { allOf, memberNeed } from '../coverage.ts'
import { isUnexaminedPod } from '../restart-summary.ts'
import { type Issue, memberRule, metric, type Rule, rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

export const reportOf = (member: ObservedMember, { pods }: HealthView): PodReport | undefined =>
  pods?.get(memberKey(member))

const podsOf = (view: HealthView): readonly Pod[] => view.members.flatMap((member) => reportOf(member, view)?.pod ?? [])

/** Requires `hasData` of every member that is a pod and responds. */
export const podNeed = (hasData: (report: PodReport) => boolean): Rule['needs'] =>
  allOf(
    memberNeed('pod', (member, view) => !member.answer || !isUnexaminedPod(member, view)),
    memberNeed('role', (member, view) => {
      const report = reportOf(member, view)
      return !member.answer || report === undefined || hasData(report)
    }),
  )

/** Whether the member serves, and Kubernetes has had the time to notice that. */
function hasSettled(member: ObservedMember, view: HealthView): boolean {
  const pod = reportOf(member, view)?.pod
  if (pod === undefined || !isServing(member)) return false
  const nowMs = view.at.getTime()
  const uptimeMs = metric(member, 'uptime')
  // Without the age of its role, the quorum may have formed only with the last pod.
  return isSettled(pod, uptimeMs === null ? latestStartMs(podsOf(view)) : nowMs - uptimeMs, nowMs)
}

function* serviceIssues(view: HealthView): Iterable<Issue> {
  const settledMembers = view.members.filter((member) => hasSettled(member, view))
  if (settledMembers.length === 0) return
  const { container, slices } = reportOf(settledMembers[0]!, view)!
  const pods = podsOf(view)
  if (slices === undefined) {
    const seesAllPods = pods.length === view.members.length && !view.expected.singleMember
    if (seesAllPods && !pods.some(isReady)) {
      yield { severity: 'error', message: 'no pod is ready, so a Service gives its clients no server' }
    }
    return
  }

  const services = unreadyServices(pods, slices, view.isEnsemble)
  if (services.length === 0) return
  const subject = services.length === 1 ? `Service ${services[0]} has` : `Services ${services.join(', ')} have`
  const describe = container.command('describe', 'service', ...services).text
  yield {
    severity: 'error',
    message: `${subject} no ready pod, so clients get no server there`,
    evidence: { services },
    remedy: pods.some(isReady) ? `Compare the selector with the labels of the pods: ${describe}` : undefined,
  }
}

export const POD_RULES: readonly Rule[] = [
  memberRule({
    code: 'health.pod-unready',
    summary: 'A member is serving, but its pod stays unready, so its Services send it no clients.',
    cause: 'A probe fails although the server works, another container of the pod is unready, or its node is lost.',
    evidence:
      "The pod and its node. The message quotes the pod's latest warning event. The finding is a note until the probes have had their initial delay and one period to notice the server, unless the container was unready before its last restart too.",
    remedy: 'Correct the probe or the container that "kubectl describe pod" shows as failing.',
    source: 'the condition Ready of the pod that exec enters, its events and its node',
    needs: podNeed(({ pod }) => pod !== undefined),
    *check(member, view) {
      const { container, pod, trouble } = reportOf(member, view) ?? {}
      if (!container || !pod || isReady(pod) || !isServing(member)) return
      const evidence = { pod: container.name, node: pod.spec?.nodeName }
      if (!hasSettled(member, view)) {
        const message = `pod ${container.name} is not ready, and may be starting or ending`
        yield { severity: 'info', message, evidence, remedy: 'Check again in a minute.' }
        return
      }
      const { reason, remedy } = unreadyState(pod, container, trouble)
      yield { severity: 'warning', message: `the server works, but ${reason}`, evidence, remedy }
    },
  }),
  rule({
    code: 'health.service-unready',
    summary: 'Members are serving, but their Service has no ready pod.',
    cause: 'The probes of all pods fail, their nodes are lost, or the selector of the Service matches no pod.',
    evidence:
      'The Services. One counts if it selects the pods of several members or of the only one, or has no endpoint and the name of their StatefulSet. If EndpointSlices may not be listed, the rule reports only that no pod is ready.',
    remedy: 'Correct what keeps the pods unready, which health.pod-unready reports for each.',
    source: 'the EndpointSlices in the namespace of the pods',
    needs: podNeed(({ pod, slices }) => pod !== undefined && slices !== undefined),
    check: serviceIssues,
  }),
]
