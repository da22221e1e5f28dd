/* Edits and compares the permissions of single identities in an ACL. */
import { permsText } from '../../formats/txnlog/perms.ts'
import { plural } from '../../support/plural.ts'
import { type AclPattern, identityText, isHashless, PERM } from './acl.ts'
import { type Acl, type Tally, tallyText } from './model.ts'

export interface AclEdit {
  /** Applied first. A pattern without permissions removes all of them. */
  readonly remove: readonly AclPattern[]
  /** With `like`, an entry is added only to the ACLs that have that identity, by default with its permissions. */
  readonly add: readonly (AclPattern & { readonly like?: AclPattern | undefined })[]
}

function matches(pattern: AclPattern, { scheme, id }: Acl): boolean {
  return pattern.scheme === scheme && (isHashless(pattern) ? id.startsWith(`${pattern.id}:`) : pattern.id === id)
}

const permsIn = (acl: readonly Acl[], identity: AclPattern): number =>
  acl.reduce((perms, entry) => (matches(identity, entry) ? perms | entry.perms : perms), 0)

/** The other entries keep their order. The result may be empty. */
export function editAcl(acl: readonly Acl[], { remove, add }: AclEdit): readonly Acl[] {
  const result = acl.flatMap((entry) => {
    const patterns = remove.filter((pattern) => matches(pattern, entry))
    const perms = patterns.reduce((rest, pattern) => rest & ~(pattern.perms ?? PERM.all), entry.perms)
    return patterns.length > 0 && perms === 0 ? [] : { ...entry, perms }
  })
  for (const { like, scheme, id, perms = permsIn(acl, like!) } of add) {
    if (like !== undefined && !acl.some((entry) => matches(like, entry))) continue
    const existing = result.find((entry) => matches({ scheme, id }, entry))
    if (existing === undefined) result.push({ perms, scheme, id })
    else existing.perms |= perms & ~permsIn(result, existing)
  }
  return result
}

/** The permissions that each identity has in `acl` and lacks in `other`. */
export function aclDifference(acl: readonly Acl[], other: readonly Acl[]): readonly Acl[] {
  return editAcl([], { remove: [], add: editAcl(acl, { remove: other, add: [] }) }).filter(({ perms }) => perms !== 0)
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

const MAX_LISTED = 10

/** Counts the znodes on which each identity gains or loses permissions. */
export class AccessChanges {
  private readonly changes = { gains: new Map<string, Tally<string>>(), loses: new Map<string, Tally<string>>() }

  add(path: string, before: readonly Acl[], after: readonly Acl[]): void {
    this.count('gains', path, after, before)
    this.count('loses', path, before, after)
  }

  private count(verb: 'gains' | 'loses', path: string, acl: readonly Acl[], other: readonly Acl[]): void {
    const passwordNote = verb === 'gains' ? ' (added password)' : ' (removed password)'
    const texts = aclDifference(acl, other).map((entry) => {
      const name = identityText(entry)
      const isRotated =
        permsIn(other, entry) === 0 && other.some((known) => known.id !== entry.id && identityText(known) === name)
      const password = isRotated ? passwordNote : ''
      return `${name}${password} ${verb} ${permsText(entry.perms)}`
    })
    for (const text of new Set(texts)) {
      const { count, first } = this.changes[verb].get(text) ?? { count: 0, first: [path] }
      this.changes[verb].set(text, { count: count + 1, first })
    }
  }

  notes(): string[] {
    return Object.entries(this.changes).flatMap(([verb, changes]) => {
      const lines = [...changes].slice(0, MAX_LISTED).map(([text, paths]) => `${text} on ${tallyText(paths)}.`)
      const rest = changes.size - lines.length
      return rest === 0 ? lines : [...lines, `An identity ${verb} permissions in ${plural(rest, 'more case')}.`]
    })
  }
}

/** The nearest ancestor of a new znode that already exists. Its ACL is undefined if it is unreadable. */
export interface ExistingAncestor {
  readonly path: string
  readonly acl?: readonly Acl[] | undefined
}

interface Grant extends Tally<string> {
  readonly subject: string
  /** The first existing ancestor on which the identity has fewer permissions. */
  readonly narrower: string | undefined
}

/** Counts the new znodes on which each identity has permissions. */
export class NewAccess {
  private readonly grants = new Map<string, Grant>()

  add(path: string, acl: readonly Acl[], ancestor: ExistingAncestor | undefined): void {
    const counted = new Set<string>()
    for (const entry of acl) {
      const subject = `${identityText(entry)} gets ${permsText(entry.perms)}`
      const narrower = exceeds(entry, ancestor?.acl) ? ancestor?.path : undefined
      const key = `${narrower === undefined} ${subject}`
      if (entry.perms === 0 || counted.has(key)) continue
      counted.add(key)
      const grant = this.grants.get(key) ?? { subject, narrower, count: 0, first: [path] }
      this.grants.set(key, { ...grant, count: grant.count + 1 })
    }
  }

  /** Access that exceeds that to the existing znodes comes first. */
  notes(): string[] {
    const all = [...this.grants.values()]
    const sorted = [...all.filter(({ narrower }) => narrower), ...all.filter(({ narrower }) => !narrower)]
    const lines = sorted.slice(0, MAX_LISTED).map((grant) => {
      const comparison = grant.narrower === undefined ? '' : `, which is more than it has on ${grant.narrower}`
      return `${grant.subject} on ${tallyText(grant, 'new znode')}${comparison}.`
    })
    const rest = all.length - lines.length
    return rest === 0
      ? lines
      : [...lines, `An identity gets permissions on new znodes in ${plural(rest, 'more case')}.`]
  }
}

/** Digests are compared by user, because their hashes may be masked. */
function exceeds(entry: Acl, acl: readonly Acl[] | undefined): boolean {
  const applicable = acl?.filter((other) => other.scheme === 'world' || identityText(other) === identityText(entry))
  return applicable !== undefined && applicable.reduce((rest, { perms }) => rest & ~perms, entry.perms) !== 0
}
