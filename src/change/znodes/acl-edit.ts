/* Edits and compares the permissions of single identities in an ACL. */

import { PERM } from '../../formats/txnlog/perms.ts'
import { type AclPattern, isHashless } from './acl.ts'
import type { Acl } from './model.ts'

export interface AclEdit {
  /** Applied first. A pattern without permissions removes all of them. */
  readonly remove: readonly AclPattern[]
  /** With `like`, an entry is added only to the ACLs that have that identity, by default with its permissions. */
  readonly add: readonly (AclPattern & { readonly like?: AclPattern | undefined })[]
}

function matches(pattern: AclPattern, { scheme, id }: Acl): boolean {
  return pattern.scheme === scheme && (isHashless(pattern) ? id.startsWith(`${pattern.id}:`) : pattern.id === id)
}

export const permsIn = (acl: readonly Acl[], identity: AclPattern): number =>
  acl.reduce((perms, entry) => (matches(identity, entry) ? perms | entry.perms : perms), 0)

/** The other entries keep their order. The result may be empty. */
export function editAcl(acl: readonly Acl[], { remove, add }: AclEdit): readonly Acl[] {
  const result = acl.flatMap((entry) => {
    const patterns = remove.filter((pattern) => matches(pattern, entry))
    const perms = patterns.reduce((rest, pattern) => rest & ~(pattern.perms ?? PERM.all), entry.perms)
    const losesAllPerms = patterns.length > 0 && perms === 0
    return losesAllPerms ? [] : { ...entry, perms }
  })

  for (const addition of add) {
    const { like, scheme, id } = addition
    const lacksModelIdentity = like !== undefined && !acl.some((entry) => matches(like, entry))
    if (lacksModelIdentity) continue

    const perms = addition.perms ?? permsIn(acl, like!)
    const existingEntry = result.find((entry) => matches({ scheme, id }, entry))
    if (existingEntry === undefined) {
      result.push({ perms, scheme, id })
    } else {
      // An identity may have several entries, so only the permissions that none of them grants are added.
      existingEntry.perms |= perms & ~permsIn(result, existingEntry)
    }
  }
  return result
}

/** The permissions that each identity has in `acl` and lacks in `other`. */
export function aclDifference(acl: readonly Acl[], other: readonly Acl[]): readonly Acl[] {
  const extraEntries = editAcl(acl, { remove: other, add: [] })
  // Adding the entries to an empty ACL merges those of the same identity.
  const mergedEntries = editAcl([], { remove: [], add: extraEntries })
  return mergedEntries.filter(({ perms }) => perms !== 0)
}

/** Reverts an edit in an ACL that may have changed since. Undefined if one of the edited identities has changed. */
export function revertEdit(
  acl: readonly Acl[],
  before: readonly Acl[],
  after: readonly Acl[],
): readonly Acl[] | undefined {
  const edit = { remove: aclDifference(after, before), add: aclDifference(before, after) }
  const isAsIn = (state: readonly Acl[]): boolean =>
    [...edit.remove, ...edit.add].every((identity) => permsIn(acl, identity) === permsIn(state, identity))
  return isAsIn(after) || isAsIn(before) ? editAcl(acl, edit) : undefined
}
