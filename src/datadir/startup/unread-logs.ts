/* Finds records in logs that a starting server does not open, because their names are wrong or not recognized. */

import { readSync } from 'node:fs'
import { basename, join } from 'node:path'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { LOG_MAGIC } from '../../formats/txnlog/header.ts'
import { RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import { type LogEnd, type RecordBatch, recordOffset, scanLog, zxidAt } from '../../formats/txnlog/scan.ts'
import { openSource } from '../../io/byte-source.ts'
import { withQuietFile } from '../../io/quiet-open.ts'
import { maxOf } from '../../support/bigint.ts'
import { systemErrorCode } from '../../support/errors.ts'
import { noProgress } from '../../support/progress.ts'
import { type LogFile, logFile } from '../data-files.ts'
import { type LogEnds, logEnds } from '../log-ends.ts'
import { decompressedBytes } from '../read/decompressed.ts'
import { payloadLength } from '../read/record-table.ts'
import { intactRecordsAfter } from './intact-records.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { logsIn } from './listing.ts'
import type { Loss, ReachedIn } from './loss.ts'
import type { Start } from './predict.ts'

/** Reports the unopened logs that have records above the zxid reached in their epoch. */
export async function unreadLogLosses(
  start: Start,
  reachedIn: ReachedIn,
  options: JudgeOptions,
): Promise<readonly Loss[]> {
  const { listings, replayed, picked } = start
  const snapshotZxid = picked?.snapshot?.nameZxid ?? 0n
  const openedFiles = new Set((replayed?.logs ?? []).map(({ log }) => log.file))
  const losses: Loss[] = []

  // The candidates are the logs under any name that some release accepts, the logs in the snapshot directory, and other
  // files that have the content of a log.
  const namedLogs = logsIn(listings.logs, true)
  const logNames = new Set(namedLogs.map(({ file }) => basename(file)))
  const otherNames = (listings.logs.names ?? []).filter((name) => !logNames.has(name))
  const misplacedLogs: readonly LogFile[] =
    listings.snapshots.path === listings.logs.path ? [] : logsIn(listings.snapshots, true)
  const unnamedLogs = otherNames.map((name) => logFile(join(listings.logs.path, name))).filter(isLog)

  const whyUnread = (log: LogFile, ends: LogEnds | undefined): string => {
    if (misplacedLogs.includes(log)) return 'the log is in the snapshot directory, where the server does not read logs'
    if (start.empty && options.settings.ignoresLogs) {
      return 'with snapshot.trust.empty and no snapshot, 3.5.6 starts empty and does not read the logs (ZOOKEEPER-3644)'
    }
    if (!logNames.has(basename(log.file))) return 'the file is not named like a transaction log, so no server opens it'
    if (ends?.firstZxid === log.nameZxid) {
      return 'a server opens only one of the logs named at or below its starting zxid, and picks a different one'
    }
    return 'a server does not open this log: its name is not the zxid of its first record'
  }

  for (const log of [...namedLogs, ...misplacedLogs, ...unnamedLogs]) {
    if (openedFiles.has(log.file)) continue
    // The last zxid is a cheap way to skip a log that the snapshot covers. If it is unavailable, the log is scanned.
    const ends = await logEnds(log.file, options.settings.limit).catch(() => undefined)
    if (ends !== undefined && (ends.lastZxid ?? 0n) <= snapshotZxid) continue
    const lostRecords = await findUnreachedRecords(log, (zxid) => maxOf(snapshotZxid, reachedIn(zxid)), options)
    if (lostRecords === null) continue
    losses.push({ file: log.file, ...lostRecords, silent: true, why: whyUnread(log, ends) })
  }
  return losses
}

/** Whether the file begins with the magic number of a log. */
export function isLog({ file }: LogFile): boolean {
  const magic = Buffer.alloc(INT_BYTES)
  try {
    return (
      withQuietFile(file, (descriptor) => readSync(descriptor, magic)) === INT_BYTES &&
      magic.readInt32BE() === LOG_MAGIC
    )
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error
    return false
  }
}

/** The zxid of the last intact record in an unopened log, even after damage; null if it has none. */
export async function lastIntactZxid(log: LogFile, options: UnreadLogOptions): Promise<bigint | null> {
  const ends = await logEnds(log.file, options.settings.limit).catch(() => undefined)
  if (ends !== undefined) return ends.lastZxid
  const records = await findUnreachedRecords(log, () => 0n, options)
  return records?.lastZxid ?? null
}

type UnreadLogOptions = Pick<JudgeOptions, 'settings' | 'signal'>

/** Returns the extent of the records above the zxid reached in their epoch, or null if the log has none. */
async function findUnreachedRecords(
  log: LogFile,
  reachedIn: ReachedIn,
  options: UnreadLogOptions,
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
      endOffset = offset + RECORD_OVERHEAD + payloadLength(batch.table, i)
      recordCount++
    }
  }

  // The scan stops at the first damage, so the intact records after that point are added here.
  const intactRecords = next.value === null ? null : intactRecordsAfter(next.value)
  if (intactRecords !== null && intactRecords.last > reachedIn(intactRecords.last)) {
    const firstUnreachedZxid = reachedIn(intactRecords.last) + 1n
    // The count is unknown if the start already reached some of these records.
    recordCount =
      firstRecord === undefined && intactRecords.first < firstUnreachedZxid ? null : recordCount + intactRecords.records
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
    lastZxid: lastZxid,
  }
}

/** Yields the records of a log, as far as it decompresses, and returns its end. Null if it cannot be opened. */
export async function* batchesOf(
  { file }: Pick<LogFile, 'file'>,
  { settings, signal }: UnreadLogOptions,
): AsyncGenerator<RecordBatch, LogEnd | null> {
  const { createKernel } = await import('../../formats/kernel/create.ts')
  const source = await openSource(file, signal).catch(() => undefined)
  if (source === undefined) return null
  try {
    return yield* scanLog(createKernel(), decompressedBytes(source, noProgress).read, { limit: settings.limit })
  } finally {
    await source.close()
  }
}
