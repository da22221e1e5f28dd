/*
 * Decides why one side of a comparison lacks a run of records. `side` has the run, and `other` steps over it from its
 * previous zxid to its next. A branch is a run that the other side's history does not contain, and it is dead once its
 * own side has replaced it with a snapshot.
 */

import { counterOf } from '../../../formats/zxid.ts'
import type { Count } from '../../../support/json-types.ts'
import { gapBetween } from '../repair/chain.ts'
import type { RecordAt, Side } from './side.ts'

/**
 * Why records exist on only one side. The other side starts later (`before`), ends earlier (`behind`), received a
 * snapshot instead (`snapshot-sync`), continues in a later epoch without them (`branch`), or has a gap (`hole`).
 */
export type OneSidedKind = 'before' | 'behind' | 'snapshot-sync' | 'branch' | 'hole'

/** Consecutive records that only one side has. */
export interface OneSidedRun {
  /** @description The side that has the transactions, as specified. */
  readonly where: string
  readonly fromZxid: bigint
  readonly toZxid: bigint
  readonly records: Count
  /**
   * @description Why the other side lacks the transactions. before: its logs start later. behind: its logs end earlier.
   * snapshot-sync: it received a snapshot instead. branch: it continues in a later epoch without them. hole: it has a
   * gap there.
   */
  readonly kind: OneSidedKind
  /** @description For a branch: the side has since received a snapshot, and its tree does not contain the branch. */
  readonly dead: boolean
  /** @description The other side's last zxid before the run. */
  readonly after: bigint | null
  /** @description The other side's first zxid after the run. */
  readonly before: bigint | null
  /** @description Path in the first transaction of the run. */
  readonly path: string | null
  readonly at: RecordAt
}

export type OpenRun = Omit<OneSidedRun, 'where' | 'kind' | 'dead' | 'before'> & {
  readonly side: Side
  readonly other: Side
}

/** Returns the kind of the run and whether it is a dead branch. Both sides must be positioned after the run. */
export function kindOf(run: OpenRun): Pick<OneSidedRun, 'kind' | 'dead'> {
  const { other, after: otherPreviousZxid } = run
  const otherNextZxid = other.nextZxid
  if (otherPreviousZxid === null) return { kind: 'before', dead: false }
  if (otherNextZxid === null) return { kind: 'behind', dead: false }
  const otherSynced = other.syncSnapshot(otherPreviousZxid, otherNextZxid) !== undefined
  // The other side does not continue validly across the run, so it lacks records unless a snapshot covers them.
  if (otherNextZxid <= otherPreviousZxid || gapBetween(otherPreviousZxid, otherNextZxid) !== undefined) {
    return { kind: otherSynced ? 'snapshot-sync' : 'hole', dead: false }
  }
  return kindAtEpochEnd(run, otherSynced)
}

/**
 * The other side steps to a later epoch, as from 0x100000005 to 0x200000001, which is valid without the run. The run is
 * then a diverging branch, unless the other side received a snapshot and may have got it that way.
 */
function kindAtEpochEnd({ side, toZxid }: OpenRun, otherSynced: boolean): Pick<OneSidedRun, 'kind' | 'dead'> {
  const logEndsWithRun = side.nextZxid === null
  const ownSnapshotZxid = side.syncSnapshot(toZxid, side.nextZxid)
  const equalTreesZxid = side.sameAt
  const treesAgreeAfterSnapshot = ownSnapshotZxid !== undefined && equalTreesZxid >= ownSnapshotZxid
  if (otherSynced) {
    // The run is no branch if its side carried on without a snapshot, or reached the same tree as the other.
    const missedInSync = !logEndsWithRun && (ownSnapshotZxid === undefined || treesAgreeAfterSnapshot)
    return { kind: missedInSync ? 'snapshot-sync' : 'branch', dead: false }
  }
  if (ownSnapshotZxid === undefined) return { kind: 'branch', dead: false }

  // The branch is dead if the snapshot came from a leader, as one past the end of the logs is taken to have. Within the
  // logs, a snapshot with counter 0 does not show that: servers snapshot their own tree at the start of an epoch.
  const isFromLeader = logEndsWithRun || counterOf(ownSnapshotZxid) > 0n
  return { kind: 'branch', dead: isFromLeader || treesAgreeAfterSnapshot }
}
