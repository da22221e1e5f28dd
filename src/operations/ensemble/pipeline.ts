/* Measures the time that requests spend in each stage between two samples of all members, and finds the bottleneck. */

import { setTimeout as sleep } from 'node:timers/promises'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { type EnsembleSample, type MemberPlace, placeOf } from '../../ensemble/member-status.ts'
import { observeFound, targetName } from '../../ensemble/observe-target.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { type ObservedMember, type ReportedState, reportedState, routeFailureOf } from '../../net/observe/model.ts'
import { type Finding, type FindingCatalogue, findingFactory } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { bottleneckOf, type Stage, type StageName, stagesBetween, totalMs } from './stages.ts'

export interface PipelineMember extends ReportedState, MemberPlace {
  /** @description The stages that processed at least one request. */
  readonly stages: readonly Stage[]
  /** Null if there were no requests or no stage is slow. */
  readonly bottleneck: StageName | null
}

export interface Pipeline extends EnsembleSample {
  readonly intervalMs: Count
  readonly members: readonly PipelineMember[]
  readonly bottleneck: { readonly member: string; readonly stage: StageName; readonly meanMs: number } | null
  readonly findings: readonly Finding[]
}

export async function measurePipeline(
  foundTarget: FoundTarget,
  intervalMs: number,
  signal: AbortSignal,
): Promise<Pipeline> {
  const firstSample = (await observeFound(foundTarget, { signal })).overview
  await sleep(intervalMs, undefined, { signal })
  const secondSample = (await observeFound(foundTarget, { signal })).overview

  const earlierMembers = new Map(firstSample.members.map((member) => [memberKey(member), member]))
  const measurements = secondSample.members.map((member) => {
    const before = earlierMembers.get(memberKey(member))
    const stages = stagesBetween(before?.answer?.metrics ?? new Map(), member.answer?.metrics ?? new Map())
    return { member, stages, longest: bottleneckOf(stages) }
  })
  const [worstBottleneck] = measurements
    .flatMap(({ member, longest }) =>
      longest === null ? [] : [{ member: memberKey(member), stage: longest.stage, meanMs: totalMs(longest) }],
    )
    .sort((a, b) => b.meanMs - a.meanMs)
  return {
    ensemble: targetName(foundTarget.target),
    at: secondSample.at.toISOString(),
    intervalMs: secondSample.at.getTime() - firstSample.at.getTime(),
    members: measurements.map(({ member, stages, longest }) => ({
      ...placeOf(member),
      ...reportedState(member),
      stages,
      bottleneck: longest?.stage ?? null,
    })),
    bottleneck: worstBottleneck ?? null,
    findings: secondSample.members.filter(({ answer }) => !answer?.metrics.has('cnt_updatelatency')).map(notReported),
  }
}

function notReported(member: ObservedMember): Finding {
  const why = routeFailureOf(member) ?? `the server does not ${member.answer === null ? 'respond' : 'report them'}`
  const message = `no pipeline timings are available: ${why}`
  return findingFactory(PIPELINE_FINDINGS)('pipeline.not-told', 'warning', message, { member: memberKey(member) })
}

export const PIPELINE_FINDINGS = {
  'pipeline.not-told': {
    summary: 'A member does not report its request pipeline timings.',
    cause: 'The member is down, is older than 3.6, or allows neither mntr nor AdminServer queries.',
    evidence: 'The member.',
    remedy:
      'On 3.6 and later, add mntr to 4lw.commands.whitelist, or enable the AdminServer (3.10 needs admin.enableServer=true).',
    source: 'ServerMetrics (3.6 and later)',
  },
} satisfies FindingCatalogue
