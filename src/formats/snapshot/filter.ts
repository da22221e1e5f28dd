/* Filters znodes. Fields are compared in place, and a path is decoded only for a path filter. */
import { pathGlob } from '../../support/path-glob.ts'
import { textOf } from '../txnlog/filter.ts'
import { permsText } from '../txnlog/perms.ts'
import type { AclList } from '../txnlog/types.ts'
import type { AclTable } from './acls.ts'
import { ROW, ROW_WORDS } from './kernel/kernel.ts'
import { type NodeKind, nodeKind, pathAt, pathText, STAT } from './node.ts'
import type { NodeBatch } from './scan.ts'

/** All specified conditions must match. */
export interface NodeFilter {
  readonly path?: (matchesPath: string) => boolean
  readonly kinds?: ReadonlySet<NodeKind>
  /** ephemeralOwner; signed or unsigned. */
  readonly owner?: bigint
  /** Receives undefined for an ACL that the snapshot does not define. */
  readonly acl?: (list: AclList | undefined) => boolean
}

/** Returns a predicate for node `row` of a batch. */
export function nodeFilter({
  path: matchesPath,
  kinds,
  owner,
  acl: testAcl,
}: NodeFilter): (batch: NodeBatch, row: number) => boolean {
  const wantedOwner = owner === undefined ? undefined : BigInt.asIntN(64, owner)
  const matchesAcl = testAcl === undefined ? undefined : byReference(testAcl)
  const needsOwner = wantedOwner !== undefined || kinds !== undefined
  return (batch, row) => {
    const { view, table } = batch
    // The stat follows the ACL reference, so the offsets in STAT count from there.
    const aclAt = table[row * ROW_WORDS + ROW.aclAt]!
    const storedOwner = needsOwner ? view.getBigInt64(aclAt + STAT.ephemeralOwner) : 0n
    if (wantedOwner !== undefined && storedOwner !== wantedOwner) return false
    if (kinds !== undefined && !kinds.has(nodeKind(storedOwner))) return false
    if (matchesAcl !== undefined && !matchesAcl(batch.acls, view.getBigInt64(aclAt))) return false
    if (matchesPath === undefined) return true
    return matchesPath(pathText(pathAt(batch, row)))
  }
}

/** Turns a test of an ACL into a test of its reference. The results are cached, because many znodes share few ACLs. */
export function byReference(testAcl: (list: AclList | undefined) => boolean): (acls: AclTable, ref: bigint) => boolean {
  const cache = new Map<bigint, boolean>()
  return (acls, ref) => {
    let passes = cache.get(ref)
    if (passes === undefined) {
      passes = testAcl(acls.list(ref))
      cache.set(ref, passes)
    }
    return passes
  }
}

/**
 * Builds an ACL test from the word "undefined", or from a glob for the `scheme:id` or `scheme:id:perms` of any entry. `*`
 * matches any text.
 */
export function aclPattern(pattern: string): (list: AclList | undefined) => boolean {
  if (pattern === 'undefined') return (list) => list === undefined
  // In a path glob only `**` matches a slash, which an id may contain.
  const matches = pathGlob(pattern.replaceAll(/\*+/g, '**'))
  return (list) =>
    (list ?? []).some(({ perms, scheme, id }) => {
      const identity = `${scheme === null ? '' : textOf(scheme)}:${id === null ? '' : textOf(id)}`
      return matches(identity) || matches(`${identity}:${permsText(perms)}`)
    })
}
