/* Finds the last transaction at or before a time. */

import { FIELD } from '../formats/txnlog/ops.ts'
import { counterOf } from '../formats/zxid.ts'
import { maxOf } from '../support/bigint.ts'
import { isKind } from '../support/errors.ts'
import { pieceBytes, recordBytesAt } from './download.ts'
import type { Mark, SnapshotEntry } from './format.ts'
import type { History, Piece } from './history.ts'
import type { Repository } from './repository.ts'

export interface TimePosition {
  /** The last stored point at or before the requested time; undefined if all are later. */
  readonly zxid: bigint | undefined
  /** True if no transaction can be missing between that point and the requested time. */
  readonly certain: boolean
  /** The last logged transaction at or before the requested time, and the first one after it. */
  readonly logged?: Stamp | undefined
  readonly next?: Stamp | undefined
}

export type Stamp = Pick<Mark, 'zxid' | 'timeMs'>

/**
 * Returns the position before the first transaction after `timeMs`. Timestamps after `nowMs` are ignored as invalid.
 * Without `repository`, no log is read and the result may be earlier than the exact position.
 */
export async function positionAt(
  history: History,
  timeMs: number,
  repository: Repository | undefined,
  signal: AbortSignal,
  nowMs = Infinity,
): Promise<TimePosition> {
  const { logged, next } = await findStampsAround(history, timeMs, repository, signal, nowMs)

  // The position is the last logged transaction, unless a snapshot reaches further within the requested time.
  const candidateZxids = history.snapshots
    .filter((snapshot) => latestTimeOf(snapshot) <= timeMs && (next === undefined || snapshot.endZxid < next.zxid))
    .map(({ endZxid }) => endZxid)
  if (logged !== undefined) candidateZxids.push(logged.zxid)
  if (candidateZxids.length === 0) return { zxid: undefined, certain: false, next }

  const zxid = candidateZxids.reduce(maxOf)
  const certain = next === undefined ? isLastTransaction(history, zxid) : history.follows(zxid, next.zxid)
  return { zxid, certain, logged, next }
}

/** Whether nothing follows `zxid`, except possibly the start of an epoch without transactions. */
function isLastTransaction(history: History, zxid: bigint): boolean {
  const headZxid = history.headZxid!
  return zxid === headZxid || (counterOf(headZxid) === 0n && history.follows(zxid, headZxid))
}

/** The last logged transaction at or before `timeMs`, and the first one after it. */
async function findStampsAround(
  history: History,
  timeMs: number,
  repository: Repository | undefined,
  signal: AbortSignal,
  nowMs: number,
): Promise<{ logged: Stamp | undefined; next: Stamp | undefined }> {
  let logged: Stamp | undefined
  let next: Stamp | undefined
  for (const piece of history.pieces) {
    const { first, minMs, maxMs } = piece.log
    if (maxMs <= timeMs) {
      logged = { zxid: piece.toZxid, timeMs: maxMs }
    } else if (minMs > nowMs) {
      // Every timestamp of this log is in the future, and therefore invalid.
      continue
    } else if ((minMs > timeMs && piece.fromZxid === first.zxid) || repository === undefined) {
      // The whole piece is too late, or the log cannot be read, so the search ends at the start of the piece.
      next = { zxid: piece.fromZxid, timeMs: first.timeMs }
    } else {
      // The timestamps of the log's bounds do not decide the position, so its records are read.
      await forEachStamp(repository, piece, signal, (stamp) => {
        if (next === undefined && stamp.timeMs <= timeMs) logged = stamp
        else if (stamp.timeMs <= nowMs) next ??= stamp
      })
    }
    if (next !== undefined) break
  }
  return { logged, next }
}

/** The time of the last transaction in a snapshot if a stat shows it, and otherwise an upper bound. */
export function latestTimeOf({ endZxid, marks, writtenMs }: SnapshotEntry): number {
  const isEmptyTree = endZxid === 0n
  if (isEmptyTree) return 0
  return marks.find(({ zxid }) => zxid === endZxid)?.timeMs ?? writtenMs
}

/**
 * The earliest time that selects `zxid` or a later point. If the transaction is inside a log that cannot be read, the
 * result is the end of that log.
 */
export async function earliestTimeOf(
  history: History,
  zxid: bigint,
  repository: Repository,
  signal: AbortSignal,
): Promise<number | null> {
  const [piece] = history.between(zxid - 1n, zxid)
  if (piece === undefined) return unloggedTimeOf(history, zxid)

  const marks = [piece.log.first, piece.log.last, ...history.snapshots.flatMap((snapshot) => snapshot.marks)]
  let timeMs = marks.find((mark) => mark.zxid === zxid)?.timeMs
  if (timeMs !== undefined) return timeMs
  if (!repository.readable) return piece.log.maxMs

  // The piece has one record, but is read to its end so that its hash is verified.
  try {
    for await (const bytes of pieceBytes(repository, piece, signal, { aligned: true })) {
      timeMs = Number(bytes.readBigInt64BE(FIELD.timeMs))
    }
    return timeMs!
  } catch (error) {
    if (isKind(error, 'input')) return piece.log.maxMs
    throw error
  }
}

/** If no log has a transaction, the snapshots that end at it and the following log bound its time. */
function unloggedTimeOf(history: History, zxid: bigint): number | null {
  const snapshotTimes = history.snapshots.filter(({ endZxid }) => endZxid === zxid).map(latestTimeOf)
  const next = history.between(zxid, history.reachFrom(zxid))[0]?.log.first.timeMs
  // A bound of 0 stands for the empty tree or for no following log. If no other remains, the time is unknown (null).
  const bounds = [...snapshotTimes, next ?? 0].filter((bound) => bound > 0)
  return bounds.length === 0 ? null : Math.min(...bounds)
}

/** Visits the zxid and time of each record. The object is always read to its end, so that its hash is verified. */
export async function forEachStamp(
  repository: Repository,
  piece: Piece,
  signal: AbortSignal,
  visit: (stamp: Stamp) => void,
): Promise<void> {
  for await (const bytes of pieceBytes(repository, piece, signal, { aligned: true })) {
    for (let at = 0; at < bytes.length; at += recordBytesAt(bytes, at)) {
      visit({ zxid: bytes.readBigInt64BE(at + FIELD.zxid), timeMs: Number(bytes.readBigInt64BE(at + FIELD.timeMs)) })
    }
  }
}
