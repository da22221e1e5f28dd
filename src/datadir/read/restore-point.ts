/* The point in the logs at which a restore ends. */

import type { Kernel } from '../../formats/kernel/kernel.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, zxidAt } from '../../formats/txnlog/scan.ts'
import { noProgress } from '../../support/progress.ts'
import { type LogFile, logsFrom } from '../data-files.ts'
import { rereadableSize } from './load-file.ts'
import { readLogFiles } from './read-logs.ts'
import { recordIndex } from './record-table.ts'

/** The last point at which transactions are applied. Every condition that is set must hold. */
export interface RestorePoint {
  /** Inclusive. */
  readonly zxid?: bigint
  /** Milliseconds since 1970, inclusive, by the leader's clock. */
  readonly timeMs?: number
  /** The replay ends before the first record that matches this predicate. */
  readonly before?: (batch: RecordBatch, row: number) => boolean
}

/** Returns a function that counts the records of a batch up to the restore point. */
export function recordsUpTo({ zxid, timeMs, before }: RestorePoint): (batch: RecordBatch) => number {
  if (zxid === undefined && timeMs === undefined && before === undefined) return ({ count }) => count
  return (batch) => {
    const { view, table, count } = batch
    for (let i = 0; i < count; i++) {
      const at = recordIndex(table, i)
      if (zxid !== undefined && view.getBigInt64(at + FIELD.zxid) > zxid) return i
      if (timeMs !== undefined && Number(view.getBigInt64(at + FIELD.timeMs)) > timeMs) return i
      if (before?.(batch, i)) return i
    }
    return count
  }
}

/** Whether a replay may apply a transaction to a snapshot of this zxid. True for logs that can be read only once. */
export async function hasLaterTxns(
  kernel: Kernel,
  zxid: bigint,
  allLogs: readonly LogFile[],
  options: { readonly until?: RestorePoint; readonly juteMaxbuffer: number; readonly signal: AbortSignal },
): Promise<boolean> {
  const logs = logsFrom(allLogs, zxid + 1n)
  for (const { file } of logs) if ((await rereadableSize(file)) === undefined) return true
  const countIncluded = recordsUpTo(options.until ?? {})
  for await (const part of readLogFiles(kernel, logs, {}, { ...options, progress: noProgress })) {
    if (part.kind === 'end') continue
    const end = countIncluded(part)
    for (let row = 0; row < end; row++) if (zxidAt(part, row) > zxid) return true
    if (end < part.count) break
  }
  return false
}
