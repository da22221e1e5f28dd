/*
 * Finds the lost ACLs of a restored tree. A znode stores only a reference to its ACL, which is lost if neither the
 * snapshot nor a log defines that reference.
 */

import { OPEN_ACL_REF } from '../../../formats/snapshot/acls.ts'
import type { Tree } from '../../../tree/tree.ts'
import type { RestoreRisk } from './risks.ts'

/** Maps each ACL reference that no file defines to the number of znodes that use it. */
export function undefinedAcls({ kernel }: Tree, aclOf: (row: number) => bigint): ReadonlyMap<bigint, number> {
  const znodesByRef = new Map<bigint, number>()
  // Without ACL edits, `aclOf` is the kernel's own lookup, so the kernel can answer without the loop below.
  const isUnedited = aclOf === kernel.aclId
  if (isUnedited && !kernel.hasUndefinedAcl()) return znodesByRef
  const acls = kernel.acls()
  for (const row of kernel.rows()) {
    const ref = aclOf(row)
    if (ref !== OPEN_ACL_REF && !acls.has(ref)) znodesByRef.set(ref, (znodesByRef.get(ref) ?? 0) + 1)
  }
  return znodesByRef
}

/** Servers of 3.8.4, 3.9.2 and later exit with "Failed to fetch acls for" once a transaction touches such a znode. */
export function aclRisks(acls: ReadonlyMap<bigint, number>): readonly RestoreRisk[] {
  return [...acls].map(([acl, znodes]) => {
    const subject = znodes === 1 ? '1 znode has' : `${znodes} znodes have`
    const why = `${subject} ACL ${acl}, which no file defines; servers fail on undefined ACLs`
    return { code: 'refused.acls-lost', why, counterexample: { acl }, missing: null }
  })
}
