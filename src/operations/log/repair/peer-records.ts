/* Records that are copied from another member's logs. */

import type { LogBatch } from '../../../datadir/read/read-logs.ts'
import { openRanges, type RangeReader } from '../../../io/range-reader.ts'
import type { LogDraft } from './drafts.ts'
import type { RecordLocation } from './runs.ts'

/** Records that fill a gap or extend the end of a log. */
export type Fill = Omit<LogDraft, 'name'>

export interface RangePiece {
  readonly kind: 'range'
  readonly file: string
  readonly from: number
  to: number
}

/** Appends row `i` of a batch, extending the last piece if it is adjacent. */
export function addRecord(pieces: RangePiece[], { table, base, log }: LogBatch, i: number): void {
  const from = table[2 * i]! + base
  const to = from + table[2 * i + 1]! + 13
  const last = pieces.at(-1)
  if (last?.file === log.file && last.to === from) last.to = to
  else pieces.push({ kind: 'range', file: log.file, from, to })
}

export function isSamePayload({ bytes, table }: LogBatch, i: number, payload: Buffer): boolean {
  const at = table[2 * i]! + 12
  return payload.equals(bytes.subarray(at, at + table[2 * i + 1]!))
}

/** Reads a payload without its checksum, length and end marker. */
export async function payloadAt(
  { file, record }: { readonly file: string; readonly record: RecordLocation },
  signal: AbortSignal,
): Promise<Buffer> {
  return readRange(file, record.offset + 12, record.payloadBytes, signal)
}

export async function readRange(file: string, from: number, count: number, signal: AbortSignal): Promise<Buffer> {
  const reader = await openRanges(file, signal)
  return bytesAt(reader, from, count).finally(() => reader.close())
}

export async function bytesAt(reader: RangeReader, from: number, count: number): Promise<Buffer> {
  const parts: Buffer[] = []
  await reader.copy(from, from + count, async (piece) => void parts.push(Buffer.from(piece)))
  return Buffer.concat(parts)
}
