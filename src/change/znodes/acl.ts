/* Formats and compares ACLs. */

import { PERM, permsText } from '../../formats/txnlog/perms.ts'
import type { Acl } from './model.ts'

export const OPEN: readonly Acl[] = [{ perms: PERM.all, scheme: 'world', id: 'anyone' }]

/** In the order of their bits. */
const LETTERS = 'rwcda'

/** Undefined for anything but the letters c, d, r, w and a. */
export function permsOf(letters: string): number | undefined {
  let perms = 0
  for (const letter of letters.toLowerCase()) {
    const bit = LETTERS.indexOf(letter)
    if (bit === -1) return undefined
    perms |= 1 << bit
  }
  return perms
}

/** An identity, with or without permissions. The id of a digest may be a user alone, which stands for any hash. */
export type AclPattern = Omit<Acl, 'perms'> & { readonly perms?: number | undefined }

export const isHashless = ({ scheme, id }: AclPattern): boolean => scheme === 'digest' && !id.includes(':')

const digestUser = (id: string): string => id.split(':', 1)[0]!

/** `scheme:id`, without the hash of a digest. */
export const identityText = ({ scheme, id }: AclPattern): string =>
  `${scheme}:${scheme === 'digest' ? digestUser(id) : id}`

/** Password hashes are left out, because plans are printed and stored in journals. */
export function aclSummary(acl: readonly Acl[]): string {
  const idText = (entry: Acl) =>
    entry.scheme === 'digest' && !isMaskedEntry(entry) ? `${digestUser(entry.id)}:(hash)` : entry.id
  return acl.map((entry) => `${entry.scheme}:${idText(entry)}:${permsText(entry.perms)}`).join(',')
}

/** A server replaces the hash with x for a caller without ADMIN permission. */
const isMaskedEntry = ({ scheme, id }: Acl): boolean => scheme === 'digest' && id.endsWith(':x')

export const isMasked = (acl: readonly Acl[]): boolean => acl.some(isMaskedEntry)

/** Drops the masked entries. An ACL cannot be empty, so if all are masked they are kept, and match no identity. */
export function withoutMasked(acl: readonly Acl[]): readonly Acl[] {
  const rest = acl.filter((entry) => !isMaskedEntry(entry))
  const areAllMasked = rest.length === 0
  const isNoneMasked = rest.length === acl.length
  return areAllMasked || isNoneMasked ? acl : rest
}

function sameEntry(a: Acl, b: Acl): boolean {
  if (a.perms !== b.perms || a.scheme !== b.scheme) return false
  if (a.id === b.id) return true
  return (isMaskedEntry(a) || isMaskedEntry(b)) && digestUser(a.id) === digestUser(b.id)
}

function sameSets(a: readonly Acl[], b: readonly Acl[], same: (a: Acl, b: Acl) => boolean): boolean {
  return a.every((x) => b.some((y) => same(x, y))) && b.every((y) => a.some((x) => same(x, y)))
}

/** Ignores order and duplicates. A masked hash equals any hash of the same user. */
export const sameAcl = (a: readonly Acl[], b: readonly Acl[]): boolean => sameSets(a, b, sameEntry)

/** Whether `stored` can result from writing `sent`. A server replaces an `auth` entry with the caller's identities. */
export function isStoredAs(sent: readonly Acl[], stored: readonly Acl[]): boolean {
  // A server does not count world and ip as authenticated identities, so `auth` never expands to them.
  const expandsTo = (sentEntry: Acl, storedEntry: Acl): boolean =>
    sentEntry.scheme === 'auth' &&
    sentEntry.perms === storedEntry.perms &&
    !['world', 'ip'].includes(storedEntry.scheme)
  return sameSets(sent, stored, (a, b) => sameEntry(a, b) || expandsTo(a, b))
}
