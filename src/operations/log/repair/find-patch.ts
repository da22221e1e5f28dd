/*
 * Finds the transactions that the salvaged logs lack, and searches other members' logs (the peers) for them. They can
 * be missing at the start, in the gaps between valid records, and at the end. A fill is a peer's copy of such a range.
 */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { gapBetween } from './chain.ts'
import { type DamagedTail, findDamagedTail, mayHaveLostTxns } from './damaged-tail.ts'
import { findGaps, isLost, type LocatedGap, type LostStart, lostStart } from './gaps.ts'
import { type FilledGaps, fillGaps } from './peer-gaps.ts'
import { matchPeerRecords, type PeerFill, payloadAt } from './peer-records.ts'
import type { SalvagedLog } from './salvaged.ts'

export interface PatchOptions extends ReadLogsOptions {
  /** Logs or directories of other members, one peer each. */
  readonly peers: readonly string[]
  readonly output: string
}

/** What is missing from the logs, and which part of it the peers have. */
export interface Patch extends FilledGaps {
  readonly start: LostStart | undefined
  readonly startFill: PeerFill | undefined
  readonly end: TailRepair | undefined
  /** The gaps that remain, including one before the first valid record. */
  readonly missing: readonly (LostStart | LocatedGap)[]
}

export async function findPatch(
  salvaged: readonly SalvagedLog[],
  snapshots: readonly bigint[],
  options: PatchOptions,
): Promise<Patch> {
  const gaps = findGaps(salvaged)
  const start = lostStart(salvaged)
  const { fills, refusals } = await fillGaps(gaps, options.peers, options)
  const end = await repairTail(salvaged, options)
  const startFill = start === undefined ? undefined : await findStartFill(start, options)

  const unfilled = gaps.filter((gap) => !fills.has(gap) && isLost(gap, salvaged, snapshots))
  const missing = start !== undefined && startFill === undefined ? [start, ...unfilled] : unfilled
  return { fills, refusals, start, startFill, end, missing }
}

interface TailRepair {
  readonly damaged: DamagedTail
  /** The part that remains unknown, if any. */
  readonly unfilledTail: DamagedTail | undefined
  readonly fill: PeerFill | undefined
}

/** Returns undefined if no acknowledged transaction can be missing at the end. */
async function repairTail(salvaged: readonly SalvagedLog[], options: PatchOptions): Promise<TailRepair | undefined> {
  const damaged = await findDamagedTail(salvaged, options)
  if (damaged === undefined) return undefined
  for (const peer of options.peers) {
    const last = await payloadAt(damaged.last, options.signal)
    const fill = await matchPeerRecords(peer, { ...damaged, last }, options)
    if (fill === undefined) continue
    const rest = { ...damaged, after: fill.lastZxid, from: fill.to }
    return { damaged, fill, unfilledTail: (await mayHaveLostTxns(rest, options)) ? rest : undefined }
  }
  return { damaged, unfilledTail: damaged, fill: undefined }
}

/** Finds a peer that has matching copies of all records that are missing before the first valid one. */
async function findStartFill(start: LostStart, options: PatchOptions): Promise<PeerFill | undefined> {
  for (const peer of options.peers) {
    const fill = await matchPeerRecords(peer, { ...start.damaged, after: start.after, last: null }, options)
    const coversDamage = fill?.to === start.damaged.to
    if (coversDamage && gapBetween(fill.lastZxid, start.before) === undefined) return fill
  }
  return undefined
}
