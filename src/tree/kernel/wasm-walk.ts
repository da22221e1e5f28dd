/* Orders the rows in WebAssembly memory depth-first. Rows are addresses, so address-indexed tables avoid a sort. */

/** The size of a row without its name. Dividing a row's address by it gives a unique index. */
const MIN_ROW_BYTES = 112

/**
 * Lists the rows reachable from the root: parents before children, and siblings by descending row. `words` is the
 * memory, in which each row starts with the address of its parent. `rows` contains all rows, and is overwritten.
 */
export function walkRows(words: Uint32Array, heapEnd: number, rows: Uint32Array, root: number): Uint32Array {
  const indexOf = (row: number): number => (row / MIN_ROW_BYTES) >>> 0
  const firstChild = new Uint32Array(indexOf(heapEnd) + 1)
  // Each entry initially holds its own row. This sorts the rows, so that they are visited in memory order.
  const nextSibling = new Uint32Array(firstChild.length)
  for (let i = 0; i < rows.length; i++) nextSibling[indexOf(rows[i]!)] = rows[i]!
  for (let index = 0; index < nextSibling.length; index++) {
    const row = nextSibling[index]!
    if (row === 0) continue
    const parent = indexOf(words[row >>> 2]!)
    nextSibling[index] = firstChild[parent]!
    firstChild[parent] = row
  }
  const stack = root === 0 ? [] : [root]
  let count = 0
  for (let row = stack.pop(); row !== undefined; row = stack.pop()) {
    rows[count++] = row
    const index = indexOf(row)
    if (nextSibling[index] !== 0) stack.push(nextSibling[index]!)
    if (firstChild[index] !== 0) stack.push(firstChild[index]!)
  }
  return rows.subarray(0, count)
}
