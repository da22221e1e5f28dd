/* Parses, formats and compares ACLs. */
import { permsText } from '../../formats/txnlog/perms.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Acl } from './model.ts'

export const PERM = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const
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

/** Parses zkCli's syntax `scheme:id:perms,…`. An id may contain colons and commas. Throws `usage`. */
export function parseAcl(text: string): readonly Acl[] {
  const entries = text.trim().split(/(?<=:[a-z]*)\s*[,\n]\s*(?=[\w-]+:)/i)
  return entries.map((entry, index) => {
    // The entry is not repeated in the message, because it may hold a password.
    const invalid = (cause: string, hint?: string) =>
      new ZkopsError('usage', `invalid ACL entry ${index + 1}: ${cause}`, { hint })
    const [, scheme, id = '', letters] = /^([\w-]+):(?:(.*):)?([^:]*)$/s.exec(entry) ?? []
    const perms = letters === undefined ? undefined : permsOf(letters)
    if (scheme === undefined || perms === undefined || (id === '' && scheme !== 'auth')) {
      throw invalid('expected scheme:id:perms, such as world:anyone:r, with perms from c, d, r, w and a')
    }
    if (scheme === 'world' && id !== 'anyone') throw invalid('the only id of the scheme world is "anyone"')
    if (scheme === 'digest' && !/^[^:]+:[A-Za-z0-9+/]{22,}={0,2}$/.test(id)) {
      throw invalid(
        'expected digest:USER:HASH:PERMS, where HASH is the Base64 digest of USER:PASSWORD',
        'To grant access to the user who runs the command, pass --auth-user and the entry auth::cdrwa.',
      )
    }
    return { perms, scheme, id: scheme === 'auth' ? '' : id }
  })
}

const digestUser = (id: string): string => id.slice(0, id.indexOf(':'))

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
  return rest.length === 0 || rest.length === acl.length ? acl : rest
}

function sameEntry(a: Acl, b: Acl): boolean {
  if (a.perms !== b.perms || a.scheme !== b.scheme) return false
  return a.id === b.id || ((isMaskedEntry(a) || isMaskedEntry(b)) && digestUser(a.id) === digestUser(b.id))
}

function sameSets(a: readonly Acl[], b: readonly Acl[], same: (a: Acl, b: Acl) => boolean): boolean {
  return a.every((x) => b.some((y) => same(x, y))) && b.every((y) => a.some((x) => same(x, y)))
}

/** Ignores order and duplicates. A masked hash equals any hash of the same user. */
export const sameAcl = (a: readonly Acl[], b: readonly Acl[]): boolean => sameSets(a, b, sameEntry)

/** Whether `stored` can result from writing `sent`. A server replaces an `auth` entry with the caller's identities. */
export function isStoredAs(sent: readonly Acl[], stored: readonly Acl[]): boolean {
  const expands = (x: Acl, y: Acl) => x.scheme === 'auth' && x.perms === y.perms && !['world', 'ip'].includes(y.scheme)
  return sameSets(sent, stored, (x, y) => sameEntry(x, y) || expands(x, y))
}
