/* Finds the records of a gap in other members' logs. The records on both sides of the gap must be identical there. */

import { type LogBatch, openLogs, type ReadOptions } from '../../../datadir/read/read-logs.ts'
import { recordIndex } from '../../../datadir/read/record-table.ts'
import { OP, RECORD_HEAD_BYTES, TXN_HEADER_BYTES, TXN_TYPE_AT } from '../../../formats/txnlog/ops.ts'
import { zxidAt } from '../../../formats/txnlog/scan.ts'
import { openInput } from '../../../input/open.ts'
import { hex64 } from '../../../support/bigint.ts'
import { gapBetween } from './chain.ts'
import type { RangePiece } from './drafts.ts'
import type { LocatedGap } from './gaps.ts'
import { addRecord, type Fill, isSamePayload, payloadAt } from './peer-records.ts'

/** A peer's records for a gap, or the reason why it cannot fill it. */
type PeerMatch = GapFill | NoMatch
export type GapFill = Fill & { readonly kind: 'fill'; readonly peer: string }
export type NoMatch = { readonly kind: 'none' | 'diverged'; readonly peer: string; readonly why: string }

export interface FilledGaps {
  readonly fills: ReadonlyMap<LocatedGap, GapFill>
  readonly refusals: readonly NoMatch[]
}

/** Each gap is filled from the first peer that matches. Throws `input.*`. */
export async function fillGaps(
  gaps: readonly LocatedGap[],
  peers: readonly string[],
  options: ReadOptions,
): Promise<FilledGaps> {
  const fills = new Map<LocatedGap, GapFill>()
  const refusals: NoMatch[] = []
  for (const peer of peers) {
    const unfilledGaps = gaps.filter((gap) => !fills.has(gap))
    if (unfilledGaps.length === 0) break
    for (const [gap, match] of await findPeerMatches(peer, unfilledGaps, options)) {
      if (match.kind === 'fill') fills.set(gap, match)
      else refusals.push(match)
    }
  }
  return { fills, refusals }
}

/** Searches a peer's logs for each of `gaps`, which must be in zxid order. */
async function findPeerMatches(
  peer: string,
  gaps: readonly LocatedGap[],
  options: ReadOptions,
): Promise<Map<LocatedGap, PeerMatch>> {
  const matchers: ReturnType<typeof createGapMatcher>[] = []
  for (const gap of gaps) {
    const leftPayload = await payloadAt(gap.left, options.signal)
    matchers.push(createGapMatcher(peer, gap, leftPayload, await payloadAt(gap.right, options.signal)))
  }
  const { read } = await openLogs(await openInput({ ...options, logPaths: [peer] }, 'logs'))
  for await (const part of read()) {
    if (part.kind !== 'records') continue
    const firstZxid = zxidAt(part, 0)
    const lastZxid = zxidAt(part, part.count - 1)
    for (const [i, { after, before }] of gaps.entries()) {
      if (lastZxid >= after && firstZxid <= before) matchers[i]!.scanBatch(part)
    }
  }
  return new Map(gaps.map((gap, i) => [gap, matchers[i]!.offer()]))
}

/**
 * Follows a peer's records through the gap, which begins after the zxid `gap.after` and ends before `gap.before`. The
 * payloads are the local records with those two zxids. `offer` returns the result once all batches are scanned.
 */
function createGapMatcher(peer: string, gap: LocatedGap, leftPayload: Buffer, rightPayload: Buffer) {
  const pieces: RangePiece[] = []
  let records = 0
  // Undefined until the peer's record with the zxid `gap.after` has been seen.
  let previousZxid: bigint | undefined
  let firstZxid = gap.before
  let outcome: PeerMatch | undefined
  const noMatch = (why: string): NoMatch => ({ kind: 'none', peer, why })

  /** Takes a record in or next to the gap. Returns undefined while the outcome is open. */
  function consumeRecord(batch: LogBatch, row: number, zxid: bigint): PeerMatch | undefined {
    if (zxid === gap.after) {
      previousZxid = zxid
      return borderMismatch(peer, batch, row, leftPayload)
    }
    if (previousZxid === undefined) {
      return noMatch(`the logs do not contain ${hex64(gap.after)}, the record before the gap`)
    }
    if (gapBetween(previousZxid, zxid) !== undefined || zxid < previousZxid) {
      return noMatch(`the logs also have a gap after ${hex64(previousZxid)}`)
    }
    if (zxid === gap.before) {
      const fill: GapFill = { kind: 'fill', peer, pieces, records, firstZxid, lastZxid: previousZxid }
      return borderMismatch(peer, batch, row, rightPayload) ?? fill
    }

    addRecord(pieces, batch, row)
    if (records === 0) firstZxid = zxid
    records++
    previousZxid = zxid
    return undefined
  }

  return {
    scanBatch(batch: LogBatch) {
      for (let row = 0; row < batch.count && outcome === undefined; row++) {
        const zxid = zxidAt(batch, row)
        if (zxid >= gap.after && zxid <= gap.before) outcome = consumeRecord(batch, row, zxid)
      }
    },
    offer: (): PeerMatch => outcome ?? noMatch(`the logs do not cover ${hex64(gap.after)} to ${hex64(gap.before)}`),
  }
}

/** Compares the peer's record with the payload on one side of a gap. Returns undefined if they are identical. */
function borderMismatch(peer: string, batch: LogBatch, row: number, payload: Buffer): NoMatch | undefined {
  if (isSamePayload(batch, row, payload)) return undefined
  const zxid = zxidAt(batch, row)
  const at = recordIndex(batch.table, row) + RECORD_HEAD_BYTES
  const sameHeader = payload.subarray(0, TXN_HEADER_BYTES).equals(batch.bytes.subarray(at, at + TXN_HEADER_BYTES))
  // Members may encode a failed multi differently, because its operations can lose their types. Such a difference
  // therefore does not count as a divergence.
  if (sameHeader && payload.readInt32BE(TXN_TYPE_AT) === OP.multi) {
    const why = `multi ${hex64(zxid)} is the same request encoded differently, as can happen when a multi fails, so the match cannot be verified`
    return { kind: 'none', peer, why }
  }
  return { kind: 'diverged', peer, why: `record ${hex64(zxid)} differs: the histories diverged` }
}
