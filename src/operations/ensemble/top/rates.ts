/* Computes a member's rates between two of its responses. */

import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { counterIncrease, type MemberResponse, type Metrics } from '../../../net/observe/model.ts'

export interface TimedResponse {
  /** From a monotonic clock. */
  readonly atMs: number
  readonly answer: MemberResponse
}

export interface Rates {
  /** Packets from clients, including pings and the queries of zkops. */
  readonly requestsPerS: number | null
  /** Transactions applied per second. */
  readonly writesPerS: number | null
  /** The number and total time of completed reads and writes. Available from 3.6 on. */
  readonly timed: { readonly count: number; readonly totalMs: number } | null
}

export const NO_RATES: Rates = { requestsPerS: null, writesPerS: null, timed: null }

/** A rate is null if its counter decreased, which happens after a restart or a role change. */
export function ratesBetween(before: TimedResponse, after: TimedResponse): Rates {
  const seconds = (after.atMs - before.atMs) / 1000
  if (seconds <= 0) return NO_RATES
  const previous = before.answer
  const now = after.answer
  const packets = counterIncrease(previous.metrics, now.metrics, 'packets_received')
  const txns = appliedBetween(previous.zxid, now.zxid)
  return {
    requestsPerS: packets === null ? null : packets / seconds,
    writesPerS: txns === null ? null : txns / seconds,
    timed: timedBetween(previous.metrics, now.metrics),
  }
}

function timedBetween(previous: Metrics, now: Metrics): Rates['timed'] {
  const kinds = ['readlatency', 'updatelatency'].flatMap((name) => {
    const count = counterIncrease(previous, now, `cnt_${name}`)
    const totalMs = counterIncrease(previous, now, `sum_${name}`)
    return count === null || totalMs === null ? [] : [{ count, totalMs }]
  })
  if (kinds.length === 0) return null
  const sum = (field: 'count' | 'totalMs') => kinds.reduce((total, kind) => total + kind[field], 0)
  return { count: sum('count'), totalMs: sum('totalMs') }
}

/** The number of transactions cannot be derived from zxids of different epochs. */
function appliedBetween(previous: bigint | null, now: bigint | null): number | null {
  if (previous === null || now === null) return null
  if (epochOf(previous) !== epochOf(now) || now < previous) return null
  return Number(counterOf(now) - counterOf(previous))
}
