/*
 * Parses and validates the ACLs that users write, in zkCli's syntax. A pattern is an entry that may lack its
 * permissions or the hash of its digest.
 */

import { ZkopsError } from '../../support/errors.ts'
import { type AclPattern, isHashless, permsOf } from './acl.ts'
import type { Acl } from './model.ts'
import { looksReversed, SUBJECT_COMMAND, subjectFault } from './x509-name.ts'

/** An id may contain commas, so a comma ends an entry only between `:perms` and `scheme:`, or before a built-in scheme. */
const SEPARATOR_AFTER_PERMS = /(?<=:[a-z]*)\s*[,\n]\s*(?=[\w-]+:)/
const SEPARATOR_BEFORE_SCHEME = /,(?=(?:world|auth|digest|sasl|ip|x509):)/
const ENTRY_SEPARATOR = new RegExp(`${SEPARATOR_AFTER_PERMS.source}|${SEPARATOR_BEFORE_SCHEME.source}`, 'i')
/** `scheme:id` with optional `:perms`. In `ip:::1:rw`, the id is `::1`. */
const ENTRY = /^(?<scheme>[\w-]+):(?<id>.*?)(?::(?<letters>[cdrwa]*))?$/is
/** `auth:cdrwa`, which is short for `auth::cdrwa`. */
const SHORT_AUTH_ENTRY = /^(?<scheme>auth):(?<letters>[cdrwa]+)$/i
/** A user, optionally with a Base64 hash of at least 128 bits. */
const DIGEST_ID = /^[^:]+(:[A-Za-z0-9+/]{22,}={0,2})?$/

const ENTRY_FORM = 'expected scheme:id:perms, such as world:anyone:r, with perms from c, d, r, w and a'
const DIGEST_FORM = 'expected digest:USER:HASH:PERMS, where HASH is the Base64 digest of USER:PASSWORD'
const DIGEST_HINT =
  'With "znode setacl", leave out the hash and pass --digest-password-file. In a whole ACL, auth::cdrwa stands for your own login. To compute a hash, run: printf %s USER:PASSWORD | openssl sha1 -binary | base64'
const X509_HINT = `Servers compare the subject as a string, and other formats may also reverse its parts. To print it, run: ${SUBJECT_COMMAND}`

/** The entry is not repeated in the message, because it may hold a password. */
const invalidEntry = (index: number, cause: string, hint?: string): ZkopsError =>
  new ZkopsError('usage', `invalid ACL entry ${index + 1}: ${cause}`, { hint })

/** Parses `scheme:id[:perms],…`. An id may contain colons and commas. Throws `usage`. */
export function parsePatterns(text: string): readonly AclPattern[] {
  return text.trim().split(ENTRY_SEPARATOR).map(parsePattern)
}

function parsePattern(entry: string, index: number): AclPattern {
  const match = SHORT_AUTH_ENTRY.exec(entry) ?? ENTRY.exec(entry)
  const { scheme, id = '', letters } = match?.groups ?? {}
  // These schemes have no colon in an id, so the text after a second colon was meant as permissions.
  const hasInvalidPerms = letters === undefined && /^(world|sasl):.*:/.test(entry)
  const lacksId = id === '' && scheme !== 'auth'
  if (scheme === undefined || lacksId || hasInvalidPerms) {
    throw invalidEntry(index, ENTRY_FORM)
  }
  if (scheme === 'world' && id !== 'anyone') throw invalidEntry(index, 'the only id of the scheme world is "anyone"')
  if (scheme === 'digest' && !DIGEST_ID.test(id)) {
    throw invalidEntry(index, DIGEST_FORM, DIGEST_HINT)
  }
  return { perms: letters === undefined ? undefined : permsOf(letters), scheme, id: scheme === 'auth' ? '' : id }
}

/** Like `parsePatterns`, for identities that gain access. One that no client can present may only be removed or copied. */
export function parseGrants(text: string): readonly AclPattern[] {
  const entries = parsePatterns(text)
  for (const [index, { scheme, id }] of entries.entries()) {
    const fault = scheme === 'x509' ? subjectFault(id) : undefined
    if (fault !== undefined) {
      throw invalidEntry(index, `no client can present the x509 identity "${id}": ${fault}`, X509_HINT)
    }
  }
  return entries
}

/** A plan note for each x509 identity that may have been copied in the wrong order. */
export function subjectOrderNotes(acl: readonly AclPattern[]): readonly string[] {
  const reversed = acl.filter(({ scheme, id }) => scheme === 'x509' && looksReversed(id))
  return reversed.map(
    ({ id }) =>
      `x509:${id} ends with its CN, and matches only a subject in this order. Compare it with: ${SUBJECT_COMMAND}`,
  )
}

/** Completes a digest that lacks its hash. `digest` is `USER:HASH`. Throws `usage`. */
export function withHash<Entry extends AclPattern>(entry: Entry, digest: string | undefined): Entry {
  if (!isHashless(entry)) return entry
  if (digest === undefined) throw new ZkopsError('usage', `invalid ACL entry: ${DIGEST_FORM}`, { hint: DIGEST_HINT })
  return { ...entry, id: digest }
}

/** Parses zkCli's syntax `scheme:id:perms,…`. Throws `usage`. */
export function parseAcl(text: string, digest?: string): readonly Acl[] {
  return parseGrants(text).map(({ perms, ...identity }, index) => {
    if (perms === undefined) throw invalidEntry(index, ENTRY_FORM)
    return withHash({ perms, ...identity }, digest)
  })
}
