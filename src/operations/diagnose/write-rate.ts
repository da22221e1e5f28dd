/* Counts the transactions of a member over the time that the server logs cover. */
import { openLogs } from '../../datadir/read/read-logs.ts'
import { storeAt } from '../../datadir/resolve/stores.ts'
import { FIELD } from '../../formats/txnlog/fields.ts'
import { DEFAULT_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { isKind } from '../../support/errors.ts'
import type { Progress } from '../../support/progress.ts'
import type { ExaminedDirectory } from './directories.ts'
import type { WriteRate } from './result.ts'

const MAX_BUCKETS = 240

export async function writeRateOf(
  { directory, logs, server }: ExaminedDirectory,
  from: number,
  to: number,
  context: { readonly signal: AbortSignal; readonly progress: Progress },
): Promise<readonly WriteRate[]> {
  if (!(to >= from) || storeAt(logs).logs.length === 0) return []
  const bucketMs = 1000 * Math.max(1, Math.ceil((to - from) / 1000 / MAX_BUCKETS))
  const counts = new Array<number>(Math.floor((to - from) / bucketMs) + 1).fill(0)
  try {
    for await (const batch of (
      await openLogs({ logPaths: [logs], juteMaxbuffer: DEFAULT_JUTE_MAXBUFFER, ...context })
    ).read()) {
      for (let i = 0; batch.kind === 'records' && i < batch.count; i++) {
        const at = batch.table[2 * i]! + FIELD.timeMs
        const bucket = Math.floor((batch.view.getInt32(at) * 2 ** 32 + batch.view.getUint32(at + 4) - from) / bucketMs)
        if (bucket >= 0 && bucket < counts.length) counts[bucket]!++
      }
    }
  } catch (error) {
    // The doctor has already reported what is wrong with these files.
    if (!isKind(error, 'input')) throw error
  }
  const buckets = counts.map((txns, i) => ({ time: new Date(from + i * bucketMs).toISOString(), txns }))
  return [{ directory, server, bucketSeconds: bucketMs / 1000, buckets }]
}
