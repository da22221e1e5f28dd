/* Turns a point in time into a zxid of the committed history, or explains why it cannot be restored. */

import { counterOf } from '../formats/zxid.ts'
import { hex64 } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import { deletionPaths, type PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import { isoTime } from '../support/time.ts'
import { beforeDeletion, type Point } from './before-deletion.ts'
import { type History, historyOf } from './history.ts'
import type { TimelineContent } from './links.ts'
import type { Repository } from './repository.ts'
import { notRestorableError } from './restorable.ts'
import { ambiguousPosition, discardedAt } from './time-ambiguity.ts'
import { positionAt } from './time-position.ts'

interface BranchHistory {
  readonly content: TimelineContent
  /** Covers all objects in the manifests. */
  readonly history: History
  /** Excludes the objects that are known to be damaged. */
  readonly readable: History
}

/** Throws `refused.*`, and the errors of reading an object. */
export async function selectPoint(
  repository: Repository,
  branch: BranchHistory,
  pointInTime: PointInTime,
  context: TaskContext,
): Promise<Point> {
  const { history, readable } = branch
  const { zxid, timeMs, beforeZxid, beforeDelete } = pointInTime
  if (beforeDelete !== undefined) return beforeDeletion(repository, readable, deletionPaths(pointInTime), context)
  if (beforeZxid !== undefined) return { zxid: beforeZxid - 1n, text: `just before ${hex64(beforeZxid)}` }
  if (zxid !== undefined) return { zxid, text: `after ${hex64(zxid)}` }
  if (timeMs === undefined) {
    return { zxid: history.ranges.at(-1)?.toZxid ?? history.headZxid!, text: 'the latest backup' }
  }
  return selectByTime(repository, branch, timeMs, context)
}

/**
 * Selects the last transaction at or before the time. Refuses if the timestamps are out of order there, if the time
 * precedes the backups, if discarded writes existed then, or if a gap may hide a later transaction.
 */
async function selectByTime(
  repository: Repository,
  { history, readable, content }: BranchHistory,
  timeMs: number,
  context: TaskContext,
): Promise<Point> {
  const position = await positionAt(readable, timeMs, repository, context.signal)
  const timeText = isoTime(timeMs)
  const alternativeZxid = await ambiguousPosition(readable, position, timeMs, repository, context.signal)
  const { zxid } = position
  if (alternativeZxid !== undefined) throw timesOutOfOrderError(timeText, zxid, alternativeZxid)
  const tooEarlyMessage = `${timeText} is before the first restorable point`
  if (zxid === undefined) throw notRestorableError(history, tooEarlyMessage)

  const discardedZxid = await discardedAt(content, history, position, timeMs, repository, context.signal)
  if (discardedZxid !== undefined) throw writesInDoubtError(timeText, zxid, discardedZxid)
  const isEmptyTree = counterOf(zxid) === 0n && history.timeOf(zxid) === null
  if (isEmptyTree) throw notRestorableError(history, tooEarlyMessage)

  // The position is certain if no transaction can be missing between it and the requested time.
  let isCertain = position.certain
  if (!isCertain && history.undecided.length > 0) {
    // The next proposal shows that nothing is missing before it, even if its own outcome is unknown.
    const { next } = await positionAt(historyOf(content, { undecided: true }), timeMs, repository, context.signal)
    isCertain = next?.zxid === zxid + 1n
  }
  const endsAtDamage = zxid === readable.headZxid && zxid !== history.headZxid
  if (!isCertain || endsAtDamage) {
    throw notRestorableError(history, `${timeText} may be in the gap after ${hex64(zxid)}`)
  }
  return { zxid, text: `at ${timeText}` }
}

function timesOutOfOrderError(time: string, zxid: bigint | undefined, alternativeZxid: bigint): ZkopsError {
  const message = `the times of the transactions are out of order around ${time}, because a clock was wrong or the ensemble went back to older data`
  const firstChoice = zxid === undefined ? '' : `--at ${hex64(zxid)}, the last point before a later time, or `
  return new ZkopsError('refused.ambiguous-time', message, {
    hint: `Pass ${firstChoice}--at ${hex64(alternativeZxid)}.`,
  })
}

function writesInDoubtError(time: string, keptZxid: bigint, discardedZxid: bigint): ZkopsError {
  const message = `at ${time}, a member had logged up to ${hex64(discardedZxid)}, but the ensemble continued from ${hex64(keptZxid)}: no backup shows whether those writes were acknowledged`
  return new ZkopsError('refused.ambiguous-time', message, {
    hint: `Pass --at ${hex64(keptZxid)} for the history that the ensemble kept, or --at ${hex64(discardedZxid)} --accept-loss to include the writes.`,
  })
}
