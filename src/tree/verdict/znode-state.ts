/* One member's state of a znode, and its comparison with another member's. */

import type { NodeStat } from '../../formats/snapshot/node.ts'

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

/** A fingerprint that was not read differs from nothing. */
export const areUnequal = <T>(a: T | undefined, b: T | undefined): boolean =>
  a !== undefined && b !== undefined && a !== b

export const czxidOf = ({ created }: ZnodeState): bigint => created?.zxid ?? 0n
export const zxidsOf = (znode: ZnodeState): readonly bigint[] => [czxidOf(znode), znode.mzxid, znode.pzxid]

export function isSameWrite(ownZnode: ZnodeState, otherZnode: ZnodeState): boolean {
  return ownZnode.mzxid === otherZnode.mzxid && ownZnode.mtime === otherZnode.mtime
}

/** An unknown creation is assumed to be the same. */
export function isSameZnode({ created }: ZnodeState, otherZnode: ZnodeState): boolean {
  return created === null || (created.zxid === otherZnode.created?.zxid && created.timeMs === otherZnode.created.timeMs)
}

/** Whether the other member has the last write to the value, or has overwritten it. */
export function includesLastWrite(ownZnode: ZnodeState, otherZnode: ZnodeState): boolean {
  const isOverwritten = otherZnode.mzxid > ownZnode.mzxid && otherZnode.version > ownZnode.version
  return isSameZnode(ownZnode, otherZnode) && (isSameWrite(ownZnode, otherZnode) || isOverwritten)
}

export function hasOtherValue(ownZnode: ZnodeState, otherZnode: ZnodeState): boolean {
  return isSameWrite(ownZnode, otherZnode) && areUnequal(ownZnode.value, otherZnode.value)
}

export function hasOtherChecksum(ownZnode: ZnodeState, otherZnode: ZnodeState): boolean {
  const isSameStat =
    isSameWrite(ownZnode, otherZnode) &&
    ownZnode.pzxid === otherZnode.pzxid &&
    ownZnode.aversion === otherZnode.aversion
  return isSameStat && areUnequal(ownZnode.checksum, otherZnode.checksum)
}
