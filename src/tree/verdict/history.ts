/*
 * Checks whether one member's writes are part of another member's history, by comparing two trees at any two zxids.
 *
 * A znode missing from the other tree was either deleted there or never replicated. It counts as deleted only if the
 * other member's log has the deletion, or if its history is known to include the write. For that, the trees must
 * share a write with its timestamp, so that its epoch number was not reused, and the other member must have reached the
 * write in that epoch or before it.
 */

import type { NodeStat } from '../../formats/snapshot/node.ts'
import { epochOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import { parentPath } from '../../support/znode-path.ts'

export interface ZnodeState extends Pick<NodeStat, 'mzxid' | 'pzxid' | 'version' | 'aversion'> {
  /** Null if the creation is unknown because only a later change to the znode could be read. */
  readonly created: { readonly zxid: bigint; readonly timeMs: bigint } | null
  readonly mtime: bigint
  readonly ephemeral: boolean
  /** A checksum of the value, the ACL and the stat except pzxid, if they were read. */
  readonly checksum?: string | undefined
  /** Fingerprints that do not depend on the stat, if the value and the ACL were read. */
  readonly value?: number | undefined
  readonly acl?: string | undefined
}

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
  add(path: string, own: ZnodeState | null, other: ZnodeState | null | undefined): void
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

const areUnequal = <T>(a: T | undefined, b: T | undefined): boolean => a !== undefined && b !== undefined && a !== b

const czxidOf = ({ created }: ZnodeState): bigint => created?.zxid ?? 0n
const zxidsOf = (znode: ZnodeState): readonly bigint[] => [czxidOf(znode), znode.mzxid, znode.pzxid]

function isSameWrite(own: ZnodeState, other: ZnodeState): boolean {
  return own.mzxid === other.mzxid && own.mtime === other.mtime
}

/** An unknown creation is assumed to be the same. */
function isSameZnode({ created }: ZnodeState, other: ZnodeState): boolean {
  return created === null || (created.zxid === other.created?.zxid && created.timeMs === other.created.timeMs)
}

/** Whether the other member has the last write to the value, or has overwritten it. */
function includesLastWrite(own: ZnodeState, other: ZnodeState): boolean {
  const isOverwritten = other.mzxid > own.mzxid && other.version > own.version
  return isSameZnode(own, other) && (isSameWrite(own, other) || isOverwritten)
}

function hasOtherValue(own: ZnodeState, other: ZnodeState): boolean {
  return isSameWrite(own, other) && areUnequal(own.value, other.value)
}

function hasOtherChecksum(own: ZnodeState, other: ZnodeState): boolean {
  const isSameStat = isSameWrite(own, other) && own.pzxid === other.pzxid && own.aversion === other.aversion
  return isSameStat && areUnequal(own.checksum, other.checksum)
}

export function historyTally({ ownZxid, otherZxid, exactPzxid }: HistoryOptions): HistoryTally {
  /** The highest zxid of each epoch that the other member is known to have applied. */
  const reached = new Map([[epochOf(otherZxid), otherZxid]])
  /** The highest zxid in the other member's last epoch that this member is known to have applied. */
  let ownReached = 0n
  /** The znodes whose children the other member has changed in its last epoch, with their pzxid. */
  const lastParents = new Map<string, bigint>()
  const sharedEpochs = new Set<bigint>()
  const absent = new Map<string, ZnodeState>()
  /** The paths that neither member has. A tree that was read from logs alone lacks the ancestors of its znodes. */
  const vacant = new Set<string>()
  /** The pzxid of znodes whose children have changed after `ownZxid`; null if the znode is unreadable. */
  const changedParents = new Map<string, bigint | null>()
  const newer: MissingWrite[] = []
  const newerChildren: MissingWrite[] = []
  const unread: MissingWrite[] = []
  const altered: string[] = []

  /** Only the last epoch of a lagging member can end with uncommitted writes, which this member correctly lacks. */
  const isInTailEpoch = (zxid: bigint): boolean =>
    epochOf(zxid) === epochOf(otherZxid) && epochOf(zxid) > 0n && epochOf(zxid) < epochOf(ownZxid)

  function recordApplied(zxid: bigint): void {
    reached.set(epochOf(zxid), maxOf(zxid, reached.get(epochOf(zxid)) ?? 0n))
  }

  function recordOwnApplied(zxid: bigint): void {
    if (isInTailEpoch(zxid)) ownReached = maxOf(ownReached, zxid)
  }

  /** Adds a path that this member lacks. */
  function addWithoutOwn(path: string, other: ZnodeState | null | undefined): void {
    if (other === null) vacant.add(path)
    else if (other !== undefined && other.pzxid > ownZxid) changedParents.set(path, other.pzxid)
  }

  function addOwn(path: string, own: ZnodeState, other: ZnodeState | null | undefined): void {
    for (const zxid of zxidsOf(own)) recordOwnApplied(zxid)
    if (other === undefined) {
      changedParents.set(path, null)
      if (!own.ephemeral) unread.push({ path, zxid: own.mzxid })
    } else if (other === null || isRecreated(own, other)) {
      absent.set(path, own)
    } else {
      compare(path, own, other)
    }
  }

  function compare(path: string, own: ZnodeState, other: ZnodeState): void {
    if (isSameZnode(own, other) && czxidOf(own) > 0n) sharedEpochs.add(epochOf(czxidOf(own)))
    if (isSameWrite(own, other) && own.mzxid > 0n) sharedEpochs.add(epochOf(own.mzxid))

    if (other.pzxid > ownZxid) changedParents.set(path, other.pzxid)
    else if (isInTailEpoch(other.pzxid)) lastParents.set(path, other.pzxid)

    if (own.ephemeral) compareEphemeral(path, own, other)
    else comparePersistent(path, own, other)
  }

  function compareEphemeral(path: string, { created }: ZnodeState, other: ZnodeState): void {
    // The member must have deleted the persistent znode before it created an ephemeral at the same path.
    const isReplacement = !other.ephemeral && created !== null && created.zxid > czxidOf(other)
    if (isReplacement) newer.push({ path, zxid: created.zxid })
  }

  function comparePersistent(path: string, own: ZnodeState, other: ZnodeState): void {
    const hasOtherAcl = own.aversion === other.aversion && areUnequal(own.acl, other.acl)
    // A stat does not record when the ACL was set. With members in different epochs, one write may be uncommitted.
    const isConflictingAcl = hasOtherAcl && own.aversion > 0 && epochOf(ownZxid) !== epochOf(otherZxid)

    if (!includesLastWrite(own, other)) newer.push({ path, zxid: own.mzxid })
    else if (own.aversion > other.aversion || isConflictingAcl) newer.push({ path, zxid: ownZxid })
    else if (hasOtherAcl || hasOtherValue(own, other)) altered.push(path)
    else if (own.pzxid > other.pzxid) newerChildren.push({ path, zxid: own.pzxid })
    else if (hasOtherChecksum(own, other)) altered.push(path)
  }

  /** A change alone does not imply that a znode exists: a server logs and ignores changes to missing znodes. */
  function isRecreated(own: ZnodeState, { created }: ZnodeState): boolean {
    if (created === null) return own.created !== null
    return created.zxid > own.mzxid || (own.created !== null && created.zxid > maxOf(own.created.zxid, ownZxid))
  }

  /** A deletion changes the pzxid of the nearest ancestor that remains. */
  function remainingAncestor(path: string): string {
    let ancestor = parentPath(path)
    while ((absent.has(ancestor) || vacant.has(ancestor)) && ancestor !== '/') ancestor = parentPath(ancestor)
    return ancestor
  }

  function mayBeDeleted(path: string): boolean {
    const pzxid = changedParents.get(remainingAncestor(path))
    return pzxid === null || (pzxid !== undefined && pzxid > czxidOf(absent.get(path)!))
  }

  /** The other member may have deleted the znode in an uncommitted tail, so it has not necessarily skipped a write. */
  const mayBeDeletedInTail = (path: string): boolean =>
    absent.has(path) && (lastParents.get(remainingAncestor(path)) ?? 0n) > ownReached

  const isPassed = (zxid: bigint): boolean => zxid <= (reached.get(epochOf(zxid)) ?? -1n)
  /** The end of an epoch may never have been committed, except in epoch 0: a standalone server commits all it logs. */
  const isSkipped = (zxid: bigint): boolean => isPassed(zxid) || (epochOf(zxid) === 0n && epochOf(otherZxid) > 0n)

  /** `deletedAt` is the zxid of the deletion in the other member's log, or -1. */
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
    absent,
    add(path, own, other) {
      if (other != null) {
        for (const zxid of zxidsOf(other)) recordApplied(zxid)
      }
      if (own === null) addWithoutOwn(path, other)
      else addOwn(path, own, other)
    },
    result(deletions = new Map(), diverged = false) {
      const missing = [...newer]
      const unproven = [...unread]
      let isStale = false
      for (const [path, znode] of absent) {
        const absence = judgeAbsence(path, znode, deletions.get(path) ?? -1n)
        if (absence === 'missing') missing.push({ path, zxid: znode.mzxid })
        else if (absence === 'unproven') unproven.push({ path, zxid: znode.mzxid })
        else if (absence === 'stale') isStale = true
      }

      // An absent child is already reported itself, so its creation is not reported again for the parent.
      const creations = new Set([...absent.values()].map(({ created }) => created?.zxid))
      missing.push(...newerChildren.filter(({ zxid }) => !creations.has(zxid) && (exactPzxid || !isPassed(zxid))))
      const hasSkipped = missing.some(({ path, zxid }) => isSkipped(zxid) && !mayBeDeletedInTail(path))
      const sharedTo = [...sharedEpochs].map((epoch) => reached.get(epoch)!).reduce(maxOf, -1n)
      const lacking = [...missing, ...unproven.filter(({ zxid }) => diverged || hasSkipped || zxid > sharedTo)]
      return {
        differs: hasSkipped || isStale || altered.length > 0,
        lacking,
        altered,
        isLinked: sharedEpochs.size > 0,
      }
    },
  }
}
