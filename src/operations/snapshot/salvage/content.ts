/*
 * Serializes a salvaged snapshot, parents first. Znodes are copied from the damaged file or taken from the tree of an
 * older snapshot and logs.
 */

import type { SnapshotFile } from '../../../datadir/data-files.ts'
import { openSalvage } from '../../../datadir/salvage-source.ts'
import { nodePieces } from '../../../datadir/write/node-pieces.ts'
import { INT_BYTES } from '../../../formats/jute/reader.ts'
import { acquireKernel, releaseKernel } from '../../../formats/snapshot/kernel/pool.ts'
import { AFTER_DATA_BYTES } from '../../../formats/snapshot/node.ts'
import type { LostRange, NodeRun } from '../../../formats/snapshot/salvage/node-survey.ts'
import type { Session } from '../../../formats/snapshot/sessions.ts'
import { type SnapshotBlocks, snapshotWriter } from '../../../formats/snapshot/writer.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import { rangesOf } from '../../../io/range-reader.ts'
import type { Tree } from '../../../tree/tree.ts'

export interface Range {
  readonly from: number
  readonly to: number
}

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

export interface RunReader {
  /** Yields views of the znodes in a range. Ranges must be requested in ascending order. */
  nodes(range: Range): AsyncGenerator<Uint8Array>
  close(): Promise<void>
}

/** Throws `input.*` for file errors. */
export async function openRuns({ file, namedForm }: SnapshotFile, signal: AbortSignal): Promise<RunReader> {
  const source = await openSalvage(file, namedForm, signal)
  const reader = rangesOf(file, source)
  let position = 0
  let last: Uint8Array = new Uint8Array()
  // The buffer is reused, because the garbage collector is slow to free allocations of this size.
  let buffer = new Uint8Array(2 * STEP_BYTES)
  let fill = 0
  const append = async (bytes: Uint8Array): Promise<void> => {
    if (fill + bytes.length > buffer.length) {
      const larger = new Uint8Array(2 * (fill + bytes.length))
      larger.set(buffer.subarray(0, fill))
      buffer = larger
    }
    buffer.set(bytes, fill)
    fill += bytes.length
  }
  return {
    async *nodes({ from, to }) {
      // Two znodes may overlap where bytes were removed from the file.
      const common = Math.max(0, position - from)
      fill = 0
      await append(last.subarray(last.length - common))
      for (let at = from + common; at < to; ) {
        const until = Math.min(to, at + STEP_BYTES)
        await reader.copy(at, until, append)
        at = until
        position = at
        last = buffer.slice(Math.max(0, fill - AFTER_DATA_BYTES), fill)
        const completeBytes = completeNodeBytes(buffer.subarray(0, fill))
        if (completeBytes > 0) yield buffer.subarray(0, completeBytes)
        buffer.copyWithin(0, completeBytes, fill)
        fill -= completeBytes
      }
      if (fill > 0) throw new Error(`${file} changed while it was being read`)
    },
    close: () => source.close(),
  }
}

const STEP_BYTES = 1 << 20

/** The size in bytes of the leading complete znodes. */
function completeNodeBytes(bytes: Uint8Array): number {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  let at = 0
  for (let end = endOfNode(view, at); end !== undefined; end = endOfNode(view, at)) at = end
  return at
}

/** Returns undefined if the znode is incomplete. */
export function endOfNode(view: DataView, at: number): number | undefined {
  if (at + INT_BYTES > view.byteLength) return undefined
  const dataAt = at + INT_BYTES + view.getUint32(at)
  if (dataAt + INT_BYTES > view.byteLength) return undefined
  const end = dataAt + INT_BYTES + Math.max(0, view.getInt32(dataAt)) + AFTER_DATA_BYTES
  return end > view.byteLength ? undefined : end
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
export function runParts(runs: readonly NodeRun[], wanted: NodeRun['kind']): readonly Part[] {
  return runs.filter(({ kind }) => kind === wanted).map(({ from, to }) => ({ kind: 'range', from, to }))
}

/** All intact nodes, interleaved with rows of the older tree so that parents come first. */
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
