/*
 * Checks whether one member's writes are part of another member's history, by comparing two trees at any two zxids.
 *
 * A znode missing from the other tree was either deleted there or never replicated. It counts as deleted only if the
 * other member's log has the deletion, or if its history is known to include the write. For that, the trees must
 * share a write with its timestamp, so that its epoch number was not reused, and the other member must have reached the
 * write in that epoch or before it.
 *
 * "Own" refers to the member whose writes are looked for, and "other" to the member that should have them. If the other
 * member is in an older epoch, its "tail" is the end of that epoch, which the ensemble may never have committed. A znode
 * records the zxids of its creation (czxid), its last value (mzxid) and the last change to its list of children (pzxid).
 */

import { epochOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import { parentPath } from '../../support/znode-path.ts'
import {
  areUnequal,
  czxidOf,
  hasOtherChecksum,
  hasOtherValue,
  includesLastWrite,
  isSameWrite,
  isSameZnode,
  type ZnodeState,
  zxidsOf,
} from './znode-state.ts'

/** A write that the other member lacks, or that it cannot be shown to have applied. */
export interface MissingWrite {
  readonly path: string
  readonly zxid: bigint
}

export interface HistoryComparison {
  /** True if the other member is past the zxid of a write but lacks it, or has a different value for it. */
  readonly differs: boolean
  readonly lacking: readonly MissingWrite[]
  /** The znodes whose value or ACL differs between the members, although both have applied the same write. */
  readonly altered: readonly string[]
  /** Whether the trees share at least one write. */
  readonly isLinked: boolean
}

export interface HistoryOptions {
  /** The zxid up to which no transaction is missing. A damaged or lost record after it may have deleted a znode. */
  readonly ownZxid: bigint
  readonly otherZxid: bigint
  /** Before 3.6, which has digests, the pzxid of a znode can differ between healthy members (ZOOKEEPER-3125). */
  readonly exactPzxid: boolean
}

export interface HistoryTally {
  /** Adds one path. A state is null if the member lacks the znode, and undefined if the znode is unreadable. */
  add(path: string, ownZnode: ZnodeState | null, otherZnode: ZnodeState | null | undefined): void
  /** The znodes that the other member may have deleted. */
  readonly absent: ReadonlyMap<string, ZnodeState>
  /**
   * `deletions` maps absent znodes to the zxid of their deletion in the other member's log. If `diverged` is set, other
   * evidence has shown that the histories differ, so only those deletions count.
   */
  result(deletions?: ReadonlyMap<string, bigint>, diverged?: boolean): HistoryComparison
}

/**
 * What it means that the other member lacks a znode. `missing`: it lacks a write. `unproven`: it may have deleted the
 * znode. `stale`: the trees differ, but no write is at risk.
 */
type Absence = 'missing' | 'unproven' | 'stale' | 'harmless'

/** Lower than every zxid. */
const NO_ZXID = -1n

export function historyTally({ ownZxid, otherZxid, exactPzxid }: HistoryOptions): HistoryTally {
  /** The highest zxid of each epoch that the other member is known to have applied. */
  const otherZxidByEpoch = new Map([[epochOf(otherZxid), otherZxid]])
  /** The highest zxid in the other member's last epoch that this member is known to have applied. */
  let ownTailZxid = 0n
  /** The znodes whose children the other member has changed in its last epoch, with their pzxid. */
  const parentsChangedInTail = new Map<string, bigint>()
  const sharedEpochs = new Set<bigint>()
  const absentZnodes = new Map<string, ZnodeState>()
  /** The paths that neither member has. A tree that was read from logs alone lacks the ancestors of its znodes. */
  const vacantPaths = new Set<string>()
  /** The pzxid of znodes whose children have changed after `ownZxid`; null if the znode is unreadable. */
  const changedParents = new Map<string, bigint | null>()
  const newerWrites: MissingWrite[] = []
  const newerChildWrites: MissingWrite[] = []
  const unreadableWrites: MissingWrite[] = []
  const alteredPaths: string[] = []

  /** Only the last epoch of a lagging member can end with uncommitted writes, which this member correctly lacks. */
  const isInTailEpoch = (zxid: bigint): boolean =>
    epochOf(zxid) === epochOf(otherZxid) && epochOf(zxid) > 0n && epochOf(zxid) < epochOf(ownZxid)

  function recordApplied(zxid: bigint): void {
    otherZxidByEpoch.set(epochOf(zxid), maxOf(zxid, otherZxidByEpoch.get(epochOf(zxid)) ?? 0n))
  }

  function recordOwnApplied(zxid: bigint): void {
    if (isInTailEpoch(zxid)) ownTailZxid = maxOf(ownTailZxid, zxid)
  }

  /** Adds a path that this member lacks. */
  function addWithoutOwn(path: string, otherZnode: ZnodeState | null | undefined): void {
    if (otherZnode === null) vacantPaths.add(path)
    else if (otherZnode !== undefined && otherZnode.pzxid > ownZxid) changedParents.set(path, otherZnode.pzxid)
  }

  function addOwn(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState | null | undefined): void {
    for (const zxid of zxidsOf(ownZnode)) recordOwnApplied(zxid)
    if (otherZnode === undefined) {
      changedParents.set(path, null)
      if (!ownZnode.ephemeral) unreadableWrites.push({ path, zxid: ownZnode.mzxid })
    } else if (otherZnode === null || isRecreated(ownZnode, otherZnode)) {
      absentZnodes.set(path, ownZnode)
    } else {
      compare(path, ownZnode, otherZnode)
    }
  }

  function compare(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState): void {
    if (isSameZnode(ownZnode, otherZnode) && czxidOf(ownZnode) > 0n) sharedEpochs.add(epochOf(czxidOf(ownZnode)))
    if (isSameWrite(ownZnode, otherZnode) && ownZnode.mzxid > 0n) sharedEpochs.add(epochOf(ownZnode.mzxid))

    if (otherZnode.pzxid > ownZxid) changedParents.set(path, otherZnode.pzxid)
    else if (isInTailEpoch(otherZnode.pzxid)) parentsChangedInTail.set(path, otherZnode.pzxid)

    if (ownZnode.ephemeral) compareEphemeral(path, ownZnode, otherZnode)
    else comparePersistent(path, ownZnode, otherZnode)
  }

  function compareEphemeral(path: string, { created }: ZnodeState, otherZnode: ZnodeState): void {
    // The member must have deleted the persistent znode before it created an ephemeral at the same path.
    const isReplacement = !otherZnode.ephemeral && created !== null && created.zxid > czxidOf(otherZnode)
    if (isReplacement) newerWrites.push({ path, zxid: created.zxid })
  }

  function comparePersistent(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState): void {
    const hasOtherAcl = ownZnode.aversion === otherZnode.aversion && areUnequal(ownZnode.acl, otherZnode.acl)
    // A stat does not record when the ACL was set. With members in different epochs, one write may be uncommitted.
    const isConflictingAcl = hasOtherAcl && ownZnode.aversion > 0 && epochOf(ownZxid) !== epochOf(otherZxid)

    // Only the first difference counts. An ACL change has no zxid in the stat, so it gets the latest possible one.
    if (!includesLastWrite(ownZnode, otherZnode)) newerWrites.push({ path, zxid: ownZnode.mzxid })
    else if (ownZnode.aversion > otherZnode.aversion || isConflictingAcl) newerWrites.push({ path, zxid: ownZxid })
    else if (hasOtherAcl || hasOtherValue(ownZnode, otherZnode)) alteredPaths.push(path)
    else if (ownZnode.pzxid > otherZnode.pzxid) newerChildWrites.push({ path, zxid: ownZnode.pzxid })
    else if (hasOtherChecksum(ownZnode, otherZnode)) alteredPaths.push(path)
  }

  /**
   * Whether the other member's znode is not this member's, although it has the same path. `created` is null if only
   * changes are known. Those do not imply that the znode exists: a server logs and ignores changes to missing znodes.
   */
  function isRecreated(ownZnode: ZnodeState, { created }: ZnodeState): boolean {
    if (created === null) return ownZnode.created !== null
    const isCreatedAfterLastWrite = created.zxid > ownZnode.mzxid
    if (isCreatedAfterLastWrite) return true
    return ownZnode.created !== null && created.zxid > maxOf(ownZnode.created.zxid, ownZxid)
  }

  /** A deletion changes the pzxid of the nearest ancestor that remains. */
  function remainingAncestor(path: string): string {
    let ancestor = parentPath(path)
    while ((absentZnodes.has(ancestor) || vacantPaths.has(ancestor)) && ancestor !== '/') {
      ancestor = parentPath(ancestor)
    }
    return ancestor
  }

  /** Whether the other member changed the children of the remaining ancestor late enough to have deleted the znode. */
  function mayBeDeleted(path: string): boolean {
    const pzxid = changedParents.get(remainingAncestor(path))
    const isAncestorUnreadable = pzxid === null
    if (isAncestorUnreadable) return true
    return pzxid !== undefined && pzxid > czxidOf(absentZnodes.get(path)!)
  }

  /** The other member may have deleted the znode in an uncommitted tail, so it has not necessarily skipped a write. */
  const mayBeDeletedInTail = (path: string): boolean =>
    absentZnodes.has(path) && (parentsChangedInTail.get(remainingAncestor(path)) ?? 0n) > ownTailZxid

  /** Whether the other member has applied this zxid, or a later one of the same epoch. */
  const isPassed = (zxid: bigint): boolean => zxid <= (otherZxidByEpoch.get(epochOf(zxid)) ?? NO_ZXID)
  /**
   * Whether the other member went past a zxid. A later epoch does not show that, because the end of an epoch may never
   * have been committed. Epoch 0 is the exception: a standalone server commits everything that it logs.
   */
  const isSkipped = (zxid: bigint): boolean => isPassed(zxid) || (epochOf(zxid) === 0n && epochOf(otherZxid) > 0n)

  /** `deletedAt` is the zxid of the deletion in the other member's log, or NO_ZXID. */
  function judgeAbsence(path: string, { mzxid, ephemeral }: ZnodeState, deletedAt: bigint): Absence {
    if (deletedAt > mzxid) {
      const hasPassedDeletion = deletedAt <= ownZxid && epochOf(deletedAt) === epochOf(ownZxid)
      return hasPassedDeletion ? 'stale' : 'harmless'
    }
    if (!ephemeral) return mayBeDeleted(path) ? 'unproven' : 'missing'
    const shouldExist = !mayBeDeleted(path) && isPassed(mzxid) && !mayBeDeletedInTail(path)
    return shouldExist ? 'stale' : 'harmless'
  }

  return {
    absent: absentZnodes,
    add(path, ownZnode, otherZnode) {
      if (otherZnode != null) {
        for (const zxid of zxidsOf(otherZnode)) recordApplied(zxid)
      }
      if (ownZnode === null) addWithoutOwn(path, otherZnode)
      else addOwn(path, ownZnode, otherZnode)
    },
    result(deletions = new Map(), diverged = false) {
      const missingWrites = [...newerWrites]
      const unprovenWrites = [...unreadableWrites]
      let isStale = false
      for (const [path, znode] of absentZnodes) {
        const absence = judgeAbsence(path, znode, deletions.get(path) ?? NO_ZXID)
        if (absence === 'missing') missingWrites.push({ path, zxid: znode.mzxid })
        else if (absence === 'unproven') unprovenWrites.push({ path, zxid: znode.mzxid })
        else if (absence === 'stale') isStale = true
      }

      // An absent child is already reported itself, so its creation is not reported again for the parent.
      const creations = new Set([...absentZnodes.values()].map(({ created }) => created?.zxid))
      const unreportedChildWrites = newerChildWrites.filter(({ zxid }) => !creations.has(zxid))
      // Where the pzxid is unreliable, it shows a missing write only if the other member has not reached that zxid.
      missingWrites.push(...unreportedChildWrites.filter(({ zxid }) => exactPzxid || !isPassed(zxid)))

      const hasSkipped = missingWrites.some(({ path, zxid }) => isSkipped(zxid) && !mayBeDeletedInTail(path))
      const lastSharedZxid = [...sharedEpochs].map((epoch) => otherZxidByEpoch.get(epoch)!).reduce(maxOf, NO_ZXID)
      // An unproven write counts as applied only within the history that both members are known to share.
      const doubtfulWrites = unprovenWrites.filter(({ zxid }) => diverged || hasSkipped || zxid > lastSharedZxid)
      const lacking = [...missingWrites, ...doubtfulWrites]
      return {
        differs: hasSkipped || isStale || alteredPaths.length > 0,
        lacking,
        altered: alteredPaths,
        isLinked: sharedEpochs.size > 0,
      }
    },
  }
}
