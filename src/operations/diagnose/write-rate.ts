/* Counts the transactions of a member over the time that the server logs cover. */
import { openLogs } from '../../datadir/read/read-logs.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { isKind } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { ExaminedDirectory } from './directories.ts'
import type { WriteRate } from './result.ts'

const MAX_BUCKETS = 240

export async function writeRates(
  examined: readonly ExaminedDirectory[],
  from: number,
  to: number,
  context: TaskContext,
): Promise<readonly WriteRate[]> {
  const rates: WriteRate[] = []
  const bucketMs = 1000 * Math.max(1, Math.ceil((to - from) / 1000 / MAX_BUCKETS))
  for (const { directory, logs, server } of examined) {
    if (!(to >= from) || storeAt(logs).logs.length === 0) continue
    const counts = new Array<number>(Math.floor((to - from) / bucketMs) + 1).fill(0)
    try {
      const opened = await openLogs({ logPaths: [logs], juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, ...context })
      for await (const batch of opened.read()) {
        for (let i = 0; batch.kind === 'records' && i < batch.count; i++) {
          const at = batch.table[2 * i]! + FIELD.timeMs
          const time = batch.view.getInt32(at) * 2 ** 32 + batch.view.getUint32(at + 4)
          const bucket = Math.floor((time - from) / bucketMs)
          if (bucket >= 0 && bucket < counts.length) counts[bucket]!++
        }
      }
    } catch (error) {
      // The doctor has already reported what is wrong with these files.
      if (!isKind(error, 'input')) throw error
    }
    const buckets = counts.map((txns, i) => ({ time: new Date(from + i * bucketMs).toISOString(), txns }))
    rates.push({ directory, server, bucketSeconds: bucketMs / 1000, buckets })
  }
  return rates
}
