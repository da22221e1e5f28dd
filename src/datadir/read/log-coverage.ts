/* Determines which zxids, sessions and times the logs cover, in order to resolve ambiguous input. */
import { statSync } from 'node:fs'
import { FIELD } from '../../formats/txnlog/fields.ts'
import type { TxnFilter } from '../../formats/txnlog/filter.ts'
import { type RecordBatch, zxidAt } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { isCode } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { hex64 } from '../../support/hex.ts'
import { isoTime } from '../../support/time.ts'
import { type LogBatch, type LogDone, openLogs, type ReadLogsOptions } from './read-logs.ts'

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
}

/** Reads all logs once. Finds nothing if one of them is a pipe, which cannot be read twice. Throws `input.*`. */
export async function logCoverage(
  options: ReadLogsOptions,
  wanted: { readonly zxids: readonly bigint[]; readonly sessions: readonly bigint[] },
): Promise<LogCoverage> {
  const { logs, snapshots, read } = await openLogs(options).catch((error: unknown) => {
    // The command decides whether a directory without logs is an error.
    if (isCode(error, 'input.no-logs')) return openLogs({ ...options, logPaths: [] })
    throw error
  })
  const zxids = new Set<bigint>()
  const sessions = new Set<bigint>()
  let span: LogSpan | null = null
  if (logs.some(({ file }) => file === '-' || !statSync(file).isFile())) return { span, zxids, sessions }
  for (const zxid of snapshots) zxids.add(zxid)
  for await (const part of read({ passUnknown: true })) {
    if (part.kind !== 'records') continue
    span = extendSpan(span, part)
    for (const zxid of wanted.zxids) {
      // The start of an epoch has no record of its own.
      if (hasField(part, FIELD.zxid, counterOf(zxid) === 0n ? zxid + 1n : zxid)) zxids.add(zxid)
    }
    for (const session of wanted.sessions) if (hasField(part, FIELD.session, session)) sessions.add(session)
  }
  return { span, zxids, sessions }
}

export interface SpanTracker {
  /** Passes the parts through and records what they cover. */
  track(parts: AsyncIterable<LogBatch | LogDone>): AsyncGenerator<LogBatch | LogDone>
  /** Returns the findings for an empty result, or none if no filter is set. */
  noMatch(): readonly Finding[]
}

/** Lets a command whose filter matched nothing report what it searched, without reading the logs again. */
export function spanTracker(filter: TxnFilter): SpanTracker {
  let span: LogSpan | null = null
  return {
    async *track(parts) {
      for await (const part of parts) {
        if (part.kind === 'records') span = extendSpan(span, part)
        yield part
      }
    },
    noMatch() {
      if (Object.values(filter).every((condition) => condition === undefined)) return []
      return [{ code: 'story.nothing', severity: 'info', message: `no transaction matches: ${coverageText(span)}` }]
    },
  }
}

function extendSpan(span: LogSpan | null, batch: RecordBatch): LogSpan {
  const timeAt = (row: number): number => Number(batch.view.getBigInt64(batch.table[2 * row]! + FIELD.timeMs))
  const last = batch.count - 1
  const batchSpan = {
    firstZxid: zxidAt(batch, 0),
    lastZxid: zxidAt(batch, last),
    firstMs: timeAt(0),
    lastMs: timeAt(last),
  }
  if (span === null) return batchSpan
  return {
    firstZxid: minOf(span.firstZxid, batchSpan.firstZxid),
    lastZxid: maxOf(span.lastZxid, batchSpan.lastZxid),
    firstMs: Math.min(span.firstMs, batchSpan.firstMs),
    lastMs: Math.max(span.lastMs, batchSpan.lastMs),
  }
}

/** The span starts on a whole second, because times are often typed without milliseconds. */
export function coversTime(span: LogSpan | null, timeMs: number): boolean {
  return span !== null && timeMs >= Math.floor(span.firstMs / 1000) * 1000 && timeMs <= span.lastMs
}

export function coverageText(span: LogSpan | null): string {
  if (span === null) return 'the logs contain no transactions'
  const { firstZxid, lastZxid, firstMs, lastMs } = span
  return `the logs cover ${hex64(firstZxid)} to ${hex64(lastZxid)}, ${isoTime(firstMs)} to ${isoTime(lastMs)}`
}

function hasField({ view, table, count }: RecordBatch, field: number, value: bigint): boolean {
  const [high, low] = [Number(value >> 32n), Number(value & 0xffff_ffffn)]
  for (let row = 0; row < count; row++) {
    const at = table[2 * row]! + field
    if (view.getUint32(at + 4) === low && view.getUint32(at) === high) return true
  }
  return false
}
