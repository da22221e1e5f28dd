/*
 * Finds the point at which an earlier release appended the transactions of one branch to those of another. Without
 * digests, only the content reveals this: a server never logs a transaction that is inconsistent with its tree.
 *
 * A "piece" is the part of a stored log that a replay uses, and a "boundary" is a piece at which another branch may begin.
 */

import type { Base, History, Piece } from '../../backup/history.ts'
import { materialize } from '../../backup/materialize.ts'
import type { Repository } from '../../backup/repository.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import { openLogs } from '../../datadir/read/read-logs.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import type { RecordBatch } from '../../formats/txnlog/scan.ts'
import { counterOf } from '../../formats/zxid.ts'
import type { TaskContext } from '../../support/progress.ts'
import type { BuildProof } from '../snapshot/build/proof.ts'
import { StrictReplay } from './strict-replay.ts'

/** A rollback includes a restart, so transactions that are closer in time than this are on the same branch. */
const RESTART_MS = 100

/** Returns the time of the first appended transaction up to `toZxid`, or undefined. `proof` comes from the replay. */
export async function findMixture(
  repository: Repository,
  { history, base, toZxid }: { readonly history: History; readonly base: Base; readonly toZxid: bigint },
  proof: BuildProof,
  context: TaskContext,
): Promise<number | undefined> {
  if (proof.verdict !== 'unproved' && proof.verdict !== 'differs') return undefined
  const replayedPieces = history.between(base.afterZxid, toZxid)
  const boundaries = replayedPieces.filter((piece) => mayBeginBranch(piece, base, history))
  if (boundaries.length === 0) return undefined

  // If the digests match up to a boundary and differ from there on, the snapshot is not the cause, so the other branch
  // begins at that boundary.
  const mismatchBoundary = boundaries.find(({ fromZxid }) => fromZxid === proof.firstMismatch?.zxid)
  if (mismatchBoundary !== undefined && followsReplayedPiece(mismatchBoundary, base, replayedPieces)) {
    return mismatchBoundary.log.first.timeMs
  }

  // The first inconsistent transaction may come after the restore point, so the last log is read to its end.
  const pieces = history.between(base.afterZxid, replayedPieces.at(-1)!.log.last.zxid)
  const boundary = await boundaryByStrictReplay(repository, base, pieces, boundaries, context)
  return boundary?.log.first.timeMs
}

/** A branch can begin at a log that was stored unchecked, starts inside an epoch, and follows a pause for a restart. */
function mayBeginBranch({ log, fromZxid }: Piece, base: Base, history: History): boolean {
  if (log.compared === true) return false
  const startsLogAfterBase = fromZxid === log.first.zxid && fromZxid > base.fromZxid
  const isInsideEpoch = counterOf(fromZxid) > 1n
  if (!startsLogAfterBase || !isInsideEpoch) return false

  const pauseMs = log.first.timeMs - (history.timeOf(fromZxid - 1n) ?? 0)
  return pauseMs >= RESTART_MS
}

function followsReplayedPiece(boundary: Piece, base: Base, replayedPieces: readonly Piece[]): boolean {
  return replayedPieces.some(({ toZxid }) => base.fromZxid < toZxid && toZxid < boundary.fromZxid)
}

/** Fetches and replays the pieces, and returns the last boundary at or before the first inconsistent transaction. */
async function boundaryByStrictReplay(
  repository: Repository,
  base: Base,
  pieces: readonly Piece[],
  boundaries: readonly Piece[],
  context: TaskContext,
): Promise<Piece | undefined> {
  const snapshots = base.snapshot === null ? [] : [{ snapshot: base.snapshot, afterZxid: base.afterZxid }]
  const { directory, juteMaxbuffer, remove } = await materialize(repository, { snapshots, pieces }, context)
  try {
    const options = { ...context, juteMaxbuffer }
    const directories = { snapshots: [directory], logs: [directory], trustEmpty: true }
    const { tree } = await restoreVerified({ ...options, ...directories, until: { zxid: base.fromZxid } })
    const replay = new StrictReplay(tree)
    const logs = await openLogs({ ...options, logPaths: [directory] })
    for await (const batch of logs.read()) {
      if (batch.kind !== 'records') continue
      const conflict = findConflict(replay, batch, base.fromZxid, boundaries)
      if (conflict !== undefined) return conflict.boundary
    }
    return undefined
  } finally {
    await remove()
  }
}

/**
 * Applies the records after `afterZxid` up to the first inconsistent one. Undefined if all are consistent. Otherwise
 * `boundary` is the last one at or before that record, and is undefined if the record precedes all boundaries.
 */
function findConflict(
  replay: StrictReplay,
  batch: RecordBatch,
  afterZxid: bigint,
  boundaries: readonly Piece[],
): { boundary: Piece | undefined } | undefined {
  for (let row = 0; row < batch.count; row++) {
    const txn = txnAt(batch, row)
    const { zxid } = txn.header
    if (zxid <= afterZxid) continue
    const conflict = replay.apply(txn)
    if (conflict === undefined) continue
    const boundary = boundaries.findLast(({ fromZxid }) => fromZxid <= zxid)
    // In an ensemble, a local session can write without a createSession record. An unknown session therefore counts
    // only in the log of a standalone server, which `committed` marks.
    if (conflict === 'tree' || boundary?.log.committed) return { boundary }
  }
  return undefined
}
