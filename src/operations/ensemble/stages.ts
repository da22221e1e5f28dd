/*
 * The stages of a request in a server, from the metrics of 3.6 and later. These are sums and counts of times, so two
 * samples give the means for the requests in between.
 *
 *   throttle   waits for admission                         request_throttle_queue_time_ms (3.7)
 *   prep       becomes a transaction                       prep_processor_queue_time_ms, prep_process_time
 *   sync       is logged and flushed                       sync_processor_queue_time_ms, …_queue_and_flush_time_ms
 *   quorum     is acknowledged by a majority (leader)      quorum_ack_latency, less the leader's own sync
 *   commit     is committed in order                       local_ and server_write_committed_time_ms
 *   final      changes or reads the tree, and is answered  write_final_proc_time_ms, read_final_proc_time_ms
 *
 * Waiting for a commit overlaps with sync and quorum, so write_commitproc_time_ms is not a separate stage.
 */
import { counterIncrease, type Metrics } from '../../net/observe/model.ts'
import type { Count } from '../../support/json-types.ts'

const STAGE_NAMES = ['throttle', 'prep', 'sync', 'quorum', 'commit', 'final'] as const

export type StageName = (typeof STAGE_NAMES)[number]

export interface Stage {
  readonly stage: StageName
  /** The number of requests that passed through the stage. */
  readonly requests: Count
  /** @description Mean waiting time. */
  readonly waitMs: number
  /** @description Mean processing time. */
  readonly workMs: number
  /** @description Mean queue length; null if not reported. */
  readonly queue: number | null
}

/** Derived from the increase of a sum and a count. Unavailable if the count did not grow or the server restarted. */
interface Mean {
  readonly count: number
  readonly ms: number
}

/** The stages that processed a request between the samples, in pipeline order. */
export function stagesBetween(before: Metrics, after: Metrics): readonly Stage[] {
  const mean = (name: string): Mean | null => {
    const count = counterIncrease(before, after, `cnt_${name}`)
    const sum = counterIncrease(before, after, `sum_${name}`)
    return count === null || sum === null || count === 0 ? null : { count, ms: sum / count }
  }
  const combinedMean = (...names: readonly string[]): Mean | null => {
    const means = names.flatMap((name) => mean(name) ?? [])
    const count = means.reduce((sum, part) => sum + part.count, 0)
    return count === 0 ? null : { count, ms: means.reduce((sum, part) => sum + part.count * part.ms, 0) / count }
  }
  const sync = mean('sync_processor_queue_and_flush_time_ms')
  const syncWait = mean('sync_processor_queue_time_ms')
  const acknowledged = mean('quorum_ack_latency')
  const stage = (name: StageName, wait: Mean | null, work: Mean | null, queue?: string): readonly Stage[] => {
    const requests = Math.max(wait?.count ?? 0, work?.count ?? 0)
    if (requests === 0) return []
    const length = queue === undefined ? null : (mean(queue)?.ms ?? null)
    return [{ stage: name, requests, waitMs: wait?.ms ?? 0, workMs: work?.ms ?? 0, queue: length }]
  }
  return [
    ...stage('throttle', mean('request_throttle_queue_time_ms'), null),
    ...stage('prep', mean('prep_processor_queue_time_ms'), mean('prep_process_time'), 'prep_processor_queue_size'),
    ...stage('sync', syncWait, subtract(sync, syncWait), 'sync_processor_queue_size'),
    ...stage('quorum', subtract(acknowledged, sync), null),
    ...stage('commit', combinedMean('local_write_committed_time_ms', 'server_write_committed_time_ms'), null),
    ...stage('final', null, combinedMean('write_final_proc_time_ms', 'read_final_proc_time_ms')),
  ]
}

function subtract(total: Mean | null, part: Mean | null): Mean | null {
  return total === null ? null : { count: total.count, ms: Math.max(0, total.ms - (part?.ms ?? 0)) }
}

/** A stage that is faster than this is not a bottleneck. */
const MIN_BOTTLENECK_MS = 2

/** The stage in which requests spend the most time. Null if no stage takes significant time. */
export function bottleneckOf(stages: readonly Stage[]): Stage | null {
  const longest = [...stages].sort((a, b) => totalMs(b) - totalMs(a))[0]
  return longest === undefined || totalMs(longest) < MIN_BOTTLENECK_MS ? null : longest
}

export const totalMs = ({ waitMs, workMs }: Stage): number => waitMs + workMs
