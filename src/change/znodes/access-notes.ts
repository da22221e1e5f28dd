/* Summarizes for a plan which identities gain or lose access. */

import { PERM, permsText } from '../../formats/txnlog/perms.ts'
import { plural } from '../../support/plural.ts'
import { identityText } from './acl.ts'
import { aclDifference, permsIn } from './acl-edit.ts'
import type { Acl } from './model.ts'
import { type Tally, tallyText } from './tally.ts'

const MAX_LISTED = 10

/** Counts the znodes on which each identity gains or loses permissions. */
export class AccessChanges {
  private readonly changes = { gains: new Map<string, Tally<string>>(), loses: new Map<string, Tally<string>>() }

  add(path: string, before: readonly Acl[], after: readonly Acl[]): void {
    this.count('gains', path, after, before)
    this.count('loses', path, before, after)
  }

  /** Counts `path` under `verb` for each identity that has permissions in `acl` which it lacks in `other`. */
  private count(verb: 'gains' | 'loses', path: string, acl: readonly Acl[], other: readonly Acl[]): void {
    const passwordNote = verb === 'gains' ? ' (added password)' : ' (removed password)'
    const texts = aclDifference(acl, other).map((entry) => {
      const name = identityText(entry)
      // Names omit the password hash. After a password change, the same name both gains and loses access, so a suffix
      // distinguishes the two entries.
      const isRotated =
        permsIn(other, entry) === 0 &&
        other.some((otherEntry) => otherEntry.id !== entry.id && identityText(otherEntry) === name)
      const passwordSuffix = isRotated ? passwordNote : ''
      return `${name}${passwordSuffix} ${verb} ${permsText(entry.perms)}`
    })
    for (const text of new Set(texts)) {
      const { count, first } = this.changes[verb].get(text) ?? { count: 0, first: [path] }
      this.changes[verb].set(text, { count: count + 1, first })
    }
  }

  notes(): string[] {
    return Object.entries(this.changes).flatMap(([verb, changes]) => {
      const lines = [...changes].slice(0, MAX_LISTED).map(([text, paths]) => `${text} on ${tallyText(paths)}.`)
      const omittedCount = changes.size - lines.length
      return omittedCount === 0
        ? lines
        : [...lines, `An identity ${verb} permissions in ${plural(omittedCount, 'more case')}.`]
    })
  }
}

/** The nearest ancestor of a new znode that already exists. Its ACL is undefined if it is unreadable. */
export interface ExistingAncestor {
  readonly path: string
  readonly acl?: readonly Acl[] | undefined
}

interface Grant extends Tally<string> {
  /** The start of the note, which names the identity and its permissions. */
  readonly subject: string
  /** The first existing ancestor on which the identity has fewer permissions. */
  readonly stricterAncestor: string | undefined
}

/** Counts the new znodes on which each identity has permissions. */
export class NewAccess {
  private readonly grants = new Map<string, Grant>()

  add(path: string, acl: readonly Acl[], ancestor: ExistingAncestor | undefined): void {
    const countedKeys = new Set<string>()
    for (const entry of acl) {
      const subject = `${identityText(entry)} gets ${permsText(entry.perms)}`
      const stricterAncestor = ancestor && grantsMoreThan(entry, ancestor.acl) ? ancestor.path : undefined
      // Grants that exceed those on an ancestor are counted separately.
      const key = `${stricterAncestor === undefined} ${subject}`
      if (entry.perms === 0 || countedKeys.has(key)) continue
      countedKeys.add(key)
      const grant = this.grants.get(key) ?? { subject, stricterAncestor, count: 0, first: [path] }
      this.grants.set(key, { ...grant, count: grant.count + 1 })
    }
  }

  /** Grants that exceed the identity's permissions on the existing ancestor are listed first. */
  notes(selection: 'all' | 'exceeding' = 'all'): string[] {
    const allGrants = [...this.grants.values()].filter((grant) => selection === 'all' || grant.stricterAncestor)
    const sorted = [
      ...allGrants.filter(({ stricterAncestor }) => stricterAncestor),
      ...allGrants.filter(({ stricterAncestor }) => !stricterAncestor),
    ]
    const lines = sorted.slice(0, MAX_LISTED).map((grant) => {
      const comparison =
        grant.stricterAncestor === undefined ? '' : `, which is more than it has on ${grant.stricterAncestor}`
      return `${grant.subject} on ${tallyText(grant, 'new znode')}${comparison}.`
    })
    const omittedCount = allGrants.length - lines.length
    return omittedCount === 0
      ? lines
      : [...lines, `An identity gets permissions on new znodes in ${plural(omittedCount, 'more case')}.`]
  }
}

/**
 * Whether `entry` grants a permission that its identity lacks in `acl`. Of an unreadable ACL, it is known only that it
 * does not let everyone read. Digests are compared by user, because their hashes may be masked.
 */
function grantsMoreThan(entry: Acl, acl: readonly Acl[] | undefined): boolean {
  if (acl === undefined) return entry.scheme === 'world' && (entry.perms & PERM.read) !== 0
  const applicableEntries = acl.filter(
    (other) => other.scheme === 'world' || identityText(other) === identityText(entry),
  )
  const extraPerms = applicableEntries.reduce((remainingPerms, { perms }) => remainingPerms & ~perms, entry.perms)
  return extraPerms !== 0
}
