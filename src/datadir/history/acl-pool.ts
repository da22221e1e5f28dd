import { textOf } from '../../formats/txnlog/filter.ts'
import { copyAcls } from '../../formats/txnlog/txn/acl.ts'
import type { AclList, Text } from '../../formats/txnlog/types.ts'

/** Interns ACLs, because most znodes share a few of them. */
export function aclPool(): (acl: AclList) => AclList {
  const pool = new Map<string, AclList>()
  return (acl) => {
    if (acl === null) return null
    let key = ''
    for (const { perms, scheme, id } of acl) key += `${perms},${fieldKey(scheme)},${fieldKey(id)};`
    const pooledAcl = pool.get(key)
    if (pooledAcl !== undefined) return pooledAcl
    const copy = copyAcls(acl)
    if (pool.size < MAX_ACLS) pool.set(key, copy)
    return copy
  }
}

/** The length keeps a separator within the text from matching another ACL. */
function fieldKey(field: Text): string {
  if (field === null) return ''
  const text = textOf(field)
  return `${text.length}:${text}`
}

const MAX_ACLS = 10_000
