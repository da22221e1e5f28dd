/* Interleaves znodes of an older tree with the intact ones so that parents come first. */
import type { LostRange, NodeRun } from '../../../formats/snapshot/salvage/node-survey.ts'
import type { Part } from './content.ts'

export interface ReplacementRows {
  /** The rows for each lost range, keyed by the index of the range. */
  readonly rows: ReadonlyMap<number, readonly number[]>
  /** The replacement row for each damaged znode, by offset. */
  readonly replaced: ReadonlyMap<number, { readonly to: number; readonly row: number }>
  /** The row that replaces a lost root, or null if the root is intact. */
  readonly root: number | null
}

/** The intact znodes of one kind: those in the tree, or the orphans. */
export function runParts(runs: readonly NodeRun[], wanted: NodeRun['kind']): readonly Part[] {
  return runs.filter(({ kind }) => kind === wanted).map(({ from, to }) => ({ kind: 'range', from, to }))
}

/** All intact nodes, interleaved with rows of the older tree. */
export function filledParts(
  runs: readonly NodeRun[],
  lost: readonly LostRange[],
  replacements: ReplacementRows,
): readonly Part[] {
  const parts: Part[] = replacements.root === null ? [] : [{ kind: 'rows', rows: [replacements.root] }]
  const replaced = [...replacements.replaced].sort(([a], [b]) => a - b)
  let nextLost = 0
  let nextReplaced = 0
  const fill = (until: number): void => {
    for (; nextLost < lost.length && lost[nextLost]!.from <= until; nextLost++) {
      const rows = replacements.rows.get(nextLost)
      if (rows !== undefined) parts.push({ kind: 'rows', rows })
    }
  }
  for (const run of runs) {
    fill(run.from)
    let { from } = run
    for (; nextReplaced < replaced.length && replaced[nextReplaced]![0] < run.to; nextReplaced++) {
      const [at, { to, row }] = replaced[nextReplaced]!
      if (at > from) parts.push({ kind: 'range', from, to: at })
      parts.push({ kind: 'rows', rows: [row] })
      from = to
    }
    if (run.to > from) parts.push({ kind: 'range', from, to: run.to })
  }
  fill(Number.POSITIVE_INFINITY)
  return parts
}
