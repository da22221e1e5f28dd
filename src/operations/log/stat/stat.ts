/*
 * log stat: computes statistics in one pass over the records that `log dump` prints for the same files and filter, so
 * the two commands agree.
 *
 * A record counts once, with its full size, for each distinct path: its own, those that a closeSession removes, and
 * those of the operations in a multi. A failed operation has no path, because the server does not store it. Memory use
 * is constant unless exact counts are requested.
 */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import type { TxnFilter } from '../../../formats/txnlog/filter.ts'
import { payloadLimit, timeAt, zxidAt } from '../../../formats/txnlog/scan.ts'
import { createTally } from '../../../formats/txnlog/tally/create.ts'
import { BOUNDS, type Tally } from '../../../formats/txnlog/tally/tally.ts'
import { diskSize } from '../../../io/disk-size.ts'
import type { Finding } from '../../../support/finding.ts'
import { type DumpBatch, type DumpEnd, dumpLogs } from '../dump.ts'
import { largestRecords } from './largest.ts'
import { listsOf } from './lists.ts'
import { isoTime, rateMeter } from './rates.ts'
import type { StatFile, StatLogResult } from './result.ts'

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
  const measuredFiles = files.filter(({ allocatedBytes }) => allocatedBytes !== null)
  return quotient(
    sum(measuredFiles, ({ allocatedBytes }) => allocatedBytes!),
    sum(measuredFiles, ({ usedBytes }) => usedBytes),
  )
}

function sum(files: readonly StatFile[], select: (file: StatFile) => number): number {
  return files.reduce((total, file) => total + select(file), 0)
}

function quotient(a: number, b: number): number | null {
  return b === 0 ? null : Math.round((a / b) * 1000) / 1000
}
