/*
 * log verify:
 *
 * 1. Each log is read as a server reads it, and its end is classified (formats/txnlog/tail.ts).
 * 2. The zxids are checked for gaps, order and duplicates, within and across files.
 * 3. The file name is compared with the first zxid, and the header with the one that servers write.
 * 4. The verdict is `damaged` if a finding is an error or a log other than the last ends early, `torn` if the only
 *    damage is an incomplete end of the last log, and otherwise `clean`.
 */

import type { LogFile } from '../../datadir/data-files.ts'
import { headerFindings, logDirectoryFindings, nameFindings, strayFindings } from '../../datadir/read/file-findings.ts'
import { type LogBatch, type LogDone, openLogs, type ReadLogsOptions, readLog } from '../../datadir/read/read-logs.ts'
import { payloadLength, recordIndex } from '../../datadir/read/record-table.ts'
import { withHarmlessRepeats } from '../../datadir/read/repeated-records.ts'
import { type Gap, OrderCheck } from '../../datadir/read/zxid-order.ts'
import type { DataInput } from '../../datadir/resolve/input.ts'
import { type ChainOptions, judgedInChain } from '../../datadir/startup/replaced-damage.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import type { LogHeader } from '../../formats/txnlog/header.ts'
import { recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { oldPayloadLimit, refusedByOlder, withLaterReleases } from '../../formats/txnlog/servers.ts'
import type { Tail } from '../../formats/txnlog/tail.ts'
import { deferredFiles } from '../../io/deferred-files.ts'
import { type Finding, hasError, makeFinding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { noProgress } from '../../support/progress.ts'
import { VerifyAhead } from './verify-ahead.ts'

export interface VerifiedLog {
  readonly file: string
  /** Size of the whole file, after decompression. */
  readonly bytes: Count
  /** The offset after the last readable record. */
  readonly usedBytes: Count
  /** The leading readable records. */
  readonly records: Count
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  readonly dbId: bigint | null
  readonly tail: Tail
}

export interface VerifyLogResult {
  readonly verdict: 'clean' | 'torn' | 'damaged'
  readonly files: readonly VerifiedLog[]
  readonly gaps: readonly Gap[]
  /** The number of gaps beyond the listing limit. Absent if all are listed. */
  readonly gapsOmitted?: Count
  readonly findings: readonly Finding[]
}

type StartAhead = (
  logs: readonly LogFile[],
  limit: number,
) => Promise<VerifyAhead | undefined> | VerifyAhead | undefined

/** What has been seen of the log that is being read. */
interface LogTally {
  records: number
  firstZxid: bigint | null
  /** Only the first long record of a log is reported. */
  longRecordFinding: Finding | undefined
}

const emptyTally = (): LogTally => ({ records: 0, firstZxid: null, longRecordFinding: undefined })

/** Throws `input.*` only if a file cannot be opened or decompressed. */
export async function verifyLogs(
  options: ReadLogsOptions & ChainOptions & Pick<DataInput, 'findings'>,
  startAhead: StartAhead = VerifyAhead.start,
): Promise<VerifyLogResult> {
  const { logs, snapshots, logNamedDirectories: directories, read } = await openLogs(options)
  const files: VerifiedLog[] = []
  const headers: { file: string; header: LogHeader }[] = []
  const findings = [...(options.findings ?? [])]
  const order = new OrderCheck(snapshots)
  let tally = emptyTally()

  // For large inputs, a second thread verifies runs of records from the end, so that this one can skip them.
  const backgroundVerifier = await startAhead(logs, oldPayloadLimit(options.juteMaxbuffer))
  /** Accounts for a verified run after `batch`, and returns the offset at which to resume. Undefined skips nothing. */
  const skipVerifiedRun = (batch: LogBatch): number | undefined => {
    const run = backgroundVerifier?.runAfter(batch)
    if (run === undefined) return undefined
    // Reading resumes at the last record of the run. The zxids before it are consecutive, so they give the count.
    tally.records += Number(run.lastZxid - 1n - zxidAt(batch, batch.count - 1))
    order.skipTo(run.lastZxid - 1n)
    return run.lastOffset
  }

  try {
    for await (const part of read({ skip: skipVerifiedRun })) {
      if (part.kind === 'records') {
        tally.firstZxid ??= zxidAt(part, 0)
        tally.records += part.count
        order.batch(part)
        tally.longRecordFinding ??= findLongRecord(part, oldPayloadLimit(options.juteMaxbuffer))
        continue
      }
      files.push(toVerifiedLog(part, tally))
      if (part.end.kind === 'records') headers.push({ file: part.log.file, header: part.end.header })
      const judged = await judgedInChain(part, logs, options)
      const readAgain = () => readLog(createKernel(), part.log, false, {}, { ...options, progress: noProgress })
      const orderFindings = await withHarmlessRepeats(order.endOfFile(), readAgain)
      findings.push(...nameFindings(part.log, tally.firstZxid), ...orderFindings, ...judged.findings)
      if (tally.longRecordFinding !== undefined) findings.push(tally.longRecordFinding)
      tally = emptyTally()
    }
  } finally {
    await backgroundVerifier?.close()
  }

  findings.push(...purgedLogFindings(logs))
  findings.push(...headerFindings(headers), ...strayFindings(logs), ...logDirectoryFindings(directories))
  const verdict = verdictOf(files, findings)
  const { gaps, gapsOmitted } = order
  return { verdict, files, gaps, ...(gapsOmitted === 0 ? {} : { gapsOmitted }), findings }
}

function purgedLogFindings(logs: readonly LogFile[]): Finding[] {
  const message = 'the log was deleted on the member before it could be verified'
  const purgedLogs = logs.filter(({ file }) => deferredFiles.get(file)?.isPurged())
  return purgedLogs.map(({ file }) => ({ code: 'data.logs-skipped', severity: 'warning', message, file }))
}

function verdictOf(files: readonly VerifiedLog[], findings: readonly Finding[]): VerifyLogResult['verdict'] {
  if (hasError(findings) || files.some(({ tail }) => tail === 'damaged')) return 'damaged'
  if (files.slice(0, -1).some(({ tail }) => tail === 'torn')) return 'damaged'
  return files.at(-1)?.tail === 'torn' ? 'torn' : 'clean'
}

/** Finds a record whose length newer releases accept and older ones reject. */
function findLongRecord(batch: LogBatch, limit: number): Finding | undefined {
  const { table, count, log } = batch
  const lastRow = count - 1
  const batchBytes = recordIndex(table, lastRow) + payloadLength(table, lastRow) - recordIndex(table, 0)
  // Most batches are shorter than the limit, so their rows need no check.
  if (batchBytes <= limit) return undefined
  for (let i = 0; i < count; i++) {
    const payloadBytes = payloadLength(table, i)
    if (payloadBytes <= limit) continue
    const message = `the record is ${payloadBytes} bytes long: ZooKeeper 3.4 to 3.5.6 accepts at most ${limit} and refuses to start (Unreasonable length)`
    return makeFinding('log.length', 'info', message, {
      file: log.file,
      offset: recordOffset(batch, i),
      zxid: zxidAt(batch, i),
      evidence: { payloadBytes, servers: refusedByOlder(withLaterReleases({ '3.4-3.9': 'serves' })) },
      remedy: 'None needed for newer releases. For older releases, raise jute.maxbuffer.',
    })
  }
  return undefined
}

function toVerifiedLog({ log, end, tail, lastZxid }: LogDone, { records, firstZxid }: LogTally): VerifiedLog {
  const usedBytes = end.kind === 'records' ? end.offset : 0
  const dbId = end.kind === 'records' ? end.header.dbId : null
  return { file: log.file, bytes: end.bytes, usedBytes, records, firstZxid, lastZxid, dbId, tail }
}
