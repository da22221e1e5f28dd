/*
 * Finds reasons to doubt the position that a time has selected: timestamps that are out of order, and writes that
 * existed at that time but were not kept. In a position, `logged` is the last logged transaction at or before the
 * time, and `next` is the first one after it. A stamp is the zxid and time of a transaction.
 */

import { epochOf, startOfEpoch } from '../formats/zxid.ts'
import { ascending } from '../support/bigint.ts'
import type { SnapshotEntry } from './format.ts'
import { type History, historyOf } from './history.ts'
import { beforeLink, type TimelineContent } from './links.ts'
import type { Repository } from './repository.ts'
import { contains } from './spans.ts'
import { forEachStamp, latestTimeOf, positionAt, type Stamp, type TimePosition } from './time-position.ts'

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
  return candidateAfterClockStep(history, next, timeMs, repository, signal)
}

/**
 * If the clock stepped back, transactions after `next` have earlier timestamps than it. Returns the last one at or
 * before `timeMs`, or else the last one before the step. Returns undefined if there was no such step.
 */
async function candidateAfterClockStep(
  history: History,
  next: Stamp,
  timeMs: number,
  repository: Repository,
  signal: AbortSignal,
): Promise<bigint | undefined> {
  const laterPieces = history.between(next.zxid - 1n, history.headZxid!)
  let lastZxidInTime: bigint | undefined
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
