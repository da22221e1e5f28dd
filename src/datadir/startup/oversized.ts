/*
 * Finds intact data that a server rejects only because of its length limit (jute.maxbuffer). A start fails at the first
 * such record, so all logs are searched to find a limit that covers every one.
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { mainPath, textOf } from '../../formats/txnlog/filter.ts'
import { opName } from '../../formats/txnlog/ops.ts'
import { type LogEnd, type RecordBatch, recordOffset } from '../../formats/txnlog/scan.ts'
import { payloadLength } from '../read/record-table.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import type { NamedLog } from './listing.ts'
import { batchesOf } from './log-scan.ts'
import type { Start } from './predict.ts'

/** The largest value that can be doubled without overflow. */
export const MAX_SAFE_BYTES = 2 ** 30 - 1
const MAX_LISTED = 20

interface OversizedRecord {
  readonly file: string
  readonly offset: number
  readonly zxid: bigint
  readonly bytes: number
  readonly type: string
  readonly session: bigint
  /** The first path that the transaction names. */
  readonly path: string | undefined
}

export interface Oversized {
  /** The first records above the limit. */
  readonly records: readonly OversizedRecord[]
  /** The jute.maxbuffer that covers every record and snapshot. */
  readonly longest: number
}

/**
 * Searches all logs for records above the limit. Returns null, without a search, if the simulated start met no
 * oversized data. A length of 0 stands for a file in which it met none.
 */
export async function findOversized(
  { picked, replayed, logs }: Pick<Start, 'picked' | 'replayed' | 'logs'>,
  options: JudgeOptions,
): Promise<Oversized | null> {
  const snapshotLengths = (picked?.unloaded ?? []).map(({ requiredLength }) => requiredLength ?? 0)
  let longest = Math.max(oversizedLength(replayed?.logs.at(-1)?.end), ...snapshotLengths)
  if (longest === 0) return null
  const records: OversizedRecord[] = []
  for (const log of logs) {
    for (const record of await scanLogForOversized(log, longest, options)) {
      if (records.length < MAX_LISTED) records.push(record)
      longest = Math.max(longest, record.bytes)
    }
  }
  return { records, longest }
}

/** The length of the intact record at which reading stopped because of the limit; 0 if it stopped for another reason. */
function oversizedLength(end: LogEnd | null | undefined): number {
  return end?.kind === 'records' && end.rest.oversized ? end.rest.head!.length : 0
}

/**
 * Lists the records above the server's limit, by reading the log with the higher `readLimit`. If a record exceeds that
 * too, the log is read again with a raised limit. Only a record with a valid checksum raises it, so that a corrupt
 * length allocates nothing.
 */
async function scanLogForOversized(
  log: NamedLog,
  readLimit: number,
  options: JudgeOptions,
): Promise<readonly OversizedRecord[]> {
  const { settings, signal } = options
  const records: OversizedRecord[] = []
  const batches = batchesOf(log, { settings: { ...settings, limit: readLimit }, signal })
  let next = await batches.next()
  for (; !next.done; next = await batches.next()) {
    const batch = next.value
    for (let row = 0; row < batch.count; row++) {
      if (payloadLength(batch.table, row) > settings.limit) records.push(describeRecord(batch, row, log.file))
    }
  }
  const blockingLength = oversizedLength(next.value)
  if (blockingLength === 0) return records
  // Doubling the limit keeps the number of passes low.
  const raisedLimit = Math.max(blockingLength, Math.min(2 * readLimit, MAX_SAFE_BYTES))
  return scanLogForOversized(log, raisedLimit, options)
}

function describeRecord(batch: RecordBatch, row: number, file: string): OversizedRecord {
  const { header, body } = txnAt(batch, row)
  const path = mainPath(body)
  return {
    file,
    offset: recordOffset(batch, row),
    zxid: header.zxid,
    bytes: payloadLength(batch.table, row),
    type: opName(header.type)!,
    session: header.session,
    path: path ? textOf(path) : undefined,
  }
}
