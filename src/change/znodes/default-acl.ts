/*
 * The ACL of a znode for which the user has named none. Servers do not inherit ACLs, so an open znode below a protected
 * one can be read by every client that knows its path.
 */

import { PERM } from '../../formats/txnlog/perms.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import type { ExistingAncestor } from './access-notes.ts'
import { isMasked, OPEN } from './acl.ts'
import { permsIn } from './acl-edit.ts'
import type { Acl } from './model.ts'

/** The permissions of a client without a login. */
export const anonymousPerms = (acl: readonly Acl[]): number => permsIn(acl, { scheme: 'world', id: 'anyone' })

/** A server hides an ACL only from a client that it does not let read, so an unreadable ACL protects its znode too. */
export const isProtected = (acl: readonly Acl[] | undefined): boolean =>
  acl === undefined || (anonymousPerms(acl) & PERM.read) === 0

/** The ACL of a protected ancestor, or else the open one. Undefined if that ACL is unreadable or masked. */
export function defaultAcl({ acl }: ExistingAncestor): readonly Acl[] | undefined {
  if (!isProtected(acl)) return OPEN
  return acl === undefined || isMasked(acl) ? undefined : acl
}

export function hiddenAclRefusal(path: string, ancestor: string): Refusal {
  const why = `cannot give ${path} the ACL of the protected ${ancestor}: the server does not show all of that ACL to this session. Log in with ADMIN permission on ${ancestor}, or choose an ACL with the --acl of create or cp`
  return refusal('masked-acl', why)
}

/** Whether `acl` grants no identity a permission that it lacks in `other`. */
function grantsNoMoreThan(acl: readonly Acl[], other: readonly Acl[]): boolean {
  return acl.every((entry) => (entry.perms & ~(permsIn(other, entry) | anonymousPerms(other))) === 0)
}

/**
 * The ACL of an existing znode after a copy onto it, which grants no identity more than before. Undefined if that ACL would
 * publish a protected value.
 */
export function aclAfterCopy(source: readonly Acl[], target: readonly Acl[]): readonly Acl[] | undefined {
  if (grantsNoMoreThan(source, target)) return source
  return isProtected(source) && !isProtected(target) ? undefined : target
}
