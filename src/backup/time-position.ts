/* Finds the last transaction at or before a time. */

import { FIELD } from '../formats/txnlog/ops.ts'
import { counterOf, epochOf, startOfEpoch } from '../formats/zxid.ts'
import { ascending, maxOf } from '../support/bigint.ts'
import { isKind } from '../support/errors.ts'
import { pieceBytes, recordBytesAt } from './download.ts'
import type { Mark, SnapshotEntry } from './format.ts'
import { type History, historyOf, type Piece } from './history.ts'
import { beforeLink, type TimelineContent } from './links.ts'
import type { Repository } from './repository.ts'
import { contains } from './spans.ts'

export interface TimePosition {
  /** The last stored point at or before the requested time; undefined if all are later. */
  readonly zxid: bigint | undefined
  /** True if no transaction can be missing between that point and the requested time. */
  readonly certain: boolean
  /** The last logged transaction at or before the requested time, and the first one after it. */
  readonly logged?: Stamp | undefined
  readonly next?: Stamp | undefined
}

type Stamp = Pick<Mark, 'zxid' | 'timeMs'>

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

/** If timestamps are out of order around the position, returns another candidate for the last point before `timeMs`. */
export async function ambiguousPosition(
  history: History,
  { zxid, logged, next }: TimePosition,
  timeMs: number,
  repository: Repository,
  signal: AbortSignal,
): Promise<bigint | undefined> {
  // If the position comes from a snapshot with a higher zxid but an earlier time than the last logged transaction, that
  // snapshot may be from another branch. The logged transaction is then the other candidate.
  const predatesLogEnd = (snapshot: SnapshotEntry): boolean =>
    snapshot.endZxid === zxid && latestTimeOf(snapshot) < logged!.timeMs
  if (logged !== undefined && logged.zxid < zxid! && history.snapshots.some(predatesLogEnd)) return logged.zxid
  if (next === undefined) return undefined

  // If the clock stepped back, transactions after `next` have earlier timestamps. The last one at or before `timeMs` is
  // the preferred candidate.
  const laterPieces = history.between(next.zxid - 1n, history.headZxid!)
  let lastZxidInTime: bigint | undefined
  // The last transaction before the clock stepped back.
  let zxidBeforeStep: bigint | undefined
  for (const [i, piece] of laterPieces.entries()) {
    const { minMs, maxMs } = piece.log
    const mayChangeResult = minMs < next.timeMs && (zxidBeforeStep === undefined || minMs <= timeMs)
    if (!mayChangeResult) continue
    if (maxMs <= timeMs) {
      lastZxidInTime = piece.toZxid
      continue
    }
    let previousZxid = laterPieces[i - 1]?.toZxid
    await forEachStamp(repository, piece, signal, (stamp) => {
      if (stamp.timeMs <= timeMs) lastZxidInTime = stamp.zxid
      else if (stamp.timeMs < next.timeMs) zxidBeforeStep ??= previousZxid
      previousZxid = stamp.zxid
    })
  }
  return lastZxidInTime ?? zxidBeforeStep
}

/** The last discarded or undecided transaction up to `timeMs`, unless a committed one follows it by that time. */
export async function discardedAt(
  content: TimelineContent,
  history: History,
  { logged }: TimePosition,
  timeMs: number,
  repository: Repository,
  signal: AbortSignal,
): Promise<bigint | undefined> {
  const uncommittedSpans = [...history.discarded, ...history.undecided]
  const epochs = new Set(uncommittedSpans.map(({ toZxid }) => epochOf(toZxid)))
  for (const epoch of [...epochs].sort(ascending).reverse()) {
    const nextEpochStart = startOfEpoch(epoch + 1n)
    // After a rollback that looks like an election, the lost writes can be newer than those of a later epoch.
    const laterCommitMs = logged !== undefined && logged.zxid > nextEpochStart ? logged.timeMs : -Infinity
    if (!content.logs.some((log) => log.maxMs > laterCommitMs && epochOf(log.last.zxid) === epoch)) continue

    // Repeat the search in the history as it would be without the later epochs.
    const branch = historyOf(beforeLink(content, { start: nextEpochStart }), { undecided: true })
    const lostStamp = (await positionAt(branch, timeMs, repository, signal)).logged
    if (lostStamp === undefined || epochOf(lostStamp.zxid) !== epoch || !contains(uncommittedSpans, lostStamp.zxid)) {
      continue
    }

    // The transaction does not count if a later commit, epoch or snapshot appeared between its time and `timeMs`.
    const supersededAtMs = [
      laterCommitMs,
      ...content.links.filter((link) => link.epoch > epoch).map(({ seenMs }) => seenMs ?? Infinity),
      ...history.snapshots.filter(({ endZxid }) => endZxid > lostStamp.zxid).map(latestTimeOf),
    ]
    if (!supersededAtMs.some((ms) => lostStamp.timeMs <= ms && ms <= timeMs)) return lostStamp.zxid
  }
  return undefined
}

/** The time of the last transaction in a snapshot if a stat shows it, and otherwise an upper bound. */
function latestTimeOf({ endZxid, marks, writtenMs }: SnapshotEntry): number {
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
  if (piece === undefined) {
    // No log has the transaction, so the snapshots that end at it and the following log bound its time.
    const snapshotTimes = history.snapshots.filter(({ endZxid }) => endZxid === zxid).map(latestTimeOf)
    const next = history.between(zxid, history.reachFrom(zxid))[0]?.log.first.timeMs
    // A bound of 0 stands for the empty tree or for no following log. If no other remains, the time is unknown (null).
    const bounds = [...snapshotTimes, next ?? 0].filter((bound) => bound > 0)
    return bounds.length === 0 ? null : Math.min(...bounds)
  }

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

/** Visits the zxid and time of each record. The object is always read to its end, so that its hash is verified. */
async function forEachStamp(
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
