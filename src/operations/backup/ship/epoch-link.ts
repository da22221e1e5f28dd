/* Derives from one member's files the zxid that an epoch continued from. */

import type { EpochLink, Mark } from '../../../backup/format.ts'
import { epochOf, isInitialZxid } from '../../../formats/zxid.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { Listing } from '../source/source.ts'

/** The smallest autopurge.snapRetainCount. A member with fewer snapshots has not been purged. */
const MIN_RETAINED = 3

export type Claim = Omit<EpochLink, 'timeline'>

export interface EpochStart {
  /** The preceding record; `none` if there is no earlier log, `unknown` if that log is damaged or unread. */
  readonly previous: Mark | 'none' | 'unknown'
  /** The first transaction of the epoch. */
  readonly first: Mark
  /** Whether that transaction leaves the tree digest unchanged. */
  readonly keepsTree: boolean
}

/**
 * Two adjacent records need not be adjacent in history: a snapshot sync in between may have skipped transactions or
 * replaced uncommitted ones. `listing` must be newer than the record, so that it shows the snapshot of such a sync.
 */
export function linkAt({ previous, first, keepsTree }: EpochStart, listing: Listing): Claim | undefined {
  if (previous === 'unknown') return undefined
  const epoch = epochOf(first.zxid)
  const link = (afterZxid: bigint): Claim => ({ epoch: Number(epoch), afterZxid, firm: true })
  const snapshot = listing.snapshots.findLast(({ zxid }) => zxid < first.zxid)?.zxid
  if (snapshot !== undefined && (previous === 'none' || snapshot > previous.zxid)) {
    return epochOf(snapshot) < epoch ? link(snapshot) : undefined
  }
  if (previous === 'none') return undefined
  if (keepsTree && first.tree !== undefined && previous.tree !== undefined) {
    return first.tree === previous.tree ? link(previous.zxid) : undefined
  }
  // A purge deletes the oldest snapshots first. If an older one remains, no snapshot of a sync has been deleted.
  return snapshot !== undefined || isUnpurged(listing) ? link(previous.zxid) : undefined
}

function isUnpurged({ snapshots, logs }: Listing): boolean {
  return snapshots.length === 0 || (snapshots.length < MIN_RETAINED && isInitialZxid(logs[0]?.zxid ?? 0n))
}

/** A member that has joined a later epoch has synced with that leader, even if it has logged nothing yet. */
export function idleLink(last: Mark, { currentEpoch, joinedMs = 0, snapshots }: Listing): Claim | undefined {
  // A modification time before the member's last transaction cannot be the time at which it joined.
  const seenMs = Math.min(Date.now(), joinedMs < last.timeMs ? Infinity : joinedMs)
  const afterZxid = maxOf(snapshots.at(-1)?.zxid ?? 0n, last.zxid)
  if (currentEpoch === null || currentEpoch <= epochOf(afterZxid)) return undefined
  return { epoch: currentEpoch, afterZxid, firm: false, seenMs }
}
