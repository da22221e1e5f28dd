/*
 * log dump: yields the records that match the filter, in file order, and the findings at the end of each log. Memory
 * use is constant.
 *
 * Records of unknown types are yielded and reading continues, because a newer server could read them. Anything else
 * that stops a server also ends the log here.
 *
 * The renderer decodes payloads with the decoder attached to each batch. The output of a decoder program is awaited in
 * advance, so its batches have one record each.
 */

import type { LogFile } from '../../datadir/data-files.ts'
import { coverageTracker } from '../../datadir/read/coverage-tracker.ts'
import type { PayloadDecoder } from '../../datadir/read/decode-payloads.ts'
import {
  isReadable,
  type LogBatch,
  type LogDone,
  openLogs,
  type ReadLogsOptions,
} from '../../datadir/read/read-logs.ts'
import { copyRow, recordIndex, WORDS_PER_RECORD } from '../../datadir/read/record-table.ts'
import { checksumFinding } from '../../formats/txnlog/end-findings.ts'
import { recordFilter, type TxnFilter } from '../../formats/txnlog/filter.ts'
import { FIELD, isRecordType } from '../../formats/txnlog/ops.ts'
import { recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'

export interface DumpLogOptions extends ReadLogsOptions {
  readonly filter: TxnFilter
  /** The maximum number of records. */
  readonly limit?: number | undefined
  /** Also yields flawed records; see `scanLog`. */
  readonly passFlawed?: boolean
  /** `true` decodes payloads based on their bytes and paths. A command decodes them with an external program. */
  readonly decode?: boolean | { readonly command: string; readonly timeoutMs?: number } | undefined
}

export interface DumpBatch extends LogBatch {
  /** Present if decoding was requested. */
  readonly decode?: PayloadDecoder
}

export interface DumpEnd extends Omit<LogDone, 'tail' | 'lastZxid'> {
  /** False if a log is damaged, apart from a torn tail of the last one. The exit code is then 3. */
  readonly readable: boolean
}

/** Throws `input.*` if a path is missing or has no logs, and `environment.program` if a decoder cannot be run. */
export async function* dumpLogs(options: DumpLogOptions): AsyncGenerator<DumpBatch | DumpEnd> {
  const { logs, snapshots, logNamedDirectories: directories, read } = await openLogs(options)
  const [logDirectory] = directories
  if (logDirectory !== undefined) {
    throw new ZkopsError('input.unreadable', `${logDirectory} is a directory`, { file: logDirectory })
  }
  if (options.limit !== undefined && options.limit <= 0) return
  const parts = read({ passUnknown: true, passFlawed: options.passFlawed ?? false })
  const { track, noMatch: noMatchFindings } = coverageTracker(options.filter, snapshots)
  // If no record matches, the end of the last log gets the findings that explain the empty result.
  let hasNoMatch = true
  for await (const part of selectRecords(track(parts), logs.at(-1), options)) {
    hasNoMatch &&= part.kind !== 'records'
    if (part.kind === 'records') {
      yield* withDecoder(part, options)
    } else if (hasNoMatch && part.log === logs.at(-1)) {
      yield { ...part, findings: [...part.findings, ...noMatchFindings()] }
    } else {
      yield part
    }
  }
}

/**
 * Applies the filter and the limit to `parts`, and reports bad checksums and unknown types at the end of each log. A
 * torn tail is normal only in `lastLog`.
 */
export async function* selectRecords(
  parts: AsyncIterable<LogBatch | LogDone>,
  lastLog: LogFile | undefined,
  { filter, limit }: Pick<DumpLogOptions, 'filter' | 'limit'>,
): AsyncGenerator<LogBatch | DumpEnd> {
  const select = recordSelector(filter)
  let remainingRecords = limit ?? Number.POSITIVE_INFINITY
  const unknownTypes = new Set<number>()
  let checksumFindings: Finding[] = []
  for await (const part of parts) {
    if (part.kind === 'end') {
      const { log, end, findings } = part
      const recordFindings = [...checksumFindings, ...unknownTypeFindings(log, unknownTypes)]
      const readable = recordFindings.length === 0 && isReadable(part, log === lastLog)
      yield { kind: 'end', log, end, findings: [...findings, ...recordFindings], readable }
      unknownTypes.clear()
      checksumFindings = []
      continue
    }
    // A record of an unknown type always comes in a batch of its own, so larger batches need no check.
    if (part.count === 1) collectUnknownType(part, unknownTypes)
    // A flawed record with a correct end marker has a bad checksum. A bad end marker ends the log instead.
    const hasBadChecksum = part.flaw?.endMark === false
    if (hasBadChecksum && checksumFindings.length < MAX_CHECKSUM_FINDINGS) checksumFindings.push(flawFinding(part))
    const count = select(part, remainingRecords)
    remainingRecords -= count
    if (count > 0) yield { ...part, count }
    if (remainingRecords <= 0) return
  }
}

/** Returns a function that moves up to `maxRows` matching rows to the front of a batch's table and counts them. */
export function recordSelector(filter: TxnFilter): (batch: LogBatch, maxRows: number) => number {
  if (Object.values(filter).every((condition) => condition === undefined)) {
    return ({ count }, maxRows) => Math.min(count, maxRows)
  }
  const matchesFilter = recordFilter(filter)
  return (batch, maxRows) => {
    const { table } = batch
    let kept = 0
    for (let i = 0; i < batch.count && kept < maxRows; i++) {
      if (!matchesFilter(batch, i)) continue
      copyRow(table, i, kept)
      kept++
    }
    return kept
  }
}

/** Attaches the requested decoder. For a decoder program, splits the batch into single records. */
export async function* withDecoder(
  batch: LogBatch,
  { decode, signal }: Pick<DumpLogOptions, 'decode' | 'signal'>,
): AsyncGenerator<DumpBatch> {
  // The decoders are imported lazily because they need zlib or child processes.
  if (!decode) {
    yield batch
  } else if (decode === true) {
    const { decodePayload } = await import('../../formats/payload/decode.ts')
    yield { ...batch, decode: decodePayload }
  } else {
    const { programDecoder } = await import('../../datadir/read/decode-payloads.ts')
    for (let row = 0; row < batch.count; row++) {
      // The kernel formats only the rows of its own table.
      const record = { ...batch, table: batch.table.subarray(WORDS_PER_RECORD * row), count: 1, lines: undefined }
      yield { ...record, decode: await programDecoder(record, 0, { ...decode, signal }) }
    }
  }
}

/** Adds the type of the batch's first record to `unknownTypes` if no release defines it. */
function collectUnknownType({ view, table }: LogBatch, unknownTypes: Set<number>): void {
  const type = view.getInt32(recordIndex(table, 0) + FIELD.type)
  if (!isRecordType(type)) unknownTypes.add(type)
}

function unknownTypeFindings({ file }: LogFile, types: ReadonlySet<number>): Finding[] {
  return [...types].map((type) => {
    const message = `record type ${type} is unknown to releases up to 3.10: those servers refuse to start`
    const remedy = 'Start the newer ZooKeeper version that wrote these records.'
    return makeFinding('log.unknown-type', 'error', message, { file, evidence: { type }, remedy })
  })
}

const MAX_CHECKSUM_FINDINGS = 20

function flawFinding(batch: LogBatch): Finding {
  return checksumFinding({ file: batch.log.file, offset: recordOffset(batch, 0), zxid: zxidAt(batch, 0) })
}
