/* Turns a point in time into a zxid of the committed history, or explains why it cannot be restored. */
import type { DeletionSearch } from '../datadir/history/last-deletion.ts'
import { disambiguate, type ResolvedPointInTime } from '../datadir/read/find-point-in-time.ts'
import { counterOf } from '../formats/zxid.ts'
import { hex64 } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { deletionPaths, type PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import { isoTime } from '../support/time.ts'
import type { Catalog } from './catalog.ts'
import { type History, historyOf, type Piece, type Span } from './history.ts'
import type { TimelineContent } from './links.ts'
import { materialize } from './materialize.ts'
import type { Repository } from './repository.ts'
import { ambiguousPosition, discardedAt, positionAt } from './time-position.ts'

/** How much of the logs is fetched at a time. */
const SEARCH_BYTES = 256 << 20

/** Uses the first of `paths` that was ever deleted, and searches from the newest log. Throws `refused.not-deleted`. */
export async function beforeDeletion(
  repository: Repository,
  { pieces }: History,
  paths: readonly string[],
  context: TaskContext,
  searchBytes: number = SEARCH_BYTES,
): Promise<Point> {
  const { lastDeletion } = await import('../datadir/history/last-deletion.ts')

  async function search(path: string, part: readonly Piece[]): Promise<DeletionSearch> {
    const { directory, juteMaxbuffer, remove } = await materialize(repository, { snapshots: [], pieces: part }, context)
    return lastDeletion(path, { ...context, logPaths: [directory], juteMaxbuffer }).finally(remove)
  }

  /** Returns the start index of the batch of logs that ends before `end`. */
  function partStart(end: number): number {
    let start = end
    let bytes = 0
    while (bytes < searchBytes && start > 0) {
      start--
      bytes += pieces[start]!.log.rawBytes
    }
    return start
  }

  /** Returns the end index of a batch that is extended to the logs up to `toMs`. */
  function extendedEnd(end: number, toMs: number): number {
    const after = pieces.findIndex(({ log }, index) => index > end && log.minMs > toMs)
    return after === -1 ? pieces.length : after
  }

  async function findDeletion(path: string): Promise<Point | undefined> {
    let end = pieces.length
    let start = partStart(end)
    while (end > 0) {
      const { deletion, findings } = await search(path, pieces.slice(start, end))
      if (deletion === undefined) {
        end = start
        start = partStart(end)
        continue
      }

      // A recursive delete may continue in the neighbouring logs.
      const { fromMs, toMs } = deletion.period
      if (start > 0 && pieces[start - 1]!.log.maxMs >= fromMs) {
        start = partStart(start)
      } else if (end < pieces.length && pieces[end]!.log.minMs <= toMs) {
        end = extendedEnd(end, toMs)
      } else {
        // A partial search does not see the sessions that started earlier, so that finding would be misleading.
        const relevant = findings.filter(({ code }) => code !== 'story.unlisted-ephemerals')
        return { zxid: deletion.zxid - 1n, text: deletion.text, findings: relevant }
      }
    }
    return undefined
  }

  for (const path of paths) {
    const point = await findDeletion(path)
    if (point !== undefined) return point
  }
  throw new ZkopsError('refused.not-deleted', `no transaction in the backups deletes ${paths[0]}`, {
    hint: 'Check the path. If the deletion is newer than the backups, omit --at. For a deletion before a restore, pass the earlier timeline with --timeline.',
  })
}

interface Point {
  readonly zxid: bigint
  /** A description of the request, for the plan. */
  readonly text: string
  readonly findings?: readonly Finding[]
}

export const spanText = ({ fromZxid, toZxid }: Span): string =>
  fromZxid === toZxid ? hex64(fromZxid) : `${hex64(fromZxid)} to ${hex64(toZxid)}`

/** Resolves input that has two possible interpretations. Throws `usage.ambiguous-id`. */
export function interpretPointInTime(catalog: Catalog, pointInTime: PointInTime): ResolvedPointInTime {
  if ((pointInTime.localMs ?? pointInTime.hexReading) === undefined) return { pointInTime }
  const histories = catalog.timelines.map(({ id }) => catalog.history(id))
  const spans = histories.flatMap(({ pieces: [first, ...later] }) => {
    if (first === undefined) return []
    const last = later.at(-1) ?? first
    return { firstZxid: first.fromZxid, lastZxid: last.toZxid, firstMs: first.log.minMs, lastMs: last.log.maxMs }
  })
  const reading = disambiguate(pointInTime, {
    spans,
    exists: (zxid) => histories.some((history) => history.baseOf(zxid) !== undefined),
  })
  // A Unix time is in whole seconds, so the second in which the logs begin can precede their first transaction.
  const isFirstSecond =
    reading.pointInTime.timeMs === pointInTime.unixMs && (pointInTime.unixMs ?? Infinity) < (spans[0]?.firstMs ?? 0)
  return isFirstSecond ? { pointInTime: { beforeZxid: spans[0]!.firstZxid } } : reading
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

async function selectByTime(
  repository: Repository,
  { history, readable, content }: BranchHistory,
  timeMs: number,
  context: TaskContext,
): Promise<Point> {
  const position = await positionAt(readable, timeMs, repository, context.signal)
  const text = isoTime(timeMs)
  const alternativePosition = await ambiguousPosition(readable, position, timeMs, repository, context.signal)
  if (alternativePosition !== undefined) {
    const message = `the times of the transactions are out of order around ${text}, because a clock was wrong or the ensemble went back to older data`
    const earlier =
      position.zxid === undefined ? '' : `--at ${hex64(position.zxid)}, the last point before a later time, or `
    throw new ZkopsError('refused.ambiguous-time', message, {
      hint: `Pass ${earlier}--at ${hex64(alternativePosition)}.`,
    })
  }

  const lost =
    position.zxid === undefined
      ? undefined
      : await discardedAt(content, history, position, timeMs, repository, context.signal)
  if (lost !== undefined) {
    const message = `at ${text}, a member had logged up to ${hex64(lost)}, but the ensemble continued from ${hex64(position.zxid!)}: no backup shows whether those writes were acknowledged`
    throw new ZkopsError('refused.ambiguous-time', message, {
      hint: `Pass --at ${hex64(position.zxid!)} for the history that the ensemble kept, or --at ${hex64(lost)} --accept-loss to include the writes.`,
    })
  }
  if (position.zxid === undefined || (counterOf(position.zxid) === 0n && history.timeOf(position.zxid) === null)) {
    throw notRestorable(history, `${text} is before the first restorable point`)
  }

  // The next proposal shows that nothing is missing before it, even if its own outcome is unknown.
  const isFollowed = async (): Promise<boolean> =>
    (await positionAt(historyOf(content, { undecided: true }), timeMs, repository, context.signal)).next?.zxid ===
    position.zxid! + 1n
  const isCertain = position.certain || (history.undecided.length > 0 && (await isFollowed()))
  const endsAtDamage = position.zxid === readable.headZxid && position.zxid !== history.headZxid
  if (!isCertain || endsAtDamage) {
    throw notRestorable(history, `${text} may be in the gap after ${hex64(position.zxid)}`)
  }
  return { zxid: position.zxid, text: `at ${text}` }
}

/** Throws `refused.discarded` or `refused.not-restorable` unless the zxid can be restored. */
export function requireRestorable(history: History, zxid: bigint): void {
  const within = (spans: readonly Span[]) => spans.find(({ fromZxid, toZxid }) => fromZxid <= zxid && zxid <= toZxid)
  const discarded = within(history.discarded)
  const undecided = within(history.undecided)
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
  throw notRestorable(history, `cannot restore ${hex64(zxid)}: ${whyNoBase(history, zxid)}`)
}

function whyNoBase(history: History, zxid: bigint): string {
  if (history.isDiscarded(zxid)) return 'its epoch ended earlier'
  if (zxid > history.headZxid!) return `the backups end at ${hex64(history.headZxid!)}`
  const fuzzy = history.snapshots.some(
    (snapshot) => snapshot.zxid <= zxid && zxid <= snapshot.endZxid && snapshot.zxid < snapshot.endZxid,
  )
  if (fuzzy) return 'the snapshot at that point is fuzzy, and the logs or the older snapshot that it needs are missing'
  return 'no snapshot and unbroken sequence of logs lead to it'
}

function notRestorable(history: History, message: string): ZkopsError {
  return new ZkopsError('refused.not-restorable', message, { hint: rangesHint(history) })
}

const MAX_HINTED_RANGES = 3

export function rangesHint({ ranges }: History): string {
  if (ranges.length === 0) return "No point is restorable. Back up a member's data directory."
  const shown = ranges.slice(-MAX_HINTED_RANGES).map(spanText).join(', ')
  const more = ranges.length > MAX_HINTED_RANGES ? ', or one that "zkops backup ls" lists' : ''
  return `Choose a restorable zxid, for example with "zkops backup restore --at": ${shown}${more}.`
}
