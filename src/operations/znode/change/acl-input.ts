/* Reads the ACL, or the edit of single identities, for "znode setacl". */
import {
  type AclPattern,
  isHashless,
  parseAcl,
  parseGrants,
  parsePatterns,
  withHash,
} from '../../../change/znodes/acl.ts'
import type { AclEdit } from '../../../change/znodes/acl-edit.ts'
import type { Acl } from '../../../change/znodes/model.ts'
import { superDigest } from '../../../config/super-digest.ts'
import { passwordIn } from '../../../ensemble/inventory/target.ts'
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
  const { 'digest-password-file': file, 'digest-algorithm': algorithm } = flags
  const like = identityOf('--like', flags.like)
  const replaced = identityOf('--replace', flags.replace)
  const remove = (flags.remove ?? []).flatMap(parsePatterns)
  const add = [
    ...(flags.with === undefined ? [] : parseGrants(flags.with)).map((one) => ({ ...one, like: replaced })),
    ...(flags.add ?? []).flatMap(parseGrants).map((one) => ({ ...one, like })),
  ]
  const isEdit = add.length + remove.length > 0
  if (isEdit && text !== undefined) throw usage('a whole ACL cannot be combined with --add, --remove or --replace')
  if (!isEdit && text === undefined) {
    throw new ZkopsError('usage', 'missing ACL: pass its entries, --file, --add, --remove or --replace', {
      missing: 'argument',
    })
  }
  if (add.some((one) => one.perms === undefined && one.like === undefined)) {
    throw usage('invalid --add: expected scheme:id:perms with perms from c, d, r, w and a, or scheme:id with --like')
  }
  const named = [...add, ...remove, like, replaced]
  if (named.some((one) => one?.perms === 0)) throw usage('invalid ACL entry: the perms are empty')
  // Only the server knows what auth stands for.
  if (named.some((one) => one?.scheme === 'auth')) throw usage('cannot edit auth: name the identity, such as sasl:USER')
  if (attempt(() => superDigest('user', 'password', algorithm)) === undefined) {
    throw usage(`invalid --digest-algorithm "${algorithm}": expected a name such as SHA1 or SHA3-256`)
  }

  // The password is that of the identity that gains access. Without one, it selects the hash to remove.
  const hashed = text !== undefined ? parsePatterns(text) : add.some(isHashless) ? add : remove
  const users = [...new Set(hashed.filter(isHashless).map(({ id }) => id))]
  if (file !== undefined && users.length !== 1) {
    throw usage('--digest-password-file needs one digest:USER, without hash')
  }
  const password = file === undefined ? undefined : passwordIn(file)
  if (password === '' && hashed !== remove) throw usage('invalid --digest-password-file: the first line is empty')
  const digest = password === undefined ? undefined : superDigest(users[0]!, password, algorithm)
  if (text !== undefined) return { acl: parseAcl(text, digest) }
  const removed = hashed === remove && digest !== undefined ? remove.map((one) => withHash(one, digest)) : remove
  return { remove: removed.concat(replaced ?? []), add: add.map((one) => withHash(one, digest)) }
}
