/*
 * The metrics that only the AdminServer provides, under names that zkops defines:
 *
 *   heap_used, heap_max              bytes; environment (os.memory.* or jvm.memory.*, in MB) or the Prometheus provider
 *   snapshot_epoch, snapshot_counter the zxid of the last snapshot; last_snapshot (3.5.10, 3.6.0 on)
 *   snapshot_at                      when that snapshot was taken, in milliseconds since 1970
 *   clock_low, clock_high            bounds on how far the server's clock is ahead; the HTTP Date header
 */

import { counterOf, epochOf } from '../../formats/zxid.ts'
import type { ClockBounds } from '../admin/admin-server.ts'
import { zxidFrom } from './keys.ts'
import type { Metrics } from './model.ts'

const MEGABYTE = 2 ** 20

export type Fields = Readonly<Record<string, unknown>>

const metricsOf = (values: Readonly<Record<string, number>>): Metrics => new Map(Object.entries(values))

/** The used heap includes garbage. */
export function heapMetrics(environment: Fields): Metrics {
  const [free, total, max] = ['free', 'total', 'max'].map((name) =>
    megabytes(environment[`jvm.memory.${name}`] ?? environment[`os.memory.${name}`]),
  )
  if (free === undefined || total === undefined || max === undefined) return new Map()
  return metricsOf({ heap_used: total - free, heap_max: max })
}

function megabytes(value: unknown): number | undefined {
  const number = /^(\d{1,9})MB$/.exec(String(value))?.[1]
  return number === undefined ? undefined : Number(number) * MEGABYTE
}

export function snapshotMetrics({ zxid: text, timestamp }: Fields): Metrics {
  // The zxid is hexadecimal without a prefix.
  const zxid = zxidFrom(`0x${String(text).replace(/^0x/, '')}`)
  // The server reports -1 and 0 if it has taken no snapshot since it started.
  if (zxid === null || typeof timestamp !== 'number' || timestamp <= 0) return new Map()
  return metricsOf({
    snapshot_epoch: Number(epochOf(zxid)),
    snapshot_counter: Number(counterOf(zxid)),
    snapshot_at: timestamp * 1000,
  })
}

export function clockMetrics(clock: ClockBounds | null): Metrics {
  if (clock === null) return new Map()
  return metricsOf({ clock_low: clock.lowMs, clock_high: clock.highMs })
}
