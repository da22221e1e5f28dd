/*
 * Compares the trees of two members znode by znode, and collects the evidence that history.ts judges.
 *
 * "Own" and "this member" refer to the member whose writes are looked for, and "other" to the member that should have
 * them. If the other member is in an older epoch, its "tail" is the end of that epoch, which may never have been
 * committed. A znode has the zxids of its creation (czxid), its last value (mzxid) and its last child change (pzxid).
 */

import { epochOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import type { MissingWrite } from './history.ts'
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

export class HistoryEvidence {
  readonly ownZxid: bigint
  readonly otherZxid: bigint
  /** The highest zxid of each epoch that the other member is known to have applied. */
  readonly otherZxidByEpoch = new Map<bigint, bigint>()
  /** The highest zxid in the other member's last epoch that this member is known to have applied. */
  ownTailZxid = 0n
  /** The znodes whose children the other member has changed in its last epoch, with their pzxid. */
  readonly parentsChangedInTail = new Map<string, bigint>()
  /** The epochs in which both members have the same write. */
  readonly sharedEpochs = new Set<bigint>()
  /** This member's znodes that the other member lacks or has recreated. */
  readonly absentZnodes = new Map<string, ZnodeState>()
  /** The paths that neither member has. A tree that was read from logs alone lacks the ancestors of its znodes. */
  readonly vacantPaths = new Set<string>()
  /** The pzxid of znodes whose children have changed after `ownZxid`; null if the znode is unreadable. */
  readonly changedParents = new Map<string, bigint | null>()
  /** This member's writes that the other member's copy of the znode does not include. */
  readonly newerWrites: MissingWrite[] = []
  /** The same for changes to a list of children. */
  readonly newerChildWrites: MissingWrite[] = []
  /** This member's writes to persistent znodes that are unreadable on the other member. */
  readonly unreadableWrites: MissingWrite[] = []
  readonly alteredPaths: string[] = []

  constructor(ownZxid: bigint, otherZxid: bigint) {
    this.ownZxid = ownZxid
    this.otherZxid = otherZxid
    this.otherZxidByEpoch.set(epochOf(otherZxid), otherZxid)
  }

  /** A state is null if the member lacks the znode, and undefined if the znode is unreadable. */
  add(path: string, ownZnode: ZnodeState | null, otherZnode: ZnodeState | null | undefined): void {
    if (otherZnode != null) {
      for (const zxid of zxidsOf(otherZnode)) this.recordOtherApplied(zxid)
    }
    if (ownZnode === null) this.addWithoutOwn(path, otherZnode)
    else this.addOwn(path, ownZnode, otherZnode)
  }

  /** Only the last epoch of a lagging member can end with uncommitted writes, which this member correctly lacks. */
  private isInTailEpoch(zxid: bigint): boolean {
    return epochOf(zxid) === epochOf(this.otherZxid) && epochOf(zxid) > 0n && epochOf(zxid) < epochOf(this.ownZxid)
  }

  private recordOtherApplied(zxid: bigint): void {
    this.otherZxidByEpoch.set(epochOf(zxid), maxOf(zxid, this.otherZxidByEpoch.get(epochOf(zxid)) ?? 0n))
  }

  private recordOwnApplied(zxid: bigint): void {
    if (this.isInTailEpoch(zxid)) this.ownTailZxid = maxOf(this.ownTailZxid, zxid)
  }

  /** Adds a path that this member lacks. */
  private addWithoutOwn(path: string, otherZnode: ZnodeState | null | undefined): void {
    if (otherZnode === null) {
      this.vacantPaths.add(path)
    } else if (otherZnode !== undefined && otherZnode.pzxid > this.ownZxid) {
      this.changedParents.set(path, otherZnode.pzxid)
    }
  }

  private addOwn(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState | null | undefined): void {
    for (const zxid of zxidsOf(ownZnode)) this.recordOwnApplied(zxid)
    if (otherZnode === undefined) {
      this.changedParents.set(path, null)
      if (!ownZnode.ephemeral) this.unreadableWrites.push({ path, zxid: ownZnode.mzxid })
    } else if (otherZnode === null || this.isRecreated(ownZnode, otherZnode)) {
      this.absentZnodes.set(path, ownZnode)
    } else {
      this.compare(path, ownZnode, otherZnode)
    }
  }

  private compare(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState): void {
    if (isSameZnode(ownZnode, otherZnode) && czxidOf(ownZnode) > 0n) this.sharedEpochs.add(epochOf(czxidOf(ownZnode)))
    if (isSameWrite(ownZnode, otherZnode) && ownZnode.mzxid > 0n) this.sharedEpochs.add(epochOf(ownZnode.mzxid))

    if (otherZnode.pzxid > this.ownZxid) this.changedParents.set(path, otherZnode.pzxid)
    else if (this.isInTailEpoch(otherZnode.pzxid)) this.parentsChangedInTail.set(path, otherZnode.pzxid)

    if (ownZnode.ephemeral) this.compareEphemeral(path, ownZnode, otherZnode)
    else this.comparePersistent(path, ownZnode, otherZnode)
  }

  private compareEphemeral(path: string, { created }: ZnodeState, otherZnode: ZnodeState): void {
    // The member must have deleted the persistent znode before it created an ephemeral at the same path.
    const isReplacement = !otherZnode.ephemeral && created !== null && created.zxid > czxidOf(otherZnode)
    if (isReplacement) this.newerWrites.push({ path, zxid: created.zxid })
  }

  private comparePersistent(path: string, ownZnode: ZnodeState, otherZnode: ZnodeState): void {
    const hasOtherAcl = ownZnode.aversion === otherZnode.aversion && areUnequal(ownZnode.acl, otherZnode.acl)
    // A stat does not record when the ACL was set. With members in different epochs, one write may be uncommitted.
    const isConflictingAcl = hasOtherAcl && ownZnode.aversion > 0 && epochOf(this.ownZxid) !== epochOf(this.otherZxid)

    // Only the first difference counts. An ACL change has no zxid in the stat, so it gets the latest possible one.
    if (!includesLastWrite(ownZnode, otherZnode)) {
      this.newerWrites.push({ path, zxid: ownZnode.mzxid })
    } else if (ownZnode.aversion > otherZnode.aversion || isConflictingAcl) {
      this.newerWrites.push({ path, zxid: this.ownZxid })
    } else if (hasOtherAcl || hasOtherValue(ownZnode, otherZnode)) {
      this.alteredPaths.push(path)
    } else if (ownZnode.pzxid > otherZnode.pzxid) {
      this.newerChildWrites.push({ path, zxid: ownZnode.pzxid })
    } else if (hasOtherChecksum(ownZnode, otherZnode)) {
      this.alteredPaths.push(path)
    }
  }

  /**
   * Whether the other member's znode is not this member's, although it has the same path. `created` is null if only
   * changes are known. Those do not imply that the znode exists: a server logs and ignores changes to missing znodes.
   */
  private isRecreated(ownZnode: ZnodeState, { created }: ZnodeState): boolean {
    if (created === null) return ownZnode.created !== null
    const isCreatedAfterLastWrite = created.zxid > ownZnode.mzxid
    if (isCreatedAfterLastWrite) return true
    return ownZnode.created !== null && created.zxid > maxOf(ownZnode.created.zxid, this.ownZxid)
  }
}
