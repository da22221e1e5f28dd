/*
 * Serializes a salvaged snapshot, parents first. Znodes are copied from the damaged file or taken from the tree of an
 * older snapshot and logs.
 */

import type { SnapshotFile } from '../../../datadir/data-files.ts'
import { nodePieces } from '../../../datadir/write/node-pieces.ts'
import { acquireKernel, releaseKernel } from '../../../formats/snapshot/kernel/pool.ts'
import type { LostRange, NodeRun } from '../../../formats/snapshot/salvage/node-survey.ts'
import type { Session } from '../../../formats/snapshot/sessions.ts'
import { type SnapshotBlocks, snapshotWriter } from '../../../formats/snapshot/writer.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import type { Tree } from '../../../tree/tree.ts'
import { openRuns, type Range } from './run-reader.ts'

/** Complete znodes. Ranges of the damaged file must ascend across all parts. */
type Part =
  | ({ readonly kind: 'range' } & Range)
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  /** Rows of the tree, or all of them. */
  | { readonly kind: 'rows'; readonly rows: readonly number[] | 'all' }

export interface SalvagedContent {
  readonly snapshot: SnapshotFile
  readonly sessions: readonly Session[]
  readonly lists: readonly (readonly [ref: bigint, list: AclList])[]
  readonly parts: readonly Part[]
  /** The source of `rows` parts. */
  readonly older: OlderTree | null
  readonly blocks: SnapshotBlocks
}

export interface OlderTree {
  readonly tree: Tree
  readonly sources: readonly string[]
  aclOf(row: number): bigint
}

/** Each chunk is valid until the next one is requested. Throws `input.*` and `stopped.*`. */
export async function* contentBytes(content: SalvagedContent, signal: AbortSignal): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  const { sessions, lists, blocks } = content
  const kernel = acquireKernel()
  try {
    const writer = snapshotWriter(kernel, (piece) => pieces.push(piece))
    writer.begin({ sessions, sessionCount: sessions.length, acls: lists })
    for await (const nodes of partNodes(content, signal)) {
      writer.rawNodes(nodes)
      yield* pieces.splice(0)
    }
    writer.end(blocks)
    yield* pieces.splice(0)
  } finally {
    releaseKernel(kernel)
  }
}

async function* partNodes(
  { snapshot, parts, older }: SalvagedContent,
  signal: AbortSignal,
): AsyncGenerator<Uint8Array> {
  const reader = await openRuns(snapshot, signal)
  try {
    for (const part of parts) {
      if (part.kind === 'range') {
        yield* reader.nodes(part)
      } else if (part.kind === 'bytes') {
        yield part.bytes
      } else if (older !== null) {
        const { tree, sources } = older
        const rows = part.rows === 'all' ? tree.walkRows() : part.rows
        yield* nodePieces(tree, rows, sources, signal, older.aclOf)
      }
    }
  } finally {
    await reader.close()
  }
}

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
  const repairs = [...replacements.replaced].sort(([a], [b]) => a - b)
  let nextLost = 0
  let nextRepair = 0
  const addLostRowsUpTo = (until: number): void => {
    for (; nextLost < lost.length && lost[nextLost]!.from <= until; nextLost++) {
      const rows = replacements.rows.get(nextLost)
      if (rows !== undefined) parts.push({ kind: 'rows', rows })
    }
  }
  for (const run of runs) {
    addLostRowsUpTo(run.from)
    let { from } = run
    for (; nextRepair < repairs.length && repairs[nextRepair]![0] < run.to; nextRepair++) {
      const [at, { to, row }] = repairs[nextRepair]!
      if (at > from) parts.push({ kind: 'range', from, to: at })
      parts.push({ kind: 'rows', rows: [row] })
      from = to
    }
    if (run.to > from) parts.push({ kind: 'range', from, to: run.to })
  }
  addLostRowsUpTo(Number.POSITIVE_INFINITY)
  return parts
}
