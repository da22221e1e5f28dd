/* Reads the ACL, or the edit of single identities, for "znode setacl". */
import { type AclPattern, isHashless } from '../../../change/znodes/acl.ts'
import type { AclEdit } from '../../../change/znodes/acl-edit.ts'
import type { Acl } from '../../../change/znodes/model.ts'
import { parseAcl, parseGrants, parsePatterns, withHash } from '../../../change/znodes/parse-acl.ts'
import { superDigest } from '../../../config/super-digest.ts'
import { passwordIn } from '../../../ensemble/inventory/password.ts'
import { attempt, ZkopsError } from '../../../support/errors.ts'

export type AclRequest = { readonly acl: readonly Acl[] } | AclEdit

type AclFlags = { readonly [Name in 'add' | 'remove']?: readonly string[] | undefined } & {
  readonly [Name in 'like' | 'replace' | 'with' | 'digest-password-file' | 'digest-algorithm']?: string | undefined
}

const usage = (message: string): ZkopsError => new ZkopsError('usage', message)

function identityOf(flag: string, text: string | undefined): AclPattern | undefined {
  const [identity, ...more] = text === undefined ? [] : parsePatterns(text)
  if (more.length > 0 || identity?.perms !== undefined) {
    throw usage(`invalid ${flag}: expected one scheme:id, without perms`)
  }
  return identity
}

/** `text` is a whole ACL. Throws `usage` and `input.*`. */
export function aclRequest(text: string | undefined, flags: AclFlags): AclRequest {
  const algorithm = flags['digest-algorithm']
  const like = identityOf('--like', flags.like)
  const replaced = identityOf('--replace', flags.replace)
  const remove = (flags.remove ?? []).flatMap(parsePatterns)
  // An added entry can copy its perms from the identity in `like`. `--replace A --with B` adds B like A, and removes A.
  const add = [
    ...(flags.with === undefined ? [] : parseGrants(flags.with)).map((entry) => ({ ...entry, like: replaced })),
    ...(flags.add ?? []).flatMap(parseGrants).map((entry) => ({ ...entry, like })),
  ]

  const isEdit = add.length + remove.length > 0
  if (isEdit && text !== undefined) throw usage('a whole ACL cannot be combined with --add, --remove or --replace')
  if (!isEdit && text === undefined) {
    throw new ZkopsError('usage', 'missing ACL: pass its entries, --file, --add, --remove or --replace', {
      missing: 'argument',
    })
  }
  checkEntries(add, [...add, ...remove, like, replaced])
  // Hashing a dummy login shows whether the algorithm is supported.
  if (attempt(() => superDigest('user', 'password', algorithm)) === undefined) {
    throw usage(`invalid --digest-algorithm "${algorithm}": expected a name such as SHA1 or SHA3-256`)
  }

  if (text !== undefined) return { acl: parseAcl(text, digestFor(parsePatterns(text), 'grant', flags)) }

  const edit = withPasswordHash({ add, remove }, flags)
  return { remove: edit.remove.concat(replaced ?? []), add: edit.add }
}

/** The password is that of an added digest user without a hash. If there is none, it selects the hash to remove. */
function withPasswordHash({ add, remove }: AclEdit, flags: AclFlags): AclEdit {
  if (add.some(isHashless)) {
    const digest = digestFor(add, 'grant', flags)
    return { remove, add: add.map((entry) => withHash(entry, digest)) }
  }

  const digest = digestFor(remove, 'remove', flags)
  if (digest === undefined) return { remove, add }
  return { remove: remove.map((entry) => withHash(entry, digest)), add }
}

/** `named` has the identities of all flags, with undefined for a flag that was not passed. */
function checkEntries(add: AclEdit['add'], named: readonly (AclPattern | undefined)[]): void {
  if (add.some((entry) => entry.perms === undefined && entry.like === undefined)) {
    throw usage('invalid --add: expected scheme:id:perms with perms from c, d, r, w and a, or scheme:id with --like')
  }
  if (named.some((entry) => entry?.perms === 0)) throw usage('invalid ACL entry: the perms are empty')
  // Only the server knows what auth stands for.
  if (named.some((entry) => entry?.scheme === 'auth')) {
    throw usage('cannot edit auth: name the identity, such as sasl:USER')
  }
}

/** Hashes the password of --digest-password-file for the one user in `entries` that lacks a hash. */
function digestFor(entries: readonly AclPattern[], purpose: 'grant' | 'remove', flags: AclFlags): string | undefined {
  const file = flags['digest-password-file']
  if (file === undefined) return undefined

  const users = [...new Set(entries.filter(isHashless).map(({ id }) => id))]
  if (users.length !== 1) throw usage('--digest-password-file needs one digest:USER, without hash')
  const password = passwordIn(file)
  if (password === '' && purpose === 'grant') throw usage('invalid --digest-password-file: the first line is empty')
  return superDigest(users[0]!, password, flags['digest-algorithm'])
}
