import { textOf } from '../../../formats/txnlog/filter.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'

/** The permission bits that an ACL grants to world:anyone. */
export function worldPerms(acl: AclList | undefined): number {
  let granted = 0
  for (const { perms, scheme, id } of acl ?? []) {
    if (scheme !== null && id !== null && textOf(scheme) === 'world' && textOf(id) === 'anyone') granted |= perms
  }
  return granted
}
