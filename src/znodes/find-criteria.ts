/* The criteria of a search, and the test for the cheap ones, which do not need a znode's value. */

import { aclPattern, byReference } from '../formats/snapshot/filter.ts'
import { type NodeKind, nodeKind } from '../formats/snapshot/node.ts'
import { ambiguousTime } from '../support/ambiguity.ts'
import { pathGlob } from '../support/path-glob.ts'
import type { Scan, TreeSource } from './source.ts'

export interface FindCriteria {
  /** The root of the subtree to search. */
  readonly below: string
  readonly path?: string | undefined
  readonly kind?: readonly NodeKind[] | undefined
  readonly owner?: bigint | undefined
  /** The hexadecimal interpretation of an owner that was specified without 0x. */
  readonly ownerHexReading?: bigint | undefined
  readonly acl?: string | undefined
  readonly minBytes?: number | undefined
  readonly maxBytes?: number | undefined
  /** Compared with the mtime. */
  readonly olderThan?: Date | undefined
  readonly newerThan?: Date | undefined
  /** These bounds in this machine's zone, if one of them has no zone and was read as UTC. */
  readonly localTimes?: { readonly olderMs: number | undefined; readonly newerMs: number | undefined } | undefined
  /** A regular expression that must match part of the value, decoded as UTF-8. */
  readonly data?: string | undefined
  /** Applies only to `data`. */
  readonly ignoreCase?: boolean | undefined
  readonly limit?: number | undefined
}

/** Tests every criterion except `data`. The test throws `usage.ambiguous-time` if the zone of a time decides it. */
export function cheapTest<Handle>(
  source: Pick<TreeSource, 'acls'>,
  scan: Pick<Scan<Handle>, 'owner' | 'dataBytes' | 'aclRef' | 'mtime' | 'path'>,
  criteria: FindCriteria,
): (node: Handle) => boolean {
  const { owner, minBytes, maxBytes, olderThan, newerThan } = criteria
  const kinds = criteria.kind === undefined ? undefined : new Set(criteria.kind)
  const wantedOwner = owner === undefined ? undefined : BigInt.asIntN(64, owner)
  const glob = criteria.path === undefined ? undefined : pathGlob(criteria.path)
  const matchesAcl = criteria.acl === undefined ? undefined : byReference(aclPattern(criteria.acl))
  const hasTimeFilter = olderThan !== undefined || newerThan !== undefined
  const hasSizeFilter = minBytes !== undefined || maxBytes !== undefined
  const matchesTime = timeTest(criteria)

  function matchesOwner(node: Handle): boolean {
    if (wantedOwner !== undefined && scan.owner(node) !== wantedOwner) return false
    return kinds === undefined || kinds.has(nodeKind(scan.owner(node)))
  }

  return (node) => {
    if (!matchesOwner(node)) return false
    if (hasSizeFilter && isOutside(scan.dataBytes(node), minBytes, maxBytes)) return false
    if (matchesAcl !== undefined && !matchesAcl(source.acls, scan.aclRef(node))) return false
    if (glob !== undefined && !glob(scan.path(node))) return false
    return !hasTimeFilter || matchesTime(Number(scan.mtime(node)))
  }
}

function timeTest({ olderThan, newerThan, localTimes }: FindCriteria): (mtime: number) => boolean {
  const minMs = newerThan?.getTime()
  const maxMs = olderThan?.getTime()
  if (localTimes === undefined) return (mtime) => !isOutside(mtime, minMs, maxMs)

  const { newerMs, olderMs } = localTimes
  const time = newerMs === undefined ? { timeMs: maxMs!, localMs: olderMs! } : { timeMs: minMs!, localMs: newerMs }
  return (mtime) => {
    const isExcluded = isOutside(mtime, minMs, maxMs)
    const isExcludedLocally = isOutside(mtime, newerMs ?? minMs, olderMs ?? maxMs)
    if (isExcluded !== isExcludedLocally) throw ambiguousTime(time, 'its readings select different znodes')
    return !isExcluded
  }
}

function isOutside(value: number, min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY): boolean {
  return value < min || value > max
}
