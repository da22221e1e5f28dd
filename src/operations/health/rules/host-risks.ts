/* What a reboot, a full heap or a new container would do to a healthy member. */

import { HEAP_REMEDY } from '../../../config/profiles/memory.ts'
import { memberKey } from '../../../ensemble/overview.ts'
import { bootFailureRisk, type RiskVerdict, VOLUME_RISKS, volumeRisk } from '../../../ensemble/preflight/host-risks.ts'
import type { VolumeKind } from '../../../hosts/survey/mounts.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { allOf, hostSurvey, memberNeed, onHost } from '../coverage.ts'
import type { Reason } from '../gaps.ts'
import { type Issue, type Rule, rule } from '../rule.ts'
import type { HealthView } from '../view.ts'

type Check = Pick<Rule, 'needs' | 'perMember' | 'check'>

function issuesOf(member: ObservedMember, verdict: RiskVerdict | undefined): readonly Issue[] {
  if (verdict?.answer !== 'no') return []
  const { problem: message, remedy, evidence } = verdict
  return [{ severity: 'warning', member, message, remedy, evidence }]
}

/** Reports one verdict about each member's host. `gap` is the reason if it is unknown. */
function verdictCheck(question: 'boot' | 'memory', gap: Reason): Check {
  function verdictOf(member: ObservedMember, { local, nextStarts }: HealthView): RiskVerdict | undefined {
    const key = memberKey(member)
    const facts = local.get(key)
    if (question !== 'boot') return facts?.[question]
    return bootFailureRisk(nextStarts?.get(key)?.bootFailure) ?? facts?.boot
  }
  return {
    needs: allOf(
      hostSurvey,
      memberNeed(gap, (member, view) => verdictOf(member, view)?.answer !== 'unknown'),
    ),
    perMember: true,
    check: (view) => view.members.flatMap((member) => issuesOf(member, verdictOf(member, view))),
  }
}

function volumeCheck(kind: VolumeKind): Check {
  return {
    needs: onHost(({ disks }) => disks.length > 0 && disks.every(({ mountRoot }) => mountRoot !== undefined)),
    perMember: true,
    *check(view) {
      for (const member of view.members) {
        for (const { directory, mountRoot } of view.local.get(memberKey(member))?.disks ?? []) {
          const risk = volumeRisk(directory, mountRoot)
          if (risk?.kind === kind) yield* issuesOf(member, risk)
        }
      }
    },
  }
}

export const HOST_RISK_RULES: readonly Rule[] = [
  rule({
    code: 'health.anonymous-volume',
    summary: 'Data or transaction logs are on an anonymous container volume.',
    cause:
      'The image declares a volume, and the deployment mounts nothing there. The official image has two: /data and /datalog.',
    evidence: 'The directory and the path of its volume.',
    remedy: VOLUME_RISKS.anonymous.remedy,
    source: 'the mounts of the server process, with access to the host',
    ...volumeCheck('anonymous'),
  }),
  rule({
    code: 'health.empty-dir',
    summary: 'Data or transaction logs are on an emptyDir volume of a pod.',
    cause: 'The pod has no persistent volume claim for the directory, as with persistence.enabled=false in a chart.',
    evidence: 'The directory and the path of its volume.',
    remedy: VOLUME_RISKS['empty-dir'].remedy,
    source: 'the mounts of the server process, with access to the host',
    ...volumeCheck('empty-dir'),
  }),
  rule({
    code: 'health.not-enabled',
    summary: 'A member does not start at boot.',
    cause:
      'Its systemd unit is not enabled, or is enabled only until the next boot, and no other unit requires it. Or its data disk was mounted, or a directory below /run was created, by hand.',
    evidence: 'The name of the unit, or the mount point.',
    remedy:
      'Enable the unit, or add the disk to /etc/fstab. If a cluster manager or an agent does that work at boot, pass --skip not-enabled.',
    source: 'systemctl show, with access to the host',
    ...verdictCheck('boot', 'unit'),
  }),
  rule({
    code: 'health.heap-too-large',
    summary: 'The heap of a member is too large for its memory.',
    cause:
      'The kernel kills the server when the heap fills. The memory is the lowest limit of its pod, container, unit and host, and the thresholds are those of config.heap-too-large.',
    evidence: 'The heap size and the memory, in bytes.',
    remedy: HEAP_REMEDY,
    source: 'the command line and the control group of the server process, with access to the host',
    ...verdictCheck('memory', 'memory'),
  }),
]
