/*
 * Finds the znodes that match all given criteria. Cheap criteria are tested first. Values are read only for znodes that
 * pass all other tests, in one sequential pass over each file.
 */

import { isUtf8 } from 'node:buffer'
import { aclPattern, byReference } from '../formats/snapshot/filter.ts'
import { NODE_KINDS, type NodeKind, nodeKind } from '../formats/snapshot/node.ts'
import { textOf } from '../formats/txnlog/filter.ts'
import { checkAmbiguousId } from '../support/id64.ts'
import { pathGlob } from '../support/path-glob.ts'
import { pipelined } from '../support/pipelined.ts'
import { plural } from '../support/plural.ts'
import { warn } from '../support/warn.ts'
import { isAbsent, requireFound, type Scan, type TreeSource, type Znode } from './source.ts'
import { compileMatcher, type Matcher } from './value-matcher.ts'

export type { NodeKind }
export const KINDS = NODE_KINDS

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
  /** A regular expression that must match part of the value, decoded as UTF-8. */
  readonly data?: string | undefined
  readonly limit?: number | undefined
}

const BATCH_VALUES = 1000
const BATCH_CHARS = 1 << 20
/** The first bytes of gzip, zlib, zstd and Snappy streams, in hexadecimal. */
const COMPRESSED = /^(1f8b08|78(01|5e|9c|da)|28b52ffd|82534e41)/

/** Sorted by path. Throws the errors of `requireFound`, and `usage` for an invalid or slow regular expression. */
export async function* findZnodes(source: TreeSource, criteria: FindCriteria): AsyncGenerator<Znode> {
  for await (const batch of findInBatches(source, criteria)) yield* batch
}

/** Like `findZnodes`, without the cost of a promise per match. A live search ends as soon as it reaches the limit. */
export async function* findInBatches(source: TreeSource, criteria: FindCriteria): AsyncGenerator<readonly Znode[]> {
  const matches = criteria.data === undefined ? undefined : compileMatcher(criteria.data)
  const scan = source.scan(criteria.below, { acl: criteria.acl !== undefined })
  let remaining = criteria.limit ?? Number.POSITIVE_INFINITY
  let compressedValues = 0
  for await (const { nodes, sorted } of candidates(source, scan, criteria)) {
    const matchingNodes =
      matches === undefined ? nodes : await filterByValue(scan, nodes, matches, () => compressedValues++)
    // Values are read in file order, so matching them loses the order of the paths.
    const isStillSorted = sorted && matches === undefined
    const sortedNodes = isStillSorted ? matchingNodes : sortByPath(scan, matchingNodes)
    const count = Math.min(remaining, sortedNodes.length)
    for (let from = 0; from < count; from += BATCH_VALUES) {
      yield sortedNodes.slice(from, Math.min(count, from + BATCH_VALUES)).map((node) => scan.znode(node))
    }
    remaining -= count
    if (remaining === 0) break
  }
  if (compressedValues > 0) {
    warn(`--data did not search the content of ${plural(compressedValues, 'compressed value')}.`)
  }
}

/** Yields the znodes that pass the cheap tests, in batches that follow each other in path order. */
async function* candidates(source: TreeSource, scan: Scan, criteria: FindCriteria) {
  const { below, owner, ownerHexReading: hexReading } = criteria
  const test = cheapTest(source, scan, criteria)
  // An ambiguous owner can be checked only against the whole subtree.
  if (scan.sorted !== undefined && hexReading === undefined) {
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
    checkAmbiguousId({ value: owner, hexReading }, 'session id', (id) => scan.hasOwner(BigInt.asIntN(64, id)))
  }
  yield { nodes, sorted: false }
}

function byPath(a: { readonly path: string }, b: { readonly path: string }): number {
  if (a.path < b.path) return -1
  return a.path > b.path ? 1 : 0
}

function sortByPath(scan: Scan, nodes: readonly unknown[]): readonly unknown[] {
  return nodes
    .map((node) => ({ node, path: scan.path(node) }))
    .sort(byPath)
    .map(({ node }) => node)
}

/** Tests every criterion except `data`. */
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
  const minMtime = newerThan?.getTime()
  const maxMtime = olderThan?.getTime()

  function matchesOwner(node: Handle): boolean {
    if (wantedOwner !== undefined && scan.owner(node) !== wantedOwner) return false
    return kinds === undefined || kinds.has(nodeKind(scan.owner(node)))
  }

  return (node) => {
    if (!matchesOwner(node)) return false
    if (hasSizeFilter && isOutside(scan.dataBytes(node), minBytes, maxBytes)) return false
    if (matchesAcl !== undefined && !matchesAcl(source.acls, scan.aclRef(node))) return false
    if (hasTimeFilter && isOutside(Number(scan.mtime(node)), minMtime, maxMtime)) return false
    return glob === undefined || glob(scan.path(node))
  }
}

function isOutside(value: number, min = Number.NEGATIVE_INFINITY, max = Number.POSITIVE_INFINITY): boolean {
  return value < min || value > max
}

async function filterByValue(scan: Scan, nodes: readonly unknown[], matches: Matcher, onCompressed: () => void) {
  const matchingNodes: unknown[] = []
  let batch: { readonly node: unknown; readonly text: string }[] = []
  let chars = 0
  const matchBatch = () => {
    const texts = batch.map(({ text }) => text)
    const results = matches(texts, (i) => scan.path(batch[i]!.node))
    for (const [i, { node }] of batch.entries()) if (results[i]) matchingNodes.push(node)
    batch = []
    chars = 0
  }
  for await (const { index, bytes } of scan.values(nodes)) {
    if (bytes === null) continue
    if (!isUtf8(bytes) && COMPRESSED.test(Buffer.from(bytes.subarray(0, 4)).toString('hex'))) onCompressed()
    const text = textOf(bytes)
    batch.push({ node: nodes[index], text })
    chars += text.length
    if (batch.length >= BATCH_VALUES || chars >= BATCH_CHARS) matchBatch()
  }
  matchBatch()
  return matchingNodes
}

/**
 * Like `findZnodes`, but rereads each match with its ACL. Matches that are deleted or unreadable by then are omitted.
 */
export async function* findWithAcls(source: TreeSource, criteria: FindCriteria): AsyncGenerator<Znode> {
  const reread = ({ path }: Znode) => source.stat(path, { acl: true })
  for await (const [, znode] of pipelined(findZnodes(source, criteria), reread)) if (!isAbsent(znode)) yield znode
}
