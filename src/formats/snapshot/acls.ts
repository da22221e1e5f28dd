/*
 * acls  => count:int (ref:long list)*                               ReferenceCountedACLCache.serialize; all releases
 *   list => count:int ACL*                                          -1: null, which prevents server startup
 *
 * Znodes identify an ACL by its reference. -1 is never in the table and means the open ACL (world:anyone, all
 * permissions). A negative table count is treated as zero.
 */

import { PERM } from '../txnlog/perms.ts'
import type { AclList } from '../txnlog/types.ts'

export const OPEN_ACL_REF = -1n

export const OPEN_ACL: AclList = [{ perms: PERM.all, scheme: Buffer.from('world'), id: Buffer.from('anyone') }]

/** Replaces a lost ACL. It admits only the superuser. */
export const CLOSED_ACL: AclList = [{ perms: 0, scheme: Buffer.from('world'), id: Buffer.from('anyone') }]

/** The ACLs of a snapshot by reference. */
export interface AclTable {
  /** The number of stored entries. */
  readonly count: number
  /** Undefined for a reference that the table does not define. */
  list(ref: bigint): AclList | undefined
  refs(): Iterable<bigint>
}

export function aclTable(entries: readonly (readonly [ref: bigint, list: AclList])[]): AclTable {
  const lists = new Map(entries)
  return {
    count: entries.length,
    list: (ref) => (ref === OPEN_ACL_REF ? OPEN_ACL : lists.get(ref)),
    refs: () => lists.keys(),
  }
}
