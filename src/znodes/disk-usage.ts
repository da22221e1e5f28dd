/* The disk usage of a tree: bytes and znodes by prefix and by depth, and the largest and widest znodes. */

import { INT_BYTES } from '../formats/jute/sizes.ts'
import { textOf } from '../formats/txnlog/filter.ts'
import type { Count } from '../support/json-types.ts'
import { levelsOf, requireFound, type SubtreeSizes, type TreeSource } from './source.ts'
import { topEntries } from './top-entries.ts'

export interface Usage {
  readonly path: string
  /** The number of znodes in the subtree, including its root. */
  readonly nodes: number
  /** The total size of the values in the subtree. */
  readonly dataBytes: number
  /** Largest first; empty at the last level. */
  readonly children: readonly Usage[]
  /** The children that are not listed, with the totals of their subtrees. */
  readonly omitted: Omitted
}

/** Like `Usage`, but the children are created on each iteration. */
export interface LazyUsage extends Omit<Usage, 'children'> {
  readonly children: Iterable<LazyUsage>
}

export interface Omitted {
  readonly children: number
  readonly nodes: number
  readonly dataBytes: number
}

export interface WideParent {
  readonly path: string
  readonly children: Count
  /** @description Size of the list of children in a server response. */
  readonly listBytes: Count
}

export interface DiskUsage extends Usage {
  readonly levels: readonly { readonly depth: Count; readonly nodes: Count; readonly dataBytes: Count }[]
  readonly largest: readonly { readonly path: string; readonly dataBytes: Count }[]
  readonly widest: readonly WideParent[]
}

export type LazyDiskUsage = Omit<DiskUsage, 'children'> & LazyUsage

export interface DiskUsageOptions {
  readonly path: string
  readonly depth: number
  /** Limits the largest znodes, the widest znodes and the children per level. If undefined, all children are listed. */
  readonly top?: number | undefined
}

/** The default length of the lists of the largest and the widest znodes. */
export const TOP = 10

/** Computes the usage of a subtree, with all listed children in memory. Throws the errors of `requireFound`. */
export async function diskUsage(source: TreeSource, options: DiskUsageOptions): Promise<DiskUsage> {
  return materializeUsage(await lazyDiskUsage(source, options))
}

export function materializeUsage(usage: LazyDiskUsage): DiskUsage {
  return { ...usage, ...materialize(usage) }
}

function materialize(usage: LazyUsage): Usage {
  return { ...usage, children: Array.from(usage.children, materialize) }
}

/**
 * Like `diskUsage`, but creates the children during iteration, because a result without `top` may list every znode.
 * Throws the errors of `requireFound`.
 */
export async function lazyDiskUsage(
  source: TreeSource,
  { path, depth, top }: DiskUsageOptions,
): Promise<LazyDiskUsage> {
  const sizes = requireFound(source, path, await source.sizes(path))
  const largest = topZnodes(sizes, top ?? TOP, sizes.dataBytes)
  return {
    ...usageAt(sizes, sizes.root, depth, top ?? Number.POSITIVE_INFINITY),
    levels: usageByLevel(sizes),
    largest: largest.map(({ znodeNumber, value }) => ({ path: sizes.path(znodeNumber), dataBytes: value })),
    widest: widestParents(sizes, top ?? TOP),
  }
}

function usageByLevel(sizes: SubtreeSizes): DiskUsage['levels'] {
  return [...levelsOf(sizes)].map(({ from, to }, depth) => {
    let dataBytes = 0
    for (let i = from; i < to; i++) dataBytes += sizes.dataBytes(i)
    return { depth, nodes: to - from, dataBytes }
  })
}

/**
 * The usage of one znode, with its `top` largest children down to `depth` levels. Znodes are numbered level by level,
 * so the children of znode n range from `firstChild[n]` up to `firstChild[n + 1]`.
 */
function usageAt(sizes: SubtreeSizes, znodeNumber: number, depth: number, top: number): LazyUsage {
  const { firsts: firstChild } = sizes
  const { nodes, dataBytes } = sizes.totals()
  const children: number[] = []
  if (depth > 0) {
    for (let child = firstChild[znodeNumber]!; child < firstChild[znodeNumber + 1]!; child++) children.push(child)
  }

  // Sort by bytes, then by znode count, and keep only the first `top`.
  children.sort((a, b) => dataBytes[b]! - dataBytes[a]! || nodes[b]! - nodes[a]! || a - b)
  const omittedChildren = children.splice(top)
  function* childUsages(): Generator<LazyUsage> {
    for (const child of children) yield usageAt(sizes, child, depth - 1, top)
  }
  return {
    path: sizes.path(znodeNumber),
    nodes: nodes[znodeNumber]!,
    dataBytes: dataBytes[znodeNumber]!,
    children: children.length === 0 ? [] : { [Symbol.iterator]: childUsages },
    omitted: {
      children: omittedChildren.length,
      nodes: omittedChildren.reduce((sum, child) => sum + nodes[child]!, 0),
      dataBytes: omittedChildren.reduce((sum, child) => sum + dataBytes[child]!, 0),
    },
  }
}

/** The znodes of the subtree that have the most children. */
export function widestParents(sizes: SubtreeSizes, top: number): WideParent[] {
  const { firsts: firstChild } = sizes
  const topParents = topZnodes(sizes, top, (i) => firstChild[i + 1]! - firstChild[i]!)
  return topParents.map(({ znodeNumber: i, value }) => {
    // Jute writes a length before the list and before each name.
    let listBytes = INT_BYTES
    for (let child = firstChild[i]!; child < firstChild[i + 1]!; child++) {
      listBytes += INT_BYTES + Buffer.byteLength(textOf(sizes.name(child)))
    }
    return { path: sizes.path(i), children: value, listBytes }
  })
}

/** The `top` znodes of the subtree by a positive `measure`, highest first. Ties keep the earlier znode. */
function topZnodes(sizes: SubtreeSizes, top: number, measure: (znodeNumber: number) => number) {
  const ranking = topEntries<{ readonly znodeNumber: number; readonly value: number }>(top)
  for (const { from, to } of levelsOf(sizes)) {
    for (let i = from; i < to; i++) {
      const value = measure(i)
      if (value > ranking.minimum()) ranking.put(value, { znodeNumber: i, value })
    }
  }
  return ranking.all()
}
