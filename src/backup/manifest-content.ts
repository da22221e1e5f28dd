/* Combines the entries of manifests. */

import { distinct } from './entry-order.ts'
import {
  type LogEntry,
  lastZxidOf,
  type Manifest,
  type Position,
  type SnapshotEntry,
  type TimelineState,
} from './format.ts'
import { linkKey, type TimelineContent } from './links.ts'

/** The entries of one timeline that are neither expired nor retired, without duplicates. */
export function collectContent(
  manifests: readonly Manifest[],
  positions: readonly Position[],
  { timeline, floorZxid }: Pick<TimelineState, 'timeline' | 'floorZxid'>,
): TimelineContent {
  const retiredKeys = new Set(manifests.flatMap((manifest) => manifest.retired))
  const isOnTimeline = (entry: { readonly timeline: number }): boolean => entry.timeline === timeline
  const isLive = (entry: LogEntry | SnapshotEntry): boolean => {
    if (!isOnTimeline(entry) || lastZxidOf(entry) < floorZxid) return false
    // The size is tested first, because a packed entry builds its key on every access.
    return retiredKeys.size === 0 || !retiredKeys.has(entry.key)
  }

  const snapshots = manifests.flatMap((manifest) => manifest.snapshots).filter(isOnTimeline)
  // A detached snapshot is published again once a log continues it. That entry comes last, and so takes precedence.
  const snapshotLists = [snapshots.filter(({ detached }) => detached), snapshots.filter(({ detached }) => !detached)]
  const logLists = manifests.map(({ logs }) => logs).filter((logs) => logs.some(isOnTimeline))
  const links = manifests.flatMap((manifest) => manifest.links).filter(isOnTimeline)
  const linksByKey = new Map(links.map((link) => [linkKey(link), link]))
  return {
    floorZxid,
    snapshots: distinct(snapshotLists, isLive),
    positions: positions.filter(isOnTimeline),
    logs: distinct(logLists, isLive),
    links: [...linksByKey.values()],
  }
}

/** Joins logs with consecutive zxids. A joined entry has the key of its first log only, and cannot be fetched. */
export function mergeAdjacentLogs(logs: readonly LogEntry[]): LogEntry[] {
  const runs: LogEntry[] = []
  for (const log of logs) {
    const at = runs.findLastIndex((run) => run.timeline === log.timeline && run.last.zxid + 1n === log.first.zxid)
    const run = runs[at]
    if (run === undefined) {
      runs.push(log)
    } else {
      runs[at] = {
        ...run,
        last: log.last,
        minMs: Math.min(run.minMs, log.minMs),
        maxMs: Math.max(run.maxMs, log.maxMs),
      }
    }
  }
  return runs
}
