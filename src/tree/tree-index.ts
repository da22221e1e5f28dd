/*
 * A parent-child index with subtree totals, for a tree that no longer changes. Znodes are numbered breadth-first, with
 * parents before children and siblings adjacent, so that no traversal needs a stack.
 */
import { NO_ROW } from './kernel/tree-kernel.ts'
import { childIndex, rowOf, type Tree } from './tree.ts'

export interface TreeIndex {
  /** The rows of all znodes that are reachable from the root, by number. The root is number 0. */
  readonly rows: Uint32Array
  readonly parents: Uint32Array
  /** The children of number i have the numbers [firsts[i], firsts[i + 1]). */
  readonly firsts: Uint32Array
  /** Returns the number of a row, or -1 if it is not reachable. */
  numberOf(row: number): number
}

/** The totals of each znode's subtree, including itself, by number. */
export interface SubtreeTotals {
  readonly nodes: Uint32Array
  readonly dataBytes: Float64Array
}

export function treeIndexOf({ kernel }: Tree): TreeIndex {
  const children = childIndex(kernel)
  const root = rowOf(kernel, '/')
  const order = root === NO_ROW ? [] : [root]
  const maxRows = kernel.rows().length
  const firsts = new Uint32Array(maxRows + 1)
  const parents = new Uint32Array(maxRows)
  // `order` is also the queue of the traversal: each znode appends its children to it.
  for (let i = 0; i < order.length; i++) {
    firsts[i] = order.length
    children.push(order[i]!, order)
    parents.fill(i, firsts[i], order.length)
  }
  firsts[order.length] = order.length
  const rows = Uint32Array.from(order)
  // Siblings are sorted by row, so each step down from the root is a binary search.
  const numberOf = (row: number): number => {
    const rowsToRoot: number[] = []
    for (; row !== rows[0]; row = kernel.parentOf(row)) {
      if (row === NO_ROW) return -1
      rowsToRoot.push(row)
    }
    let number = 0
    for (const childRow of rowsToRoot.reverse()) {
      number = searchRows(rows, firsts[number]!, firsts[number + 1]! - 1, childRow)
      if (rows[number] !== childRow) return -1
    }
    return number
  }
  return { rows, parents, firsts, numberOf }
}

/** The index in the sorted range [first, last] at which `row` is, if it is present. */
function searchRows(rows: Uint32Array, first: number, last: number, row: number): number {
  let low = first
  let high = last
  while (low < high) {
    const middle = (low + high) >>> 1
    if (rows[middle]! < row) low = middle + 1
    else high = middle
  }
  return low
}

export function subtreeTotals(
  count: number,
  parents: ArrayLike<number>,
  bytesOf: (number: number) => number,
): SubtreeTotals {
  const nodes = new Uint32Array(count).fill(1)
  const dataBytes = new Float64Array(count)
  // Children have higher numbers than their parents, so each total is complete before it is added to the parent's.
  for (let i = count - 1; i >= 0; i--) {
    dataBytes[i]! += bytesOf(i)
    if (i === 0) break
    nodes[parents[i]!]! += nodes[i]!
    dataBytes[parents[i]!]! += dataBytes[i]!
  }
  return { nodes, dataBytes }
}
