/* Earlier zkops releases recorded no successions, so the live timeline is inferred from the times of the objects. */
import { maxOf } from '../../support/bigint.ts'
import type { Catalog } from '../catalog.ts'
import { lastTimeOf, type Succession, type TimelineDocument } from '../format.ts'

/** Whether the timeline was started by a rollback to older data rather than by a restore. */
export function isRollback(timeline: TimelineDocument, timelines: readonly TimelineDocument[]): boolean {
  const { id, parent, minEpoch, restore, reason } = timeline
  if (reason !== undefined) return reason === 'diverged'
  // Legacy timelines have no `reason`. A restore either raised the epoch, or has an id that no earlier timeline has.
  const isOwnRestore = restore !== null && !timelines.some((other) => other.id < id && other.restore === restore)
  return parent !== null && minEpoch === null && !isOwnRestore
}

/** For each pair of legacy timelines, the one written last supersedes the other, unless they were in use together. */
export function legacySuccessions(catalog: Catalog): Succession[] {
  const timelines = catalog.timelines.filter(({ reason }) => reason === undefined)
  if (timelines.length < 2) return []

  const summaries = timelines.map((timeline) => summarizeLegacyObjects(catalog, timeline))
  const successions: Succession[] = []
  for (const [index, newer] of summaries.entries()) {
    if (newer.isEmpty) continue
    for (const older of summaries.slice(0, index)) {
      const succession = inferSuccession(catalog, older, newer)
      if (succession !== undefined) successions.push(succession)
    }
  }
  return successions
}

/** A timeline, and the end of the objects that earlier releases stored on it. */
interface LegacySummary extends TimelineDocument {
  readonly zxid: bigint
  readonly lastMs: number
  readonly isEmpty: boolean
}

function summarizeLegacyObjects(catalog: Catalog, timeline: TimelineDocument): LegacySummary {
  const { logs, snapshots } = catalog.content(timeline.id)
  // Earlier releases stored neither record hashes nor snapshot checksums, which identifies their objects.
  const legacyLogs = logs.filter(({ last }) => last.hash === undefined)
  const legacySnapshots = snapshots.filter(({ seal }) => seal === undefined)
  const endZxids = [...legacyLogs.map(({ last }) => last.zxid), ...legacySnapshots.map(({ endZxid }) => endZxid)]
  const endTimes = [...legacyLogs, ...legacySnapshots].map(lastTimeOf)
  return {
    ...timeline,
    zxid: endZxids.reduce(maxOf, 0n),
    lastMs: endTimes.reduce((a, b) => Math.max(a, b), 0),
    isEmpty: endZxids.length === 0,
  }
}

function inferSuccession(catalog: Catalog, older: LegacySummary, newer: LegacySummary): Succession | undefined {
  const olderOutlivedRollback = isRollback(newer, catalog.timelines) && older.lastMs > newer.lastMs
  // In the usual case, the newer timeline supersedes an older one that had ended before it was created.
  if (!olderOutlivedRollback) {
    return older.lastMs <= newer.createdMs ? { timeline: older.id, zxid: older.zxid, by: newer.id } : undefined
  }

  // The ensemble returned to the data from before the rollback, unless both timelines were in use at the same time.
  const isDuringNewer = (timeMs: number): boolean => newer.createdMs < timeMs && timeMs < newer.lastMs
  const overlaps = catalog
    .content(older.id)
    .logs.some(({ minMs, maxMs }) => isDuringNewer(minMs) || isDuringNewer(maxMs))
  return overlaps ? undefined : { timeline: newer.id, zxid: newer.zxid, by: older.id }
}
