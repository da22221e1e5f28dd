import { textOf } from '../formats/txnlog/filter.ts'
import { childrenOf, requireFound, type SubtreeSizes, type TreeSource, type Znode } from './source.ts'

export interface Listing<Children extends Iterable<Znode> = readonly Znode[]> {
  readonly path: string
  /** Sorted by name. */
  readonly children: Children
}

/** One znode with its ACL. Throws the errors of `requireFound`. */
export async function znodeAt(source: TreeSource, path: string): Promise<Znode> {
  return requireFound(source, path, await source.stat(path, { acl: true }))
}

/** The children of a znode. Throws the errors of `requireFound`. */
export async function listChildren(source: TreeSource, path: string): Promise<Listing> {
  return { path, children: await Array.fromAsync(source.list(path)) }
}

export interface TreeBranch {
  readonly path: string
  readonly name: string
  /** The number of znodes in the subtree, including its root. */
  readonly nodes: number
  /** The total size of the values in the subtree. */
  readonly dataBytes: number
  /** Sorted by name; empty at the last level. */
  readonly children: readonly TreeBranch[]
  /** The number of children that are not listed, and of the znodes in their subtrees. */
  readonly omitted: { readonly children: number; readonly nodes: number }
}

export interface TreeOptions {
  readonly path: string
  readonly depth: number
  /** The maximum number of children listed for each znode. */
  readonly limit: number
}

/** A znode and its descendants. Throws the errors of `requireFound`. */
export async function treeBelow(source: TreeSource, { path, depth, limit }: TreeOptions): Promise<TreeBranch> {
  const sizes = requireFound(source, path, await source.sizes(path))
  return branchAt(sizes, sizes.root, depth, limit)
}

/** `depth` is small: the caller bounds it. */
function branchAt(sizes: SubtreeSizes, number: number, depth: number, limit: number): TreeBranch {
  const { nodes, dataBytes } = sizes.totals()
  const all = depth === 0 ? [] : childrenOf(sizes, number)
  const omittedChildren = all.slice(limit)
  return {
    path: sizes.path(number),
    name: textOf(sizes.name(number)) || '/',
    nodes: nodes[number]!,
    dataBytes: dataBytes[number]!,
    children: all.slice(0, limit).map((child) => branchAt(sizes, child, depth - 1, limit)),
    omitted: {
      children: omittedChildren.length,
      nodes: omittedChildren.reduce((sum, child) => sum + nodes[child]!, 0),
    },
  }
}
