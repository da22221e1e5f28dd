/* Evidence from the trees themselves: which members differ, and which of them has a write that another lacks. */
import type { NodeStat } from '../../formats/snapshot/node.ts'

/** One member's copy of a znode. */
export interface ZnodeVersion extends Pick<NodeStat, 'czxid' | 'mzxid' | 'pzxid' | 'aversion'> {
  readonly ephemeral?: boolean
  /** Two ensembles can use the same zxid for different writes, which then differ only in their timestamps. */
  readonly ctime?: bigint
  /** Fingerprints of the value with its time, and of the ACL. */
  readonly value?: string
  readonly acl?: string
  /** A fingerprint of everything that was compared: the value, the ACL and the other stat fields. */
  readonly content: string
}

/** A copy, null if the member does not have the znode, or undefined if the member's copy could not be read. */
export type ZnodeCopy = ZnodeVersion | null | undefined

export interface TreeEvidence {
  /** The members whose trees were read. */
  readonly members: readonly string[]
  /** Each member had applied this zxid when its tree was read. */
  readonly zxid: bigint
  /** False if any part was skipped or unreadable. Such a comparison can prove a difference, but not equality. */
  readonly complete: boolean
  /** `differing[a][b]` is the number of znodes that differ between `members[a]` and `members[b]`. */
  readonly differing: readonly (readonly number[])[]
  /** `exclusive[a][b]` is the number of znodes in which `members[a]` has a write that `members[b]` lacks. */
  readonly exclusive: readonly (readonly number[])[]
}

export interface TreeTally {
  /**
   * Counts one znode, with the copies in the order of the members. Equal znodes need not be added. `ancestorPzxids` has
   * the pzxid of the nearest ancestor that each member has, where it is known.
   */
  add(copies: readonly ZnodeCopy[], ancestorPzxids?: readonly (bigint | undefined)[]): void
  evidence(zxid: bigint, complete: boolean): TreeEvidence
}

/** Collects the differences between trees in constant memory. */
export function treeTally(members: readonly string[]): TreeTally {
  const differing = members.map(() => members.map(() => 0))
  const exclusive = members.map(() => members.map(() => 0))
  return {
    add(copies, ancestorPzxids = []) {
      for (const [a, ownCopy] of copies.entries()) {
        for (const [b, otherCopy] of copies.entries()) {
          // An unreadable copy (undefined) proves nothing, whereas a missing znode (null) is a difference.
          if (ownCopy === undefined || otherCopy === undefined || isSameCopy(ownCopy, otherCopy)) continue
          differing[a]![b]!++
          if (hasExclusiveWriteOrDelete(ownCopy, otherCopy, ancestorPzxids[a])) exclusive[a]![b]!++
        }
      }
    },
    evidence: (zxid, complete) => ({ members, zxid, complete, differing, exclusive }),
  }
}

/**
 * Whether the member with `ownCopy` may have a write or a deletion that the other member lacks. Null stands for a
 * missing znode. The copies must differ, so at most one of them is null.
 */
function hasExclusiveWriteOrDelete(
  ownCopy: ZnodeVersion | null,
  otherCopy: ZnodeVersion | null,
  ancestorPzxid: bigint | undefined,
): boolean {
  return ownCopy === null ? mayHaveDeleted(otherCopy!, ancestorPzxid) : hasExclusiveWrite(ownCopy, otherCopy)
}

function isSameCopy(a: ZnodeVersion | null, b: ZnodeVersion | null): boolean {
  if (a === null || b === null) return a === b
  return (
    a.czxid === b.czxid &&
    a.mzxid === b.mzxid &&
    a.pzxid === b.pzxid &&
    a.aversion === b.aversion &&
    a.content === b.content
  )
}

/**
 * Whether replacing the first copy may lose a write. A znode that the other member lacks always counts, because a
 * tree does not show whether this member missed the deletion or the other one missed the creation. A different value or
 * ACL with the same stat counts too: either copy may be corrupt, and a snapshot sync can spread it to a majority.
 */
export function hasExclusiveWrite(ownCopy: ZnodeVersion, otherCopy: ZnodeVersion | null): boolean {
  if (otherCopy === null || ownCopy.czxid !== otherCopy.czxid || ownCopy.ctime !== otherCopy.ctime) return true
  if (ownCopy.mzxid === otherCopy.mzxid && ownCopy.value !== otherCopy.value) return true
  if (ownCopy.aversion === otherCopy.aversion && ownCopy.acl !== otherCopy.acl) return true
  return ownCopy.mzxid > otherCopy.mzxid || ownCopy.pzxid > otherCopy.pzxid || ownCopy.aversion > otherCopy.aversion
}

/**
 * Whether a member that lacks the znode may have deleted it, which also counts as a write. `lastZxid` is the latest
 * zxid at which the deletion could have happened, or undefined if that is unknown. An ephemeral znode never counts,
 * because every member deletes it when its session ends.
 */
export function mayHaveDeleted(
  znode: Pick<ZnodeVersion, 'czxid' | 'ephemeral'>,
  lastZxid: bigint | undefined,
): boolean {
  return znode.ephemeral !== true && (lastZxid === undefined || lastZxid > znode.czxid)
}
