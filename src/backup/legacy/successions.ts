/* Earlier zkops releases recorded no successions, so the live timeline is inferred from the times of the objects. */
import { maxOf } from '../../support/bigint.ts'
import type { Catalog } from '../catalog.ts'
import { lastZxidOf, type Succession, type TimelineDocument } from '../format.ts'

/** Whether the timeline was started by a rollback to older data rather than by a restore. */
export function isRollback(timeline: TimelineDocument, all: readonly TimelineDocument[]): boolean {
  const { id, parent, minEpoch, restore, reason } = timeline
  if (reason !== undefined) return reason === 'diverged'
  const isOwnRestore = restore !== null && !all.some((other) => other.id < id && other.restore === restore)
  return parent !== null && minEpoch === null && !isOwnRestore
}

/** The most recently written legacy timeline supersedes the other, unless both were in use at the same time. */
export function legacySuccessions(catalog: Catalog): Succession[] {
  const timelines = catalog.timelines.filter(({ reason }) => reason === undefined)
  if (timelines.length < 2) return []
  const summaries = timelines.map((timeline) => {
    const { logs, snapshots } = catalog.content(timeline.id)
    const old = [
      ...logs.filter(({ last }) => last.hash === undefined),
      ...snapshots.filter(({ seal }) => seal === undefined),
    ]
    const times = old.map((entry) => ('last' in entry ? entry.maxMs : entry.timeMs))
    const zxid = old.map((entry) => ('last' in entry ? lastZxidOf(entry) : entry.endZxid)).reduce(maxOf, 0n)
    return { ...timeline, zxid, lastMs: times.reduce((a, b) => Math.max(a, b), 0), isEmpty: old.length === 0 }
  })
  return summaries.flatMap((newer, i) =>
    summaries.slice(0, newer.isEmpty ? 0 : i).flatMap((older): Succession[] => {
      const isOlderLast = isRollback(newer, catalog.timelines) && older.lastMs > newer.lastMs
      if (older.lastMs <= newer.createdMs && !isOlderLast) {
        return [{ timeline: older.id, zxid: older.zxid, by: newer.id }]
      }
      // The ensemble may have returned to the newer volumes after a rollback.
      const { logs } = catalog.content(older.id)
      const isReturn =
        isOlderLast &&
        !logs.some(({ minMs, maxMs }) => [minMs, maxMs].some((ms) => newer.createdMs < ms && ms < newer.lastMs))
      return isReturn ? [{ timeline: newer.id, zxid: newer.zxid, by: older.id }] : []
    }),
  )
}
