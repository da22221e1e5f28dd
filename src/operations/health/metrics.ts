/* The metrics that a health check reports for graphing: ensemble metrics first, then per-member metrics. */

import { lagOf } from '../../ensemble/member-status.ts'
import { isSingleServerUnresponsive } from '../../ensemble/outage.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { hostText } from '../../support/host-port.ts'
import type { Count } from '../../support/json-types.ts'
import type { LimitsOf } from './limits.ts'
import { RULES } from './rules/index.ts'

export interface HealthMetric {
  readonly name: string
  /** @description Null for a metric of the ensemble, or of a member that does not report its id. */
  readonly member: Count | null
  /** @description host:port of the member; null for a metric of the ensemble. */
  readonly host: string | null
  readonly value: number
  /** @description c: a counter. */
  readonly unit: 'ms' | 'B' | 'c' | ''
  /** The threshold of the corresponding rule. Null if there is none. */
  readonly warn: number | null
  readonly critical: number | null
}

/** The sources are mntr names. The unit `c` marks a counter that only grows during the life of the process. */
const MEMBER_METRICS: readonly (readonly [name: string, source: string, unit: HealthMetric['unit']])[] = [
  ['latency', 'avg_latency', 'ms'],
  ['outstanding', 'outstanding_requests', ''],
  ['connections', 'num_alive_connections', ''],
  ['znodes', 'znode_count', ''],
  ['ephemerals', 'ephemerals_count', ''],
  ['watches', 'watch_count', ''],
  ['data_size', 'approximate_data_size', 'B'],
  ['heap_used', 'heap_used', 'B'],
  ['heap_max', 'heap_max', 'B'],
  ['open_files', 'open_file_descriptor_count', ''],
  ['packets_received', 'packets_received', 'c'],
  ['packets_sent', 'packets_sent', 'c'],
  ['read_latency_p99', 'p99_readlatency', 'ms'],
  ['update_latency_p99', 'p99_updatelatency', 'ms'],
  ['fsyncs', 'cnt_fsynctime', 'c'],
  ['fsync_time', 'sum_fsynctime', 'c'],
]

const RULE_OF: Readonly<Record<string, string>> = {
  answer_time: 'health.slow-answer',
  latency: 'health.avg-latency',
  outstanding: 'health.outstanding',
  read_latency_p99: 'health.read-latency',
  update_latency_p99: 'health.update-latency',
}

/** `singleMember` omits the ensemble metrics when a single member is checked. */
export function metricsOf(overview: Overview, limitsOf: LimitsOf, singleMember: boolean): readonly HealthMetric[] {
  return valuesOf(overview, singleMember).map((metric) => {
    const rule = RULES.find(({ code }) => code === RULE_OF[metric.name])
    const { warn, critical } = rule === undefined ? { warn: null, critical: null } : limitsOf(rule)
    return { ...metric, warn, critical }
  })
}

type Value = Omit<HealthMetric, 'warn' | 'critical'>

function valuesOf(overview: Overview, singleMember: boolean): readonly Value[] {
  const { quorum, moreVoters, members } = overview
  // If some voters cannot be queried, `serving` and `canLose` are only lower bounds and would look like a lost quorum.
  const reliableCounts = overview.unseenVoters === 0 ? quorum : { voters: quorum.voters, needed: quorum.needed }
  const isQuorumUnknown = singleMember || moreVoters || isSingleServerUnresponsive(overview)
  const ensembleValues = Object.entries(isQuorumUnknown ? {} : reliableCounts).map(
    ([name, value]) => ({ name, member: null, host: null, value, unit: '' }) as const,
  )
  return [
    ...ensembleValues,
    ...members.flatMap((member): Value[] => {
      const { host, clientPort, securePort } = member.address
      const labels = { member: idOf(member), host: hostText(host, clientPort ?? securePort) }
      return memberValues(member, overview).map((metric) => ({ ...metric, ...labels }))
    }),
  ]
}

function memberValues(member: ObservedMember, overview: Overview): readonly Omit<Value, 'member' | 'host'>[] {
  const { answer } = member
  // If a member could not be queried, it is unknown whether it is up.
  if (answer === null && stateOf(member) === 'unknown') return []
  const up = { name: 'up', value: answer === null ? 0 : 1, unit: '' } as const
  if (answer === null) return [up]
  const lag = lagOf(member, overview)
  return [
    up,
    { name: 'answer_time', value: Math.round(answer.answerMs), unit: 'ms' },
    ...(lag === null ? [] : [{ name: 'lag', value: lag, unit: '' } as const]),
    ...MEMBER_METRICS.flatMap(([name, source, unit]) => {
      const value = answer.metrics.get(source)
      return value === undefined ? [] : [{ name, value, unit }]
    }),
  ]
}
