import type { Catalog } from './catalog.ts'
import { isLogEntry, lastTimeOf, type Mark, type TimelineDocument } from './format.ts'
import { isRollback } from './legacy/successions.ts'
import { marksOf, StoredMarks } from './marks.ts'

/** The earliest and the latest time of the transactions that a timeline does not share with its parent. */
export function periodOf(catalog: Catalog, timeline: TimelineDocument): { startMs: number; endMs: number } {
  const { id, parent, forkZxid, createdMs } = timeline
  const { logs, snapshots } = catalog.content(id)
  const endMs = [...snapshots, ...logs].reduce((latestMs, entry) => Math.max(latestMs, lastTimeOf(entry)), 0)
  if (parent === null) return { startMs: -Infinity, endMs }

  const divergedMs = divergenceTime(catalog, id, parent, forkZxid ?? 0n)
  const isDatedRollback = Number.isFinite(divergedMs) && isRollback(timeline, catalog.timelines)
  return { startMs: isDatedRollback ? divergedMs : Math.min(divergedMs, createdMs), endMs }
}

/** The earliest possible time of a transaction that the parent lacks. Infinite if there is none. */
function divergenceTime(catalog: Catalog, timeline: number, parent: number, forkZxid: bigint): number {
  const { logs, snapshots } = catalog.content(timeline)
  const parentMarks = new StoredMarks(catalog.content(parent))
  const isInherited = (mark: Mark): boolean =>
    ['same', 'fits'].includes(parentMarks.compare(mark)) && !catalog.history(parent).isDiscarded(mark.zxid)

  let earliestMs = Infinity
  for (const entry of [...snapshots, ...logs]) {
    const newMarks = marksOf(entry).filter((mark) => mark.zxid > forkZxid && !isInherited(mark))
    earliestMs = Math.min(earliestMs, ...newMarks.map(({ timeMs }) => timeMs))

    // If only one end of a log is new, the fork is inside it, and the next transaction may follow immediately.
    if (isLogEntry(entry) && newMarks.length === 1) {
      const forkMs = Math.max(entry.minMs, parentMarks.at(forkZxid)?.timeMs ?? 0)
      earliestMs = Math.min(earliestMs, forkMs + 1)
    }
  }
  return earliestMs
}
