import { childIndex, rowOf, type Tree } from '../../../src/tree/tree.ts'

/** Names, sorted by code unit; undefined when there is no such znode. */
export function childNames({ kernel }: Tree, path: string): readonly string[] | undefined {
  const row = rowOf(kernel, path)
  if (row === 0) return undefined
  const rows: number[] = []
  childIndex(kernel).push(row, rows)
  return rows.map((child) => Buffer.from(kernel.nameOf(child)).toString('utf8')).sort()
}
