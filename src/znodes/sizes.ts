import type { SubtreeTotals } from '../tree/tree-index.ts'

/** The shape and data sizes of a subtree. Znodes are numbered level by level, so siblings are adjacent. */
export interface SubtreeSizes {
  /** The number of the subtree's root. */
  readonly root: number
  /** The children of number i range from firsts[i] up to firsts[i + 1]. */
  readonly firsts: ArrayLike<number>
  path(number: number): string
  name(number: number): Uint8Array
  dataBytes(number: number): number
  totals(): SubtreeTotals
}

/** The range of numbers of each level. */
export function* levelsOf({
  root,
  firsts,
}: Pick<SubtreeSizes, 'root' | 'firsts'>): Generator<{ from: number; to: number }> {
  for (let [from, to] = [root, root + 1]; from < to; [from, to] = [firsts[from]!, firsts[to]!]) yield { from, to }
}

/** Sorted by the bytes of their names. */
export function childrenOf({ firsts, name }: SubtreeSizes, number: number): readonly number[] {
  const named: { readonly child: number; readonly name: Uint8Array }[] = []
  for (let child = firsts[number]!; child < firsts[number + 1]!; child++) named.push({ child, name: name(child) })
  return named.sort((a, b) => Buffer.compare(a.name, b.name)).map(({ child }) => child)
}
