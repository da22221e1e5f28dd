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

const SILENT_STOPS: ReadonlySet<StopKind> = new Set([STOP.needMore, STOP.zeroLength, STOP.badEndMark, STOP.shortBody])

/** Replaced damage has the effect of a torn tail, so it becomes one, with a warning. `logs` are in zxid order. */
export async function judgedInChain<T extends Omit<LogDone, 'kind'>>(
  done: T,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<T> {
  const isDamaged = done.findings.some(({ code, severity }) => severity === 'error' && code !== 'log.compression')
  if (!isDamaged || !(await isReplaced(done, logs, options))) return done
  const findings = done.findings.map(
    (finding): Finding => ({
      ...finding,
      severity: 'warning',
      message: 'the log is damaged here, but newer files have the transactions that a server skips',
      evidence: { ...finding.evidence, replaced: true },
      remedy: 'Check the disk. The log needs no repair, and a later purge deletes it.',
    }),
  )
  return { ...done, tail: 'torn', findings }
}

export async function isReplaced(
  { log, end, lastZxid }: Ending,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<boolean> {
  if (end.kind !== 'records' || !SILENT_STOPS.has(end.stop)) return false
  const skippedRecords = intactRecordsAfter(end)
  if (skippedRecords !== null && options.isInSnapshot?.(skippedRecords.last)) return true
  const laterLogs = logs.slice(logs.indexOf(log) + 1).filter(({ stray }) => !stray)
  if (lastZxid === null || laterLogs[0]?.nameZxid !== lastZxid + 1n) return false
  // Without an intact record to compare, only a leader's epoch shows that the zxid was not assigned again.
  if (skippedRecords === null && epochOf(lastZxid) === 0n) return false
  if (skippedRecords === null) return continuesAfter(lastZxid, laterLogs, options)
  const header = await headerOf(log.file, skippedRecords)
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
  { first, last, header }: IntactRecords & { readonly header: Buffer },
  lastZxid: bigint,
  logs: readonly LogFile[],
  options: ChainOptions,
): Promise<boolean> {
  let previous = lastZxid
  let isSame = false
  for await (const batch of recordBatches(logs, options)) {
    for (let row = 0; row < batch.count; row++) {
      const zxid = zxidAt(batch, row)
      if (!follows(previous, zxid)) return false
      const at = recordIndex(batch.table, row)
      if (zxid === first) isSame = header.equals(batch.bytes.subarray(at + FIELD.session, at + FIELD.body))
      if (zxid >= last) return isSame && zxid === last
      previous = zxid
    }
  }
  return false
}

/** The session, request number, time and type identify a transaction. A leader may send it without its digest. */
async function headerOf(file: string, { offset }: IntactRecords): Promise<Buffer> {
  return readAndClose(await openQuietly(file), FIELD.body - FIELD.session, offset + FIELD.session)
}
