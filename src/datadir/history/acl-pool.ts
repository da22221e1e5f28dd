import { textOf } from '../../formats/txnlog/filter.ts'
import { copyAcls } from '../../formats/txnlog/txn/acl.ts'
import type { AclList } from '../../formats/txnlog/types.ts'

/** Interns ACLs, because most znodes share a few of them. */
export function aclPool(): (acl: AclList) => AclList {
  const pool = new Map<string, AclList>()
  return (acl) => {
    if (acl === null) return null
    const copy = copyAcls(acl)
    const key = JSON.stringify(copy.map(({ perms, scheme, id }) => [perms, scheme && textOf(scheme), id && textOf(id)]))
    const pooledAcl = pool.get(key)
    if (pooledAcl === undefined && pool.size < MAX_ACLS) pool.set(key, copy)
    return pooledAcl ?? copy
  }
}

const MAX_ACLS = 10_000
