/* Reads transaction logs as batches of records, including a log that a server is still writing. */

import { createKernel } from '../../formats/kernel/create.ts'
import type { Kernel } from '../../formats/kernel/kernel.ts'
import { decompressionFinding, endFindings } from '../../formats/txnlog/end-findings.ts'
import { RECORD_OVERHEAD } from '../../formats/txnlog/ops.ts'
import {
  type LogEnd,
  type RecordBatch,
  type ScanOptions,
  type ScanPosition,
  scanLog,
  zxidAt,
} from '../../formats/txnlog/scan.ts'
import { isCleanTail, mayBeWriteInProgress, type Tail, tailOf } from '../../formats/txnlog/tail.ts'
import { openSource } from '../../io/byte-source.ts'
import { deferredFiles } from '../../io/deferred-files.ts'
import type { Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import { type FoundLogs, findLogs, type LogFile } from '../data-files.ts'
import { startReading } from './decompressed.ts'
import { LogInput } from './log-input.ts'
import { payloadLength, recordIndex } from './record-table.ts'

/** The options of every command that reads logs or snapshots. */
export interface ReadOptions extends TaskContext {
  /** The servers' `jute.maxbuffer` in bytes. */
  readonly juteMaxbuffer: number
}

export interface ReadLogsOptions extends ReadOptions {
  /** Files, directories or `-`. */
  readonly logPaths: readonly string[]
}

/** A batch of records of one log. */
export interface LogBatch extends RecordBatch {
  readonly kind: 'records'
  readonly log: LogFile
}

/** Copies one record into a batch that stays valid while reading continues. */
export function copyRecord(batch: LogBatch, row: number): LogBatch {
  const at = recordIndex(batch.table, row)
  const length = payloadLength(batch.table, row)
  const bytes = batch.bytes.slice(at, at + length + RECORD_OVERHEAD)
  // The copy is outside the kernel's memory, so the kernel cannot format it.
  const lines = undefined
  const table = Uint32Array.of(0, length)
  return { ...batch, bytes, view: new DataView(bytes.buffer), table, count: 1, base: batch.base + at, lines }
}

/** Marks the end of one log. */
export interface LogDone {
  readonly kind: 'end'
  readonly log: LogFile
  readonly end: LogEnd
  readonly tail: Tail
  readonly lastZxid: bigint | null
  readonly findings: readonly Finding[]
}

/** Whether the whole log could be read. A torn tail is normal only in the last log. */
export function isReadable({ tail }: LogDone, isLast: boolean): boolean {
  return tail !== 'damaged' && (tail !== 'torn' || isLast)
}

/** See scanLog. */
export interface PassOptions extends Pick<ScanOptions, 'passUnknown' | 'passFlawed'> {
  /** Called after each batch of an uncompressed file. It may return the offset of a later record to continue at. */
  readonly skip?: ((batch: LogBatch) => number | undefined) | undefined
}

/** The logs that were found, and their readers. */
export interface OpenLogs extends FoundLogs {
  /** Yields all records, with the files in zxid order and a LogDone after each. */
  read(options?: PassOptions): AsyncGenerator<LogBatch | LogDone>
  /** Like `read`, for a single entry of `logs`. */
  readOne(index: number, options?: PassOptions): AsyncGenerator<LogBatch | LogDone>
}

/** The maximum number of times to read the end of a log that is still being written. */
const MAX_READ_ATTEMPTS = 8

/** Finds the logs, which are read in constant memory. Throws `input.*` if a path is missing or has no logs. */
export async function openLogs(options: ReadLogsOptions): Promise<OpenLogs> {
  const listing = await findLogs(options.logPaths)
  const kernel = createKernel()
  const readOne = (i: number, pass: PassOptions = {}) =>
    readLog(kernel, listing.logs[i]!, i === listing.logs.length - 1, pass, options)
  return {
    ...listing,
    readOne,
    read: (pass = {}) => readLogFiles(kernel, listing.logs, pass, options),
  }
}

/** Reads all records of these logs into the memory of `kernel`. */
export async function* readLogFiles(
  kernel: Kernel,
  logs: readonly LogFile[],
  pass: PassOptions,
  options: ReadOptions,
): AsyncGenerator<LogBatch | LogDone> {
  for (const [i, log] of logs.entries()) yield* readLog(kernel, log, i === logs.length - 1, pass, options)
  options.progress.finish()
}

/**
 * A server may be writing the log. If it seems to end in a partial record, that offset is read again, and if the record
 * is complete by then, the log counts as intact.
 */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: Every batch of every log passes through this generator, and a nested one would add awaits to each.
export async function* readLog(
  kernel: Kernel,
  log: LogFile,
  isLast: boolean,
  pass: PassOptions,
  { juteMaxbuffer, signal, progress }: ReadOptions,
): AsyncGenerator<LogBatch | LogDone> {
  // A deferred file is a placeholder for a file on another machine, and is read as its content arrives.
  const source = deferredFiles.get(log.file)?.arriving() ?? (await openSource(log.file, signal))
  await using input = new LogInput(log, source, progress)
  startReading(progress, log.file, source)
  const scanOptions = input.scanOptions(pass, juteMaxbuffer)
  let lastZxid: bigint | null = null
  let resumeAt: ScanPosition | undefined
  for (let attempt = 1; ; attempt++) {
    let recordCount = 0
    const batches = scanLog(kernel, input.bytes.read, { ...scanOptions, from: resumeAt })
    let next = await batches.next()
    for (; !next.done; next = await batches.next()) {
      lastZxid = zxidAt(next.value, next.value.count - 1)
      recordCount += next.value.count
      yield { kind: 'records', log, ...next.value }
    }

    const end = next.value
    const endFields = { kind: 'end', log, end, lastZxid } as const
    // A further attempt starts at the partial record, so any record that it reads shows that the write has finished.
    const wasRecordCompleted = attempt > 1 && recordCount > 0
    if (wasRecordCompleted) {
      yield { ...endFields, tail: 'padding', findings: [] }
      return
    }
    const decompressionProblem = input.bytes.broken()
    if (decompressionProblem !== null) {
      yield { ...endFields, tail: 'damaged', findings: [decompressionFinding(log.file, decompressionProblem, end)] }
      return
    }

    const tail = tailOf(end)
    const canReread = input.isPlainFile && !pass.passFlawed && attempt < MAX_READ_ATTEMPTS
    const mayBeIncomplete = !isCleanTail(tail) && canReread && mayBeWriteInProgress(end)
    const mayStillGrow = mayBeIncomplete && (await input.mayHaveGrown())
    if (!mayStillGrow) {
      const findings = endFindings(end, { file: log.file, isLast, lastZxid, juteMaxbuffer })
      yield { ...endFields, tail, findings }
      return
    }

    await input.waitForWriter(signal)
    if (end.kind === 'records') resumeAt = { header: end.header, offset: end.offset, lastZxid: lastZxid ?? -1n }
    await input.reopenAt(resumeAt?.offset ?? 0, signal)
  }
}
