/*
 * Serializes a salvaged snapshot, parents first. Znodes are copied from the damaged file or taken from the tree of an
 * older snapshot and logs.
 */

import type { SnapshotFile } from '../../../datadir/data-files.ts'
import { nodePieces } from '../../../datadir/write/node-pieces.ts'
import { acquireKernel, releaseKernel } from '../../../formats/snapshot/kernel/pool.ts'
import type { Session } from '../../../formats/snapshot/sessions.ts'
import { type SnapshotBlocks, snapshotWriter } from '../../../formats/snapshot/writer.ts'
import type { AclList } from '../../../formats/txnlog/types.ts'
import type { Tree } from '../../../tree/tree.ts'
import type { Part } from './parts.ts'
import { openRuns } from './run-reader.ts'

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
  await using reader = await openRuns(snapshot, signal)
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
}
