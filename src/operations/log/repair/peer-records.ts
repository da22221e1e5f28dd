/* Records that are copied from another member's logs. */

import { type LogBatch, openLogs, type ReadOptions } from '../../../datadir/read/read-logs.ts'
import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { RECORD_HEAD_BYTES } from '../../../formats/txnlog/ops.ts'
import { recordBytes, recordOffset, zxidAt } from '../../../formats/txnlog/scan.ts'
import { openInput } from '../../../input/open.ts'
import { openRanges, type RangeReader } from '../../../io/range-reader.ts'
import { gapBetween } from './chain.ts'
import type { DamagedTail } from './damaged-tail.ts'
import type { LogDraft, RangePiece } from './drafts.ts'
import type { RecordLocation } from './run-types.ts'

/** Records that fill a gap or extend the end of a log. */
export type Fill = Omit<LogDraft, 'name'>

/** Appends row `i` of a batch, extending the last piece if it is adjacent. */
export function addRecord(pieces: RangePiece[], batch: LogBatch, i: number): void {
  const { log } = batch
  const from = recordOffset(batch, i)
  const to = from + recordBytes(batch, i)
  const lastPiece = pieces.at(-1)
  if (lastPiece?.file === log.file && lastPiece.to === from) lastPiece.to = to
  else pieces.push({ kind: 'range', file: log.file, from, to })
}

export function isSamePayload({ bytes, table }: LogBatch, i: number, payload: Buffer): boolean {
  const at = recordIndex(table, i) + RECORD_HEAD_BYTES
  return payload.equals(bytes.subarray(at, at + payloadLength(table, i)))
}

/** Reads a payload without its checksum, length and end marker. */
export async function payloadAt(
  { file, record }: { readonly file: string; readonly record: RecordLocation },
  signal: AbortSignal,
): Promise<Buffer> {
  return readRange(file, record.offset + RECORD_HEAD_BYTES, record.payloadBytes, signal)
}

export async function readRange(file: string, from: number, count: number, signal: AbortSignal): Promise<Buffer> {
  const reader = await openRanges(file, signal)
  return bytesAt(reader, from, count).finally(() => reader.close())
}

async function bytesAt(reader: RangeReader, from: number, count: number): Promise<Buffer> {
  const parts: Buffer[] = []
  await reader.copy(from, from + count, async (piece) => void parts.push(Buffer.from(piece)))
  return Buffer.concat(parts)
}

export interface PeerFill extends Fill {
  readonly peer: string
  /** The offset after the last damaged record that the peer has. */
  readonly to: number
}

interface DamagedRange extends Pick<DamagedTail, 'file' | 'from' | 'to' | 'after'> {
  /** The payload of the record with zxid `after`, or null if there is none. */
  readonly last: Buffer | null
}

/**
 * A damaged record often retains its length and checksum, so the peer's record with the same zxid, length and checksum
 * at the same position in the sequence is the original. Returns undefined if the peer has no such record.
 */
export async function matchPeerRecords(
  peer: string,
  damagedRange: DamagedRange,
  options: ReadOptions,
): Promise<PeerFill | undefined> {
  await using reader = await openRanges(damagedRange.file, options.signal)
  const matcher = createRecordMatcher(peer, damagedRange, reader)
  const { read } = await openLogs(await openInput({ ...options, logPaths: [peer] }, 'logs'))
  for await (const part of read()) {
    if (part.kind !== 'records' || zxidAt(part, part.count - 1) < damagedRange.after) continue
    if (!(await matcher.scanBatch(part))) break
  }
  return matcher.fill()
}

/** Follows a peer's records through a damaged range, which `reader` reads. */
function createRecordMatcher(peer: string, damagedRange: DamagedRange, reader: RangeReader) {
  const { after, last: lastIntactPayload } = damagedRange
  // If an intact record precedes the damage, matching starts there, to verify that the peer has the same history.
  const fromZxid = lastIntactPayload === null ? after + 1n : after
  const pieces: RangePiece[] = []
  let records = 0
  /** The offset in the damaged log at which the next record is expected. */
  let matchedEnd = damagedRange.from
  /** Undefined until the peer's copy of the last intact record has been compared. */
  let previousZxid = lastIntactPayload === null ? after : undefined
  let firstZxid = after

  /** Returns whether the peer's record is the expected one, and collects it if it replaces a damaged record. */
  async function matchRecord(batch: LogBatch, row: number, zxid: bigint): Promise<boolean> {
    if (previousZxid === undefined) return zxid === after && isSamePayload(batch, row, lastIntactPayload!)
    const follows = zxid > previousZxid && gapBetween(previousZxid, zxid) === undefined
    if (!follows || !(await hasSameHead(reader, batch, row, matchedEnd, damagedRange.to))) return false

    addRecord(pieces, batch, row)
    if (records === 0) firstZxid = zxid
    records++
    matchedEnd += recordBytes(batch, row)
    return true
  }

  return {
    /** Returns false at the first record that does not match. */
    async scanBatch(batch: LogBatch): Promise<boolean> {
      for (let row = 0; row < batch.count; row++) {
        const zxid = zxidAt(batch, row)
        if (zxid < fromZxid) continue
        if (!(await matchRecord(batch, row, zxid))) return false
        previousZxid = zxid
      }
      return true
    },
    fill(): PeerFill | undefined {
      return records === 0 ? undefined : { peer, pieces, records, firstZxid, lastZxid: previousZxid!, to: matchedEnd }
    },
  }
}

/** Whether the damaged log has the checksum and length of row `i` at offset `at`. */
async function hasSameHead(
  reader: RangeReader,
  part: LogBatch,
  i: number,
  at: number,
  rangeEnd: number,
): Promise<boolean> {
  if (at + RECORD_HEAD_BYTES > rangeEnd) return false
  const from = recordIndex(part.table, i)
  return (await bytesAt(reader, at, RECORD_HEAD_BYTES)).equals(part.bytes.subarray(from, from + RECORD_HEAD_BYTES))
}
