/* Derives from one member's files the zxid that an epoch continued from. */

import type { EpochLink, Mark } from '../../../backup/format.ts'
import { MIN_RETAINED_SNAPSHOTS } from '../../../config/profiles/space.ts'
import { epochOf, isInitialZxid } from '../../../formats/zxid.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { Listing } from '../source/source.ts'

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
 * Returns the zxid that the epoch continued from, or undefined if the files do not establish it.
 *
 * Two adjacent records need not be adjacent in history: a snapshot sync in between may have skipped transactions or
 * replaced uncommitted ones. `listing` must be newer than the record, so that it shows the snapshot of such a sync.
 */
export function linkAt({ previous, first, keepsTree }: EpochStart, listing: Listing): Claim | undefined {
  if (previous === 'unknown') return undefined
  const epoch = epochOf(first.zxid)
  const firmLinkAfter = (afterZxid: bigint): Claim => ({ epoch: Number(epoch), afterZxid, firm: true })
  const snapshotZxid = listing.snapshots.findLast(({ zxid }) => zxid < first.zxid)?.zxid
  // A snapshot after the previous record is the last known state. It is the link only if it is of an earlier epoch.
  if (snapshotZxid !== undefined && (previous === 'none' || snapshotZxid > previous.zxid)) {
    return epochOf(snapshotZxid) < epoch ? firmLinkAfter(snapshotZxid) : undefined
  }
  if (previous === 'none') return undefined
  // The first transaction has not changed the tree, so its digest must equal the digest of its true predecessor.
  if (keepsTree && first.tree !== undefined && previous.tree !== undefined) {
    return first.tree === previous.tree ? firmLinkAfter(previous.zxid) : undefined
  }
  // A purge deletes the oldest snapshots first. If an older one remains, no snapshot of a sync has been deleted.
  return snapshotZxid !== undefined || isUnpurged(listing) ? firmLinkAfter(previous.zxid) : undefined
}

/** Autopurge keeps at least MIN_RETAINED_SNAPSHOTS, so a member with fewer snapshots has not been purged. */
function isUnpurged({ snapshots, logs }: Listing): boolean {
  return snapshots.length === 0 || (snapshots.length < MIN_RETAINED_SNAPSHOTS && isInitialZxid(logs[0]?.zxid ?? 0n))
}

/**
 * Returns a provisional link if the member has joined a later epoch but logged nothing in it. Joining includes a sync
 * with the leader, so the epoch continues from the member's last zxid.
 */
export function idleLink(last: Mark, { currentEpoch, joinedMs = 0, snapshots }: Listing): Claim | undefined {
  // `joinedMs` is a file's modification time. If it is missing or precedes the last transaction, the current time is
  // used.
  const seenMs = Math.min(Date.now(), joinedMs < last.timeMs ? Infinity : joinedMs)
  const afterZxid = maxOf(snapshots.at(-1)?.zxid ?? 0n, last.zxid)
  if (currentEpoch === null || currentEpoch <= epochOf(afterZxid)) return undefined
  return { epoch: currentEpoch, afterZxid, firm: false, seenMs }
}
