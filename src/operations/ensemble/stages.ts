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
  readonly value: number
}

/** What a server measures of one stage. Most stages have only some of these. */
interface StageMeans {
  readonly wait?: Mean | null
  readonly work?: Mean | null
  readonly queueLength?: Mean | null
}

/** The stages that processed a request between the samples, in pipeline order. */
export function stagesBetween(before: Metrics, after: Metrics): readonly Stage[] {
  const mean = (name: string): Mean | null => meanBetween(before, after, name)
  const syncTotal = mean('sync_processor_queue_and_flush_time_ms')
  const syncWait = mean('sync_processor_queue_time_ms')
  const means: Record<StageName, StageMeans> = {
    throttle: { wait: mean('request_throttle_queue_time_ms') },
    prep: {
      wait: mean('prep_processor_queue_time_ms'),
      work: mean('prep_process_time'),
      queueLength: mean('prep_processor_queue_size'),
    },
    sync: { wait: syncWait, work: subtract(syncTotal, syncWait), queueLength: mean('sync_processor_queue_size') },
    quorum: { wait: subtract(mean('quorum_ack_latency'), syncTotal) },
    commit: { wait: weightedMean(mean('local_write_committed_time_ms'), mean('server_write_committed_time_ms')) },
    final: { work: weightedMean(mean('write_final_proc_time_ms'), mean('read_final_proc_time_ms')) },
  }
  return STAGE_NAMES.map((name) => stageOf(name, means[name])).filter(({ requests }) => requests !== 0)
}

function stageOf(stage: StageName, { wait, work, queueLength }: StageMeans): Stage {
  const requests = Math.max(wait?.count ?? 0, work?.count ?? 0)
  return { stage, requests, waitMs: wait?.value ?? 0, workMs: work?.value ?? 0, queue: queueLength?.value ?? null }
}

function meanBetween(before: Metrics, after: Metrics, name: string): Mean | null {
  const count = counterIncrease(before, after, `cnt_${name}`)
  const sum = counterIncrease(before, after, `sum_${name}`)
  return count === null || sum === null || count === 0 ? null : { count, value: sum / count }
}

function weightedMean(...parts: readonly (Mean | null)[]): Mean | null {
  let count = 0
  let sum = 0
  for (const part of parts) {
    if (part === null) continue
    count += part.count
    sum += part.count * part.value
  }
  return count === 0 ? null : { count, value: sum / count }
}

function subtract(total: Mean | null, part: Mean | null): Mean | null {
  return total === null ? null : { count: total.count, value: Math.max(0, total.value - (part?.value ?? 0)) }
}

/** A stage that is faster than this is not a bottleneck. */
const MIN_BOTTLENECK_MS = 2

/** The stage in which requests spend the most time. Null if no stage takes significant time. */
export function bottleneckOf(stages: readonly Stage[]): Stage | null {
  const longest = [...stages].sort((a, b) => totalMs(b) - totalMs(a))[0]
  return longest === undefined || totalMs(longest) < MIN_BOTTLENECK_MS ? null : longest
}

export const totalMs = ({ waitMs, workMs }: Stage): number => waitMs + workMs
