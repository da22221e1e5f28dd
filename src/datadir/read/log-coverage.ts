/* Determines which zxids, sessions and times the logs cover, and where they have gaps. */

import { statSync } from 'node:fs'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, timeAt, zxidAt } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import { spoolStdin } from '../../io/stdin-copy.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { isoTime } from '../../support/time.ts'
import { openLogs, type ReadLogsOptions } from './read-logs.ts'
import { recordIndex } from './record-table.ts'

/** The bounds are inclusive. */
export interface LogSpan {
  readonly firstZxid: bigint
  readonly lastZxid: bigint
  readonly firstMs: number
  readonly lastMs: number
}

export interface LogCoverage {
  /** Null if no record was read. */
  readonly span: LogSpan | null
  /** The requested zxids that were found, and those of the snapshots next to the logs. */
  readonly zxids: ReadonlySet<bigint>
  /** The requested session ids that were found. */
  readonly sessions: ReadonlySet<bigint>
  /** Whether a transaction passed `matches`. */
  readonly hasMatch: boolean
}

interface CoverageQuery {
  readonly zxids: readonly bigint[]
  readonly sessions: readonly bigint[]
  readonly matches?: ((zxid: bigint, timeMs: number) => boolean) | undefined
}

/** Reads all logs once. Undefined if one of them is a named pipe, which cannot be read twice. Throws `input.*`. */
export async function logCoverage(options: ReadLogsOptions, query: CoverageQuery): Promise<LogCoverage | undefined> {
  await spoolStdin(options.logPaths, options.signal)
  // A directory without logs is accepted, because the command decides whether that is an error.
  const opened = await openLogs(options).catch(ignoreCodes('input.no-logs'))
  const { logs, snapshots, read } = opened ?? (await openLogs({ ...options, logPaths: [] }))
  if (logs.some(({ file }) => file !== '-' && !statSync(file).isFile())) return undefined

  const zxids = new Set<bigint>(snapshots)
  const sessions = new Set<bigint>()
  let span: LogSpan | null = null
  let hasMatch = false
  for await (const part of read({ passUnknown: true })) {
    if (part.kind !== 'records') continue
    span = extendSpan(span, part)
    for (const zxid of query.zxids.filter((id) => hasZxid(part, id))) zxids.add(zxid)
    for (const session of query.sessions.filter((id) => hasField(part, FIELD.session, id))) sessions.add(session)
    hasMatch ||= hasRecord(part, query.matches)
  }
  return { span, zxids, sessions, hasMatch }
}

function hasRecord(batch: RecordBatch, matches: CoverageQuery['matches']): boolean {
  if (matches === undefined) return false
  for (let row = 0; row < batch.count; row++) if (matches(zxidAt(batch, row), timeAt(batch, row))) return true
  return false
}

function hasZxid(batch: RecordBatch, zxid: bigint): boolean {
  // The start of an epoch has no record of its own, so its first transaction stands for it.
  return hasField(batch, FIELD.zxid, counterOf(zxid) === 0n ? zxid + 1n : zxid)
}

export function extendSpan(span: LogSpan | null, batch: RecordBatch): LogSpan {
  const last = batch.count - 1
  const firstZxid = zxidAt(batch, 0)
  const lastZxid = zxidAt(batch, last)
  return {
    firstZxid: minOf(span?.firstZxid ?? firstZxid, firstZxid),
    lastZxid: maxOf(span?.lastZxid ?? lastZxid, lastZxid),
    firstMs: Math.min(span?.firstMs ?? Infinity, timeAt(batch, 0)),
    lastMs: Math.max(span?.lastMs ?? -Infinity, timeAt(batch, last)),
  }
}

/** The span starts on a whole second, because times are often typed without milliseconds. */
export function hasBegunAt({ firstMs }: LogSpan, timeMs: number): boolean {
  return timeMs >= Math.floor(firstMs / 1000) * 1000
}

export function coverageText(span: LogSpan | null): string {
  if (span === null) return 'the logs contain no transactions'
  const { firstZxid, lastZxid, firstMs, lastMs } = span
  return `the logs cover ${hex64(firstZxid)} to ${hex64(lastZxid)}, ${isoTime(firstMs)} to ${isoTime(lastMs)}`
}

/** Whether any record has `value` in a 64-bit header field. Comparing halves avoids a bigint per record. */
function hasField({ view, table, count }: RecordBatch, field: number, value: bigint): boolean {
  const highHalf = Number(value >> 32n)
  const lowHalf = Number(value & 0xffff_ffffn)
  for (let row = 0; row < count; row++) {
    const at = recordIndex(table, row) + field
    if (view.getUint32(at + INT_BYTES) === lowHalf && view.getUint32(at) === highHalf) return true
  }
  return false
}
