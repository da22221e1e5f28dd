/* Finds the objects that have disappeared from a repository, and records those that a backup has replaced. */

import { type Catalog, timelineKey } from '../../backup/catalog.ts'
import { backupFinding } from '../../backup/findings.ts'
import { encodeDocument, type LogEntry, type SnapshotEntry, type TimelineDocument } from '../../backup/format.ts'
import { listAll } from '../../backup/store/object-store.ts'
import type { Finding } from '../../support/finding.ts'

/** The objects that a manifest lists, but that are missing or have the wrong size. */
export async function lostObjects(catalog: Catalog): Promise<(LogEntry | SnapshotEntry)[]> {
  const sizes = new Map((await listAll(catalog.repository.store, 'timelines/')).map(({ key, size }) => [key, size]))
  const isLost = ({ key, size }: LogEntry | SnapshotEntry): boolean => sizes.get(key) !== size
  const objects = catalog.objects()
  if (!objects.some(isLost)) return []
  // An expiry may have deleted them since the manifests were read.
  const earlierKeys = new Set(objects.map(({ key }) => key))
  return (await catalog.refresh()).objects().filter((object) => earlierKeys.has(object.key) && isLost(object))
}

/** Replaces a deleted timeline document with one that has no parent, so that the repository passes verification. */
export async function replaceTimelineDocument(catalog: Catalog, timeline: TimelineDocument): Promise<void> {
  const key = timelineKey(timeline.id)
  if (catalog.damaged.has(key) && (await catalog.repository.store.putIfAbsent(key, encodeDocument(timeline)))) {
    catalog.damaged.delete(key)
  }
}

/** Retires the lost objects whose content has been stored again, and reports the others. */
export async function retireLostObjects(
  catalog: Catalog,
  timeline: number,
  lostEntries: readonly (LogEntry | SnapshotEntry)[],
): Promise<Finding[]> {
  if (lostEntries.length === 0) return []
  const remainingHistory = catalog.history(timeline, {
    undecided: true,
    without: new Set(lostEntries.map(({ key }) => key)),
  })
  const isReplaced = (object: LogEntry | SnapshotEntry): boolean => {
    if (object.timeline !== timeline) return false
    if ('last' in object) return remainingHistory.reachFrom(object.first.zxid - 1n) >= object.last.zxid
    return remainingHistory.snapshots.some(({ zxid }) => zxid === object.zxid)
  }

  const retired = lostEntries.filter(isReplaced).map(({ key }) => key)
  if (retired.length > 0) await catalog.commit('create', { retired })
  const remedy = 'Back up another member, and run "zkops backup verify" to see which points are restorable.'
  return lostEntries.flatMap((object) => {
    const message = `${catalog.repository.name(object.key)} is missing or truncated, and this member cannot replace it`
    return isReplaced(object) ? [] : backupFinding('backup.damaged-object', 'error', message, { remedy })
  })
}
