/*
 * Decides whether the damage in a log still costs a transaction. A server stops reading at some kinds of damage without
 * an error, and its leader then sends the rest again: into the next log, or as a snapshot. A standalone server assigns
 * the same zxids to other transactions, so zxids alone prove nothing.
 */

import { createKernel } from '../../formats/kernel/create.ts'
import { STOP, type StopKind } from '../../formats/kernel/stop.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import { epochOf, follows } from '../../formats/zxid.ts'
import { openQuietly } from '../../io/quiet-open.ts'
import type { Finding } from '../../support/finding.ts'
import { readAndClose } from '../../support/limits.ts'
import { noProgress } from '../../support/progress.ts'
import type { LogFile } from '../data-files.ts'
import { type LogBatch, type LogDone, type ReadLogsOptions, readLogFiles } from '../read/read-logs.ts'
import { recordIndex } from '../read/record-table.ts'
import { type IntactRecords, intactRecordsAfter } from './intact-records.ts'

type Ending = Pick<LogDone, 'log' | 'end' | 'lastZxid'>

export interface ChainOptions extends Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'> {
  /** Whether a snapshot takes the place of the transactions up to this zxid. */
  readonly isInSnapshot?: (zxid: bigint) => boolean
}

/** The kinds of damage at which a server stops reading a log without an error. */
const SILENT_STOPS: ReadonlySet<StopKind> = new Set([STOP.needMore, STOP.zeroLength, STOP.badEndMark, STOP.shortBody])

/**
 * If newer files replace the damaged part of a log, reports the damage as a torn tail and lowers its findings to
 * warnings. Otherwise returns the result unchanged. `logs` are in zxid order.
 */
export async function judgedInChain<T extends Omit<LogDone, 'kind'>>(
  finishedLog: T,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<T> {
  const isDamaged = finishedLog.findings.some(
    ({ code, severity }) => severity === 'error' && code !== 'log.compression',
  )
  if (!isDamaged || !(await isReplaced(finishedLog, logs, options))) return finishedLog
  const findings = finishedLog.findings.map(
    (finding): Finding => ({
      ...finding,
      severity: 'warning',
      message: 'the log is damaged here, but newer files have the transactions that a server skips',
      evidence: { ...finding.evidence, replaced: true },
      remedy: 'Check the disk. The log needs no repair, and a later purge deletes it.',
    }),
  )
  return { ...finishedLog, tail: 'torn', findings }
}

/** Whether a snapshot or the later logs contain the transactions that a server skips because of the damage. */
export async function isReplaced(
  { log, end, lastZxid }: Ending,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<boolean> {
  if (end.kind !== 'records' || !SILENT_STOPS.has(end.stop)) return false

  // This is null if no intact record follows the damage.
  const skippedRecords = intactRecordsAfter(end)
  if (skippedRecords !== null && options.isInSnapshot?.(skippedRecords.last)) return true

  // The next log must begin directly after the last readable record.
  const laterLogs = logs.slice(logs.indexOf(log) + 1).filter(({ stray }) => !stray)
  if (lastZxid === null || laterLogs[0]?.nameZxid !== lastZxid + 1n) return false
  // Epoch 0 indicates a standalone server, which assigns zxids again. Without a record to compare, nothing is proven.
  if (skippedRecords === null && epochOf(lastZxid) === 0n) return false
  if (skippedRecords === null) return continuesAfter(lastZxid, laterLogs, options)
  const header = await readFirstTxnHeader(log.file, skippedRecords)
  return repeatsRecords({ ...skippedRecords, header }, lastZxid, laterLogs, options)
}

async function* recordBatches(logs: readonly LogFile[], options: ChainOptions): AsyncGenerator<LogBatch> {
  for await (const part of readLogFiles(createKernel(), logs, {}, { ...options, progress: noProgress })) {
    if (part.kind === 'records' && part.count > 0) yield part
  }
}

/** Whether the first record of `logs` directly follows `lastZxid`. */
async function continuesAfter(lastZxid: bigint, logs: readonly LogFile[], options: ChainOptions): Promise<boolean> {
  for await (const batch of recordBatches(logs, options)) return follows(lastZxid, zxidAt(batch, 0))
  return false
}

/** Whether `logs` run without a gap from `lastZxid` through the skipped records, the first of which has `header`. */
async function repeatsRecords(
  { first: firstSkippedZxid, last: lastSkippedZxid, header }: IntactRecords & { readonly header: Buffer },
  lastZxid: bigint,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<boolean> {
  let previousZxid = lastZxid
  let hasSameHeader = false
  for await (const batch of recordBatches(logs, options)) {
    for (let row = 0; row < batch.count; row++) {
      const zxid = zxidAt(batch, row)
      if (!follows(previousZxid, zxid)) return false
      const at = recordIndex(batch.table, row)
      if (zxid === firstSkippedZxid) {
        hasSameHeader = header.equals(batch.bytes.subarray(at + FIELD.session, at + FIELD.body))
      }
      if (zxid >= lastSkippedZxid) return hasSameHeader && zxid === lastSkippedZxid
      previousZxid = zxid
    }
  }
  return false
}

/**
 * Reads the header of the first intact record, which identifies the transaction. Whole records cannot be compared,
 * because a leader may send a transaction again without its digest.
 */
async function readFirstTxnHeader(file: string, { offset }: IntactRecords): Promise<Buffer> {
  return readAndClose(await openQuietly(file), FIELD.body - FIELD.session, offset + FIELD.session)
}
