/* Determines which zxids, sessions and times the logs cover, and where they have gaps. */
import { statSync } from 'node:fs'
import type { TxnFilter } from '../../formats/txnlog/filter.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, timeAt, zxidAt } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import { hex64, maxOf, minOf } from '../../support/bigint.ts'
import { isCode } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { isoTime } from '../../support/time.ts'
import { copyRecord, type LogBatch, type LogDone, openLogs, type ReadLogsOptions } from './read-logs.ts'
import { gapWarning, orderCheck } from './zxid-order.ts'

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
    for (const zxid of wanted.zxids.filter((id) => hasZxid(part, id))) zxids.add(zxid)
    for (const session of wanted.sessions.filter((id) => hasField(part, FIELD.session, id))) sessions.add(session)
  }
  return { span, zxids, sessions }
}

function hasZxid(batch: RecordBatch, zxid: bigint): boolean {
  // The start of an epoch has no record of its own.
  return hasField(batch, FIELD.zxid, counterOf(zxid) === 0n ? zxid + 1n : zxid)
}

export interface CoverageTracker {
  /**
   * Passes the parts through, and adds to the end of each log a warning for every gap that the filter's range touches.
   * Each further call must be for the one log before those of the previous call.
   */
  track(parts: AsyncIterable<LogBatch | LogDone>): AsyncGenerator<LogBatch | LogDone>
  /** Returns the findings for an empty result, or none if no filter is set. */
  noMatch(): readonly Finding[]
}

/** Lets a command report what it has searched, without reading the logs again. */
export function coverageTracker(filter: TxnFilter, snapshots: readonly bigint[]): CoverageTracker {
  let span: LogSpan | null = null
  let oldest: LogBatch | undefined
  let hasGaps = false
  return {
    async *track(parts) {
      const gaps = gapWatcher(filter, snapshots)
      const following = oldest
      let isFirst = true
      for await (const part of parts) {
        if (part.kind === 'records') {
          span = extendSpan(span, part)
          if (isFirst) oldest = copyRecord(part, 0)
          isFirst = false
          gaps.add(part)
          yield part
          continue
        }
        if (following !== undefined) gaps.add(following)
        const warnings = gaps.take()
        hasGaps ||= warnings.length > 0
        yield { ...part, findings: [...warnings, ...part.findings] }
      }
    },
    noMatch() {
      if (Object.values(filter).every((condition) => condition === undefined)) return []
      const message = `no transaction matches: ${coverageText(span)}${hasGaps ? ', except for the gaps' : ''}`
      return [{ code: 'story.nothing', severity: 'info', message }]
    },
  }
}

/** Collects the gaps in which a transaction could have the zxid and the time that the filter selects. */
function gapWatcher(
  { fromZxid, toZxid, sinceMs = -Infinity, untilMs = Infinity }: TxnFilter,
  snapshots: readonly bigint[],
): { add(batch: LogBatch): void; take(): readonly Finding[] } {
  const order = orderCheck(snapshots)
  const relevant = new Set<bigint | undefined>()
  const touchesZxidRange = (after: bigint, before: bigint): boolean => {
    if (fromZxid !== undefined && fromZxid >= before) return false
    return toZxid === undefined || toZxid > after
  }
  let previousMs = 0
  return {
    add(batch) {
      const known = order.gaps.length
      order.batch(batch)
      let row = 0
      for (const { after, before } of order.gaps.slice(known)) {
        while (zxidAt(batch, row) !== before) row++
        const gapStartMs = row === 0 ? previousMs : timeAt(batch, row - 1)
        const touchesTimeRange = sinceMs <= timeAt(batch, row) && untilMs >= gapStartMs
        if (touchesZxidRange(after, before) && touchesTimeRange) relevant.add(before)
      }
      previousMs = timeAt(batch, batch.count - 1)
    },
    take: () =>
      order
        .endOfFile()
        .filter(({ zxid }) => relevant.has(zxid))
        .flatMap(gapWarning),
  }
}

function extendSpan(span: LogSpan | null, batch: RecordBatch): LogSpan {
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
export function coversTime(span: LogSpan | null, timeMs: number): boolean {
  return span !== null && timeMs >= Math.floor(span.firstMs / 1000) * 1000 && timeMs <= span.lastMs
}

export function coverageText(span: LogSpan | null): string {
  if (span === null) return 'the logs contain no transactions'
  const { firstZxid, lastZxid, firstMs, lastMs } = span
  return `the logs cover ${hex64(firstZxid)} to ${hex64(lastZxid)}, ${isoTime(firstMs)} to ${isoTime(lastMs)}`
}

function hasField({ view, table, count }: RecordBatch, field: number, value: bigint): boolean {
  const high = Number(value >> 32n)
  const low = Number(value & 0xffff_ffffn)
  for (let row = 0; row < count; row++) {
    const at = table[2 * row]! + field
    if (view.getUint32(at + 4) === low && view.getUint32(at) === high) return true
  }
  return false
}
