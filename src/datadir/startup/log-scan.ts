/*
 * Reads a log outside of the simulated replay, to find out which records it has. Unlike a server, this also reads
 * compressed logs, and treats a file that cannot be opened as having no records.
 */

import { type LogEnd, type RecordBatch, recordBytes, recordOffset, scanLog, zxidAt } from '../../formats/txnlog/scan.ts'
import { openSource } from '../../io/byte-source.ts'
import { maxOf } from '../../support/bigint.ts'
import { noProgress } from '../../support/progress.ts'
import type { LogFile } from '../data-files.ts'
import { logEnds } from '../log-ends.ts'
import { decompressedBytes } from '../read/decompressed.ts'
import { intactRecordsAfter } from './intact-records.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import type { Loss, ReachedIn } from './loss.ts'

type LogScanOptions = Pick<JudgeOptions, 'settings' | 'signal'>

/** Yields the records of a log, as far as it decompresses, and returns its end. Null if it cannot be opened. */
export async function* batchesOf(
  { file }: Pick<LogFile, 'file'>,
  { settings, signal }: LogScanOptions,
): AsyncGenerator<RecordBatch, LogEnd | null> {
  const { createKernel } = await import('../../formats/kernel/create.ts')
  await using source = await openSource(file, signal).catch(() => undefined)
  if (source === undefined) return null
  return yield* scanLog(createKernel(), decompressedBytes(source, noProgress).read, { limit: settings.limit })
}

/** The zxid of the last intact record in an unopened log, even after damage; null if it has none. */
export async function lastIntactZxid(log: LogFile, options: LogScanOptions): Promise<bigint | null> {
  const ends = await logEnds(log.file, options.settings.limit).catch(() => undefined)
  if (ends !== undefined) return ends.lastZxid
  const records = await findUnreachedRecords(log, () => 0n, options)
  return records?.lastZxid ?? null
}

/** Returns the extent of the records above the zxid reached in their epoch, or null if the log has none. */
export async function findUnreachedRecords(
  log: LogFile,
  reachedIn: ReachedIn,
  options: LogScanOptions,
): Promise<Pick<Loss, 'offset' | 'bytes' | 'records' | 'firstZxid' | 'lastZxid'> | null> {
  let firstRecord: { readonly zxid: bigint; readonly offset: number } | undefined
  let lastZxid = 0n
  let endOffset = 0
  let recordCount: number | null = 0
  const batches = batchesOf(log, options)
  let next = await batches.next()
  for (; !next.done; next = await batches.next()) {
    const batch = next.value
    for (let i = 0; i < batch.count; i++) {
      const zxid = zxidAt(batch, i)
      if (zxid <= reachedIn(zxid)) continue
      const offset = recordOffset(batch, i)
      firstRecord ??= { zxid, offset }
      lastZxid = zxid
      endOffset = offset + recordBytes(batch, i)
      recordCount++
    }
  }

  // The scan stops at the first damage, so the intact records after that point are added here.
  const intactRecords = next.value === null ? null : intactRecordsAfter(next.value)
  if (intactRecords !== null && intactRecords.last > reachedIn(intactRecords.last)) {
    const firstUnreachedZxid = reachedIn(intactRecords.last) + 1n
    // The count is unknown if the start already reached some of these records.
    const arePartlyReached = firstRecord === undefined && intactRecords.first < firstUnreachedZxid
    recordCount = arePartlyReached ? null : recordCount + intactRecords.records
    firstRecord ??= { zxid: maxOf(intactRecords.first, firstUnreachedZxid), offset: intactRecords.offset }
    lastZxid = intactRecords.last
    endOffset = intactRecords.end
  }
  if (firstRecord === undefined) return null
  return {
    offset: firstRecord.offset,
    bytes: endOffset - firstRecord.offset,
    records: recordCount,
    firstZxid: firstRecord.zxid,
    lastZxid,
  }
}
