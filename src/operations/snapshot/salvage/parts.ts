/*
 * Orders the parts of a salvaged snapshot. A run is a range of intact znodes in the damaged file, and a row is a znode
 * of the older tree. Rows are used in two ways: a fill takes the place of a lost range between runs, and a repair
 * replaces one corrupt znode within a run.
 */

import type { LostRange, NodeRun } from '../../../formats/snapshot/salvage/node-survey.ts'
import type { Range } from './run-reader.ts'

/** Complete znodes. Ranges of the damaged file must ascend across all parts. */
export type Part =
  | ({ readonly kind: 'range' } & Range)
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  /** Rows of the tree, or all of them. */
  | { readonly kind: 'rows'; readonly rows: readonly number[] | 'all' }

export interface ReplacementRows {
  /** The rows for each lost range, keyed by the index of the range. */
  readonly rows: ReadonlyMap<number, readonly number[]>
  /** The replacement row for each damaged znode, by offset. */
  readonly replaced: ReadonlyMap<number, { readonly to: number; readonly row: number }>
  /** The row that replaces a lost root, or null if the root is intact. */
  readonly root: number | null
}

/** The intact znodes of one kind: those in the tree, or the orphans. */
export function runParts(runs: readonly NodeRun[], wantedKind: NodeRun['kind']): readonly Part[] {
  return runs.filter(({ kind }) => kind === wantedKind).map(({ from, to }) => ({ kind: 'range', from, to }))
}

/** All intact nodes, interleaved with rows of the older tree so that parents come first. */
export function filledParts(
  runs: readonly NodeRun[],
  lost: readonly LostRange[],
  replacements: ReplacementRows,
): readonly Part[] {
  const parts: Part[] = replacements.root === null ? [] : [{ kind: 'rows', rows: [replacements.root] }]
  const repairs = [...replacements.replaced]
    .map(([from, { to, row }]) => ({ from, to, row }))
    .sort((a, b) => a.from - b.from)
  const fills = lost.map(({ from }, index) => ({ from, rows: replacements.rows.get(index) }))
  const takeRepairsWhile = queueOf(repairs)
  const takeFillsWhile = queueOf(fills)
  const addFillsUpTo = (offset: number): void => {
    for (const { rows } of takeFillsWhile(({ from }) => from <= offset)) {
      if (rows !== undefined) parts.push({ kind: 'rows', rows })
    }
  }

  for (const run of runs) {
    addFillsUpTo(run.from)
    let copiedTo = run.from
    for (const repair of takeRepairsWhile(({ from }) => from < run.to)) {
      if (repair.from > copiedTo) parts.push({ kind: 'range', from: copiedTo, to: repair.from })
      parts.push({ kind: 'rows', rows: [repair.row] })
      copiedTo = repair.to
    }
    if (run.to > copiedTo) parts.push({ kind: 'range', from: copiedTo, to: run.to })
  }
  addFillsUpTo(Number.POSITIVE_INFINITY)
  return parts
}

/** Each call of the returned function takes the next entries, for as long as they meet its condition. */
function queueOf<T>(entries: readonly T[]): (isDue: (entry: T) => boolean) => T[] {
  let next = 0
  return (isDue) => {
    const first = next
    while (next < entries.length && isDue(entries[next]!)) next++
    return entries.slice(first, next)
  }
}
