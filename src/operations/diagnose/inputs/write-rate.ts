/* Counts the transactions of a member over the time that the server logs cover. */

import { openLogs } from '../../../datadir/read/read-logs.ts'
import { storeAt } from '../../../datadir/resolve/stores.ts'
import { FIELD } from '../../../formats/txnlog/ops.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../../formats/txnlog/scan.ts'
import { isKind } from '../../../support/errors.ts'
import type { TaskContext } from '../../../support/progress.ts'
import type { WriteRate } from '../result.ts'
import type { ExaminedDirectory } from './directories.ts'

const MAX_BUCKETS = 240

export async function writeRates(
  examined: readonly ExaminedDirectory[],
  from: number,
  to: number,
  context: TaskContext,
): Promise<readonly WriteRate[]> {
  // Both times are NaN if the server logs have no timestamps.
  const hasPeriod = to >= from
  if (!hasPeriod) return []

  const rates: WriteRate[] = []
  const bucketMs = 1000 * Math.max(1, Math.ceil((to - from) / 1000 / MAX_BUCKETS))
  for (const { directory, logs: logDir, server } of examined) {
    if (storeAt(logDir).logs.length === 0) continue
    const counts = new Array<number>(Math.floor((to - from) / bucketMs) + 1).fill(0)
    try {
      await countTransactions(logDir, { from, bucketMs, counts }, context)
    } catch (error) {
      // The doctor has already reported what is wrong with these files.
      if (!isKind(error, 'input')) throw error
    }
    const buckets = counts.map((txns, i) => ({ time: new Date(from + i * bucketMs).toISOString(), txns }))
    rates.push({ directory, server, bucketSeconds: bucketMs / 1000, buckets })
  }
  return rates
}

interface Histogram {
  readonly from: number
  readonly bucketMs: number
  readonly counts: number[]
}

/** Adds to `counts` in place, so that the transactions before a damaged record are kept. */
async function countTransactions(
  logDir: string,
  { from, bucketMs, counts }: Histogram,
  context: TaskContext,
): Promise<void> {
  const reader = await openLogs({ logPaths: [logDir], juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, ...context })
  for await (const batch of reader.read()) {
    if (batch.kind !== 'records') continue
    for (let i = 0; i < batch.count; i++) {
      // The table has two entries for each record, of which the first is its offset.
      const recordAt = batch.table[2 * i]!
      const timeAt = recordAt + FIELD.timeMs
      // Reading the two halves avoids a BigInt for each record.
      const highWord = batch.view.getInt32(timeAt)
      const lowWord = batch.view.getUint32(timeAt + Int32Array.BYTES_PER_ELEMENT)
      const time = highWord * 2 ** 32 + lowWord
      const bucket = Math.floor((time - from) / bucketMs)
      if (bucket >= 0 && bucket < counts.length) counts[bucket]!++
    }
  }
}
