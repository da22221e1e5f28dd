/*
 * Searches a subtree of a running server. A walk delivers the znodes with their stats, in batches sorted by path, and
 * the caller's test selects among them. Values are requested separately, for the selected znodes only.
 *
 * A `Scan` reads the fields of a znode through a handle. Here the handle is the `Znode` itself.
 */

import { type Scan, unreadableZnode, type Znode, znodeOf } from '../source.ts'
import type { VisitedZnode } from './sorted-walk.ts'

interface LiveScanOptions {
  /** Starts a walk of the subtree. It yields no batch if the root of the subtree does not exist. */
  readonly walk: () => AsyncIterable<readonly VisitedZnode[]>
  readonly readValues: Scan<Znode>['values']
  /** Reads the ACL of a znode, and returns its reference in the source's ACL table. Null if ACLs are not needed. */
  readonly readAclRef: ((path: string) => Promise<bigint>) | null
  /** The reference that stands for an ACL that was not read. */
  readonly unknownAcl: bigint
}

type ZnodeTest = (znode: Znode) => boolean

/** The ephemeralOwner of a persistent znode. */
const NO_OWNER = 0n

export function liveScan({ walk, readValues, readAclRef, unknownAcl }: LiveScanOptions): Scan<Znode> {
  // The owners of all visited znodes, including those that fail the test.
  const seenOwners = new Set<bigint>([NO_OWNER])

  async function* matchesInBatches(test: ZnodeTest): AsyncGenerator<readonly Znode[]> {
    for await (const batch of walk()) {
      const aclRefs = readAclRef === null ? null : await Promise.all(batch.map(({ path }) => readAclRef(path)))
      const znodes = batch.map((visited, i) => toZnode(visited, aclRefs?.[i] ?? unknownAcl))
      for (const { stat } of znodes) {
        if (stat.ephemeralOwner !== NO_OWNER) seenOwners.add(stat.ephemeralOwner)
      }
      yield znodes.filter((znode) => test(znode))
    }
  }

  async function allMatches(test: ZnodeTest): Promise<readonly Znode[] | 'missing'> {
    const batches = await Array.fromAsync(matchesInBatches(test))
    // An existing subtree yields at least one batch, even if nothing in it matches.
    return batches.length === 0 ? 'missing' : batches.flat()
  }

  return {
    sorted: matchesInBatches,
    select: allMatches,
    hasOwner: (sessionId) => seenOwners.has(sessionId),
    path: (znode) => znode.path,
    owner: (znode) => znode.stat.ephemeralOwner,
    dataBytes: (znode) => znode.dataBytes ?? 0,
    mtime: (znode) => znode.stat.mtime,
    aclRef: (znode) => znode.aclRef,
    znode: (znode) => znode,
    values: readValues,
  }
}

function toZnode({ path, stat: lazyStat }: VisitedZnode, aclRef: bigint): Znode {
  const isUnreadable = lazyStat === null
  if (isUnreadable) return unreadableZnode(path, aclRef)
  const stat = lazyStat.full()
  return znodeOf(path, stat, stat.dataLength, stat.numChildren, aclRef)
}
