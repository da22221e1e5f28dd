/*
 * Finds the znodes that match all given criteria. Cheap criteria are tested first. Values are read only for znodes that
 * pass all other tests, in one sequential pass over each file.
 */

import { NODE_KINDS, type NodeKind } from '../formats/snapshot/node.ts'
import { ascending } from '../support/bigint.ts'
import { checkSessionId } from '../support/id64.ts'
import { pipelined } from '../support/pipelined.ts'
import { plural } from '../support/plural.ts'
import { warn } from '../support/warn.ts'
import { cheapTest, type FindCriteria } from './find-criteria.ts'
import { requireFound, type Scan, type TreeSource, unreadableZnode, type Znode } from './source.ts'
import { filterByValue } from './value-filter.ts'
import { compileMatcher } from './value-matcher.ts'

export type { NodeKind }
export const KINDS = NODE_KINDS

const BATCH_ZNODES = 1000

/** Sorted by path. Throws the errors of `requireFound`, and `usage` for an invalid or slow regular expression. */
export async function* findZnodes(source: TreeSource, criteria: FindCriteria): AsyncGenerator<Znode> {
  for await (const batch of findInBatches(source, criteria)) yield* batch
}

/** Throws like `findZnodes`. */
export async function hasMatch(source: TreeSource, criteria: FindCriteria): Promise<boolean> {
  for await (const _ of findZnodes(source, criteria)) return true
  return false
}

/** Like `findZnodes`, without the cost of a promise per match. A live search ends as soon as it reaches the limit. */
export async function* findInBatches(source: TreeSource, criteria: FindCriteria): AsyncGenerator<readonly Znode[]> {
  const matches = criteria.data === undefined ? undefined : compileMatcher(criteria.data, criteria.ignoreCase)
  const scan = source.scan(criteria.below, { acl: criteria.acl !== undefined })
  let remaining = criteria.limit ?? Number.POSITIVE_INFINITY
  let unsearchedValues = 0
  for await (const { nodes, sorted } of candidates(source, scan, criteria)) {
    const matchingNodes =
      matches === undefined ? nodes : await filterByValue(scan, nodes, matches, () => unsearchedValues++)
    // Values are read in file order, so matching them loses the order of the paths.
    const isStillSorted = sorted && matches === undefined
    const sortedNodes = isStillSorted ? matchingNodes : sortByPath(scan, matchingNodes)
    const count = Math.min(remaining, sortedNodes.length)
    for (let from = 0; from < count; from += BATCH_ZNODES) {
      yield sortedNodes.slice(from, Math.min(count, from + BATCH_ZNODES)).map((node) => scan.znode(node))
    }
    remaining -= count
    if (remaining === 0) break
  }
  if (unsearchedValues > 0) {
    warn(
      `--data did not search the content of ${plural(unsearchedValues, 'compressed value')}: damaged, too large or zstd.`,
    )
  }
}

/** Yields the znodes that pass the cheap tests, in batches that follow each other in path order. */
async function* candidates(source: TreeSource, scan: Scan, criteria: FindCriteria) {
  const { below, owner, ownerHexReading: hexReading } = criteria
  const test = cheapTest(source, scan, criteria)
  // An ambiguous owner or time is checked against the whole subtree, before anything is printed.
  if (scan.sorted !== undefined && hexReading === undefined && criteria.localTimes === undefined) {
    // The scan of an existing subtree yields at least one batch, even if nothing matches.
    let exists = false
    for await (const nodes of scan.sorted(test)) {
      exists = true
      yield { nodes, sorted: true }
    }
    if (!exists) throw source.error(below, 'missing')
    return
  }
  const nodes = requireFound(source, below, await scan.select(test))
  if (owner !== undefined) {
    checkSessionId({ value: owner, hexReading }, (id) => scan.hasOwner(BigInt.asIntN(64, id)))
  }
  yield { nodes, sorted: false }
}

function byPath(a: { readonly path: string }, b: { readonly path: string }): number {
  return ascending(a.path, b.path)
}

function sortByPath(scan: Scan, nodes: readonly unknown[]): readonly unknown[] {
  return nodes
    .map((node) => ({ node, path: scan.path(node) }))
    .sort(byPath)
    .map(({ node }) => node)
}

/** Like `findZnodes`, but rereads each match with its ACL. Matches that are deleted by then are omitted. */
export async function* findWithAcls(source: TreeSource, criteria: FindCriteria): AsyncGenerator<Znode> {
  const reread = ({ path }: Znode) => source.stat(path, { acl: true })
  for await (const [{ path, aclRef }, znode] of pipelined(findZnodes(source, criteria), reread)) {
    if (znode !== 'missing') yield znode === 'unreadable' ? unreadableZnode(path, aclRef) : znode
  }
}
