/* Turns a point in time into a zxid of the committed history, or explains why it cannot be restored. */

import { disambiguate, type ResolvedPointInTime } from '../datadir/read/find-point-in-time.ts'
import { counterOf } from '../formats/zxid.ts'
import { hex64 } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import { deletionPaths, type PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import { isoTime } from '../support/time.ts'
import { beforeDeletion, type Point } from './before-deletion.ts'
import type { Catalog } from './catalog.ts'
import { type History, historyOf } from './history.ts'
import type { TimelineContent } from './links.ts'
import type { Repository } from './repository.ts'
import type { Span } from './spans.ts'
import { ambiguousPosition, discardedAt, positionAt } from './time-position.ts'

export const spanText = ({ fromZxid, toZxid }: Span): string =>
  fromZxid === toZxid ? hex64(fromZxid) : `${hex64(fromZxid)} to ${hex64(toZxid)}`

/**
 * Resolves input that has two interpretations, such as a zxid that may be decimal or hexadecimal, by comparing them
 * with the stored history. Throws `usage.ambiguous-id`.
 */
export function interpretPointInTime(catalog: Catalog, pointInTime: PointInTime): ResolvedPointInTime {
  if (pointInTime.localMs === undefined && pointInTime.hexReading === undefined) return { pointInTime }
  const histories = catalog.timelines.map(({ id }) => catalog.history(id))
  const spans = histories
    .filter(({ pieces }) => pieces.length > 0)
    .map(({ pieces }) => {
      const first = pieces[0]!
      const last = pieces.at(-1)!
      return { firstZxid: first.fromZxid, lastZxid: last.toZxid, firstMs: first.log.minMs, lastMs: last.log.maxMs }
    })
  const interpretation = disambiguate(pointInTime, {
    spans,
    exists: (zxid) => histories.some((history) => history.baseOf(zxid) !== undefined),
  })
  // A Unix time is in whole seconds, so the second in which the logs begin can precede their first transaction. Such a
  // time selects the point just before that transaction.
  const { unixMs } = pointInTime
  const [firstSpan] = spans
  const isUnixTime = unixMs !== undefined && interpretation.pointInTime.timeMs === unixMs
  if (isUnixTime && firstSpan !== undefined && unixMs < firstSpan.firstMs) {
    return { pointInTime: { beforeZxid: firstSpan.firstZxid } }
  }
  return interpretation
}

/** Like `interpretPointInTime`, but for a restore. Also throws `refused.time-zone`. */
export function resolveRestoreTime(catalog: Catalog, requested: PointInTime): PointInTime {
  const { pointInTime, refusal } = interpretPointInTime(catalog, requested)
  if (refusal !== undefined) throw new ZkopsError('refused.time-zone', refusal.why)
  return pointInTime
}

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

/** Throws `refused.discarded` or `refused.not-restorable` unless the zxid can be restored. */
export function requireRestorable(history: History, zxid: bigint): void {
  const enclosingSpan = (spans: readonly Span[]) =>
    spans.find(({ fromZxid, toZxid }) => fromZxid <= zxid && zxid <= toZxid)
  const discarded = enclosingSpan(history.discarded)
  const undecided = enclosingSpan(history.undecided)
  if (discarded !== undefined) {
    const message = `${hex64(zxid)} is not in the history of the ensemble, which discarded ${spanText(discarded)}`
    throw new ZkopsError('refused.discarded', message, {
      hint: `If the members were rolled back to older data, pass --accept-loss to "zkops backup restore". ${rangesHint(history)}`,
    })
  }
  if (undecided !== undefined) {
    const message = `${hex64(zxid)} may never have been committed: no backup shows whether the next leader kept ${spanText(undecided)}`
    throw new ZkopsError('refused.discarded', message, {
      hint: `Back up another member, or pass --accept-loss to "zkops backup restore". ${rangesHint(history)}`,
    })
  }
  if (history.baseOf(zxid) !== undefined) return
  throw notRestorableError(history, `cannot restore ${hex64(zxid)}: ${whyNoBase(history, zxid)}`)
}

function whyNoBase(history: History, zxid: bigint): string {
  if (history.isDiscarded(zxid)) return 'its epoch ended earlier'
  if (zxid > history.headZxid!) return `the backups end at ${hex64(history.headZxid!)}`
  const isInFuzzySnapshot = history.snapshots.some(
    (snapshot) => snapshot.zxid <= zxid && zxid <= snapshot.endZxid && snapshot.zxid < snapshot.endZxid,
  )
  if (isInFuzzySnapshot) {
    return 'the snapshot at that point is fuzzy, and the logs or the older snapshot that it needs are missing'
  }
  return 'no snapshot and unbroken sequence of logs lead to it'
}

function notRestorableError(history: History, message: string): ZkopsError {
  return new ZkopsError('refused.not-restorable', message, { hint: rangesHint(history) })
}

const MAX_HINTED_RANGES = 3

export function rangesHint({ ranges }: History): string {
  if (ranges.length === 0) return "No point is restorable. Back up a member's data directory."
  const latestRanges = ranges.slice(-MAX_HINTED_RANGES).map(spanText).join(', ')
  const more = ranges.length > MAX_HINTED_RANGES ? ', or one that "zkops backup ls" lists' : ''
  return `Choose a restorable zxid, for example with "zkops backup restore --at": ${latestRanges}${more}.`
}
