/*
 * Lets the znodes of a damaged snapshot and of the older tree share one ACL table. A znode refers to its ACL (`list`)
 * by a number, which is called `ref` in the snapshot and `id` in the older tree.
 */

import { decodeAcls, encodeAcls } from '../../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { maxOf } from '../../../support/bigint.ts'
import type { SalvagedContent } from './content.ts'
import type { OlderReplay } from './older.ts'

/** Maps the older tree's ACLs to the references of the damaged snapshot, appending those that it lacks. */
export function olderContent(
  { restored: { tree, sources } }: OlderReplay,
  lists: SalvagedContent['lists'],
): Pick<SalvagedContent, 'lists' | 'older'> {
  const { kernel } = tree
  const olderAcls = kernel.acls()
  const mergedLists = [...lists]
  // References are specific to each file, so ACLs are matched by content.
  const refByContent = new Map(mergedLists.map(([ref, list]) => [contentKey(list), ref]))
  let lastRef = mergedLists.map(([ref]) => ref).reduce(maxOf, 0n)
  const refById = new Map<bigint, bigint>()
  for (const [id, bytes] of olderAcls) {
    const list = decodeAcls(bytes)
    let ref = refByContent.get(contentKey(list))
    if (ref === undefined) {
      lastRef++
      ref = lastRef
      mergedLists.push([ref, list])
      refByContent.set(contentKey(list), ref)
    }
    refById.set(id, ref)
  }
  return {
    lists: mergedLists,
    older: { tree, sources, aclOf: (row) => refById.get(kernel.aclId(row)) ?? kernel.aclId(row) },
  }
}

function contentKey(list: AclList): string {
  return Buffer.from(encodeAcls(list)).toString('latin1')
}
