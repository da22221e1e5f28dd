/*
 * log stat: computes statistics in one pass over the records that `log dump` prints for the same files and filter, so
 * the two commands agree.
 *
 * A record counts once, with its full size, for each distinct path: its own, those that a closeSession removes, and
 * those of the operations in a multi. A failed operation has no path, because the server does not store it. Memory use
 * is constant unless exact counts are requested.
 */

import type { LogBatch, ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { mainPath, type TxnFilter, textOf } from '../../../formats/txnlog/filter.ts'
import { errorName, isRecordType, opName, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import { payloadLimit, timeAt, zxidAt } from '../../../formats/txnlog/scan.ts'
import { createTally } from '../../../formats/txnlog/tally/create.ts'
import { plainTally } from '../../../formats/txnlog/tally/plain.ts'
import {
  BOUNDS,
  type KeyCount,
  type KeyCounts,
  type Tally,
  type TallyResult,
  type TypeCount,
  topKeys,
} from '../../../formats/txnlog/tally/tally.ts'
import { diskSize } from '../../../io/disk-size.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { type DumpBatch, type DumpEnd, dumpLogs } from '../dump.ts'
import { isoTime, rateMeter } from './rates.ts'
import type { ErrorCount, Estimated, StatFile, StatLogResult } from './result.ts'

type Lists = Pick<
  StatLogResult,
  'byType' | 'byOp' | 'byPrefix' | 'paths' | 'sessions' | 'errors' | 'failedOps' | 'distinct' | 'maxMissed' | 'exact'
> & { readonly bytes: number; readonly dataBytes: number }

/** Builds the result's lists, limiting the long ones to `top` rows. `tally` is undefined if there are no records. */
function listsOf(tally: TallyResult | undefined, top: number): Lists {
  const { types, dataBytes, paths, prefixes, sessions, errors, failedOps } =
    tally ?? plainTally({ bounds: null, depth: 1 }).result()
  const known = ({ keys, missed }: KeyCounts) => (missed === 0 ? keys : null)
  return {
    bytes: types.reduce((sum, { bytes }) => sum + bytes, 0),
    dataBytes,
    byType: types
      .filter(({ count }) => count > 0)
      .map(({ type, count, bytes }) => ({ type: nameOf(type), count, bytes }))
      .sort(byCount),
    byOp: types
      .filter(({ ops }) => ops > 0)
      .map(({ type, ops }) => ({ type: nameOf(type), count: ops }))
      .sort(byCount),
    byPrefix: topKeys(prefixes, top).map((row) => ({ prefix: textOf(row.key), ...estimated(row) })),
    paths: topKeys(paths, top).map((row) => ({ path: textOf(row.key), ...estimated(row) })),
    sessions: topKeys(sessions, top).map((row) => ({ session: longOf(row.key), ...estimated(row) })),
    errors: errorCounts(errors),
    failedOps: errorCounts(failedOps),
    distinct: { paths: known(paths), prefixes: known(prefixes), sessions: known(sessions) },
    maxMissed: { paths: paths.missed, prefixes: prefixes.missed, sessions: sessions.missed },
    exact: [paths, prefixes, sessions, errors, failedOps].every(({ missed }) => missed === 0),
  }
}

function nameOf(type: TypeCount['type']): string {
  return (type === null ? undefined : opName(type)) ?? 'unknown'
}

function byCount(a: { type: string; count: number }, b: { type: string; count: number }): number {
  return b.count - a.count || (a.type < b.type ? -1 : 1)
}

function estimated({ count, bytes, missed }: KeyCount): Estimated {
  return missed === 0 ? { count, bytes } : { count, bytes, maxMissed: missed }
}

function errorCounts(counts: KeyCounts): ErrorCount[] {
  return topKeys(counts, counts.keys).map(({ key, count }) => {
    const code = key.length === 4 ? new DataView(key.buffer, key.byteOffset).getInt32(0) : null
    return { code, name: code === null ? null : errorName(code), count }
  })
}

function longOf(key: Uint8Array): bigint {
  return new DataView(key.buffer, key.byteOffset).getBigInt64(0)
}

export interface LargeRecord {
  readonly file: string
  readonly offset: Count
  readonly bytes: Count
  readonly zxid: bigint
  readonly type: string
  /** @description The path of the transaction; for a multi, that of its largest write. */
  readonly path: string | null
}

/** Lower than the limit of the other lists, because each record is kept as an object. */
const MAX_LARGEST = 1000

/** Tracks the `limit` largest records, up to MAX_LARGEST. Earlier records win ties. */
function largestRecords(limit: number): { add(batch: LogBatch): void; result(): readonly LargeRecord[] } {
  const wanted = Math.min(limit, MAX_LARGEST)
  let records: LargeRecord[] = []
  let minBytes = 0
  const cut = () => {
    // The sort is stable, so earlier records stay first.
    records = records.sort((a, b) => b.bytes - a.bytes).slice(0, wanted)
    minBytes = records[wanted - 1]?.bytes ?? 0
  }
  return {
    add(batch) {
      const { table, count } = batch
      for (let row = 0; row < count; row++) {
        if (table[2 * row + 1]! + RECORD_OVERHEAD <= minBytes) continue
        records.push(largeRecord(batch, row))
        if (records.length >= 2 * wanted + 64) cut()
      }
    },
    result() {
      cut()
      return records
    },
  }
}

function largeRecord(batch: LogBatch, row: number): LargeRecord {
  const { header, body } = txnAt(batch, row)
  const path = mainPath(body)
  return {
    file: batch.log.file,
    offset: batch.table[2 * row]! + batch.base,
    bytes: batch.table[2 * row + 1]! + RECORD_OVERHEAD,
    zxid: zxidAt(batch, row),
    type: isRecordType(header.type) ? opName(header.type)! : 'unknown',
    path: path === null ? null : textOf(path),
  }
}

export interface StatLogOptions extends ReadLogsOptions {
  readonly filter: TxnFilter
  /** The number of rows in each list. */
  readonly top: number
  /** The number of path components in a prefix, at least 1. */
  readonly depth: number
  /** Counts every path, without a memory bound. */
  readonly exact: boolean
}

/** Throws `input.*` if a path is missing or has no logs, or if exact counts exceed the available memory. */
export async function statLogs(options: StatLogOptions): Promise<StatLogResult> {
  const { top, depth, exact } = options
  const files: StatFile[] = []
  const findings: Finding[] = []
  const largest = largestRecords(top)
  const rates = rateMeter()
  let tally: Tally | undefined
  let range = NO_RANGE
  let fileTxns = 0
  let readable = true
  for await (const part of dumpLogs(options)) {
    if (part.kind === 'records') {
      fileTxns += part.count
      range = extendRange(range, part)
      largest.add(part)
      rates.add(part)
      tally ??= createTally(part.kernel, payloadLimit(options.juteMaxbuffer), { bounds: exact ? null : BOUNDS, depth })
      // This must come last: it may grow the kernel's memory, which invalidates the views of this batch.
      tally.add(part)
      continue
    }
    files.push(await statFile(part, fileTxns))
    fileTxns = 0
    findings.push(...part.findings)
    readable &&= part.readable
  }
  const { bytes, dataBytes, ...lists } = listsOf(tally?.result(), top)
  return {
    txns: sum(files, ({ txns }) => txns),
    bytes,
    ...range,
    ...lists,
    depth,
    largest: largest.result(),
    rates: rates.result(),
    files,
    amplification: {
      dataBytes,
      recordsPerData: quotient(bytes, dataBytes),
      allocatedPerUsed: allocatedPerUsed(files),
    },
    findings,
    readable,
  }
}

type Range = Pick<StatLogResult, 'fromZxid' | 'toZxid' | 'firstTime' | 'lastTime'>

const NO_RANGE: Range = { fromZxid: null, toZxid: null, firstTime: null, lastTime: null }

function extendRange({ fromZxid, firstTime }: Range, batch: DumpBatch): Range {
  const last = batch.count - 1
  const isFirst = fromZxid === null
  return {
    fromZxid: isFirst ? zxidAt(batch, 0) : fromZxid,
    toZxid: zxidAt(batch, last),
    firstTime: isFirst ? isoTime(timeAt(batch, 0)) : firstTime,
    lastTime: isoTime(timeAt(batch, last)),
  }
}

async function statFile({ log: { file }, end }: DumpEnd, txns: number): Promise<StatFile> {
  const usedBytes = end.kind === 'records' ? end.offset : 0
  const { apparentBytes, allocatedBytes } = (await diskSize(file)) ?? { apparentBytes: null, allocatedBytes: null }
  return { file, txns, bytes: end.bytes, usedBytes, apparentBytes, allocatedBytes }
}

/** Considers only files whose allocated size is known. */
function allocatedPerUsed(files: readonly StatFile[]): number | null {
  const known = files.filter(({ allocatedBytes }) => allocatedBytes !== null)
  return quotient(
    sum(known, ({ allocatedBytes }) => allocatedBytes!),
    sum(known, ({ usedBytes }) => usedBytes),
  )
}

function sum<T>(list: readonly T[], select: (one: T) => number): number {
  return list.reduce((total, one) => total + select(one), 0)
}

function quotient(a: number, b: number): number | null {
  return b === 0 ? null : Math.round((a / b) * 1000) / 1000
}
