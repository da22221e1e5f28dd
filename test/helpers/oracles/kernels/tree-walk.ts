import { NO_ROW, type TreeKernel } from '../../../../src/tree/kernel/tree-kernel.ts'
import { childIndex } from '../../../../src/tree/tree.ts'

/** The oracle of `TreeKernel.walkRows`: a depth-first walk over the index of children. */
export function plainWalk(kernel: TreeKernel, root: number): Uint32Array {
  const children = childIndex(kernel)
  const rows: number[] = []
  const stack = root === NO_ROW ? [] : [root]
  for (let row = stack.pop(); row !== undefined; row = stack.pop()) {
    rows.push(row)
    children.push(row, stack)
  }
  return Uint32Array.from(rows)
}
