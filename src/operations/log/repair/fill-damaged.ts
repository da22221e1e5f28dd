/*
 * Replaces damaged records with copies from a peer. A damaged record often retains its length and checksum, so the
 * peer's record with the same zxid, length and checksum at the same position in the sequence is the original.
 */

import { type LogBatch, openLogs, type ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import { openInput } from '../../../input/open.ts'
import { openRanges, type RangeReader } from '../../../io/range-reader.ts'
import { gapBetween } from './chain.ts'
import type { LostStart } from './gaps.ts'
import type { DamagedTail } from './open-end.ts'
import { addRecord, bytesAt, type Fill, isSamePayload, payloadAt, type RangePiece } from './peer-records.ts'

export interface PeerFill extends Fill {
  readonly peer: string
  /** The offset after the last damaged record that the peer has. */
  readonly to: number
}

type Options = Omit<ReadLogsOptions, 'logPaths'>

/** Finds the peer's copies of the damaged end. Returns undefined if it has none or its history differs. */
export async function fillEnd(peer: string, end: DamagedTail, options: Options): Promise<PeerFill | undefined> {
  return matchPeerRecords(peer, { ...end, last: await payloadAt(end.last, options.signal) }, options)
}

/** Finds the records missing before the first valid one. Returns undefined unless `peer` has matching copies of all. */
export async function fillStart(peer: string, start: LostStart, options: Options): Promise<PeerFill | undefined> {
  const { damaged, after, before } = start
  const fill = await matchPeerRecords(peer, { ...damaged, after, last: null }, options)
  return fill?.to === damaged.to && gapBetween(fill.lastZxid, before) === undefined ? fill : undefined
}

interface DamagedRange {
  readonly file: string
  readonly from: number
  readonly to: number
  readonly after: bigint
  /** The payload of the record with zxid `after`, or null if there is none. */
  readonly last: Buffer | null
}

async function matchPeerRecords(peer: string, damaged: DamagedRange, options: Options): Promise<PeerFill | undefined> {
  const { after, last } = damaged
  const pieces: RangePiece[] = []
  let records = 0
  let to = damaged.from
  let previous = last === null ? after : undefined
  let firstZxid = after
  const currentFill = (): PeerFill | undefined =>
    records === 0 ? undefined : { peer, pieces, records, firstZxid, lastZxid: previous!, to }
  const reader = await openRanges(damaged.file, options.signal)
  try {
    const { read } = await openLogs(await openInput({ ...options, logPaths: [peer] }, 'logs'))
    for await (const part of read()) {
      if (part.kind !== 'records' || zxidAt(part, part.count - 1) < after) continue
      for (let i = 0; i < part.count; i++) {
        const zxid = zxidAt(part, i)
        if (zxid < after || (last === null && zxid === after)) continue
        if (previous === undefined) {
          if (zxid !== after || !isSamePayload(part, i, last!)) return undefined
          previous = zxid
        } else {
          const follows = zxid > previous && gapBetween(previous, zxid) === undefined
          if (!follows || !(await hasHead(reader, part, i, to, damaged.to))) return currentFill()
          addRecord(pieces, part, i)
          if (records++ === 0) firstZxid = zxid
          previous = zxid
          to += part.table[2 * i + 1]! + 13
        }
      }
    }
    return currentFill()
  } finally {
    await reader.close()
  }
}

/** Whether the damaged log has the checksum and length of row `i` at offset `at`. */
async function hasHead(damaged: RangeReader, part: LogBatch, i: number, at: number, to: number): Promise<boolean> {
  if (at + 12 > to) return false
  const from = part.table[2 * i]!
  return (await bytesAt(damaged, at, 12)).equals(part.bytes.subarray(from, from + 12))
}
