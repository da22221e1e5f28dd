/* Serializes a tree as a snapshot. The rows go to formats/snapshot/writer.ts without an object per znode. */

import { setImmediate } from 'node:timers/promises'
import { INT_BYTES, LONG_BYTES } from '../../formats/jute/reader.ts'
import { CLOSED_ACL } from '../../formats/snapshot/acls.ts'
import { createSnapshotKernel } from '../../formats/snapshot/kernel/create.ts'
import { AFTER_DATA_BYTES } from '../../formats/snapshot/node.ts'
import { snapshotWriter } from '../../formats/snapshot/writer.ts'
import { DIGEST_VERSION } from '../../formats/txnlog/ops.ts'
import { decodeAcls } from '../../formats/txnlog/txn/acl.ts'
import { interrupted, ZkopsError } from '../../support/errors.ts'
import { coreCount } from '../../support/thread.ts'
import type { TreeKernel } from '../../tree/kernel/tree-kernel.ts'
import type { Tree } from '../../tree/tree.ts'
import { isUncompressed, startValueThread, ValueBatch } from './values.ts'

/** The size of the nodes held in memory at a time. Every batch is another pass over the files. */
const BATCH_BYTES = 40 << 20
const BATCHES_WITH_THREAD = 3
const PIECE_BYTES = 1 << 20
/** The bytes of a node other than its path and its value: their two lengths, the ACL reference and the stat. */
const NODE_OVERHEAD_BYTES = 2 * INT_BYTES + AFTER_DATA_BYTES

interface Layout {
  /** The offset in the batch after each piece. */
  readonly ends: readonly number[]
  /** The first row that did not fit, and its size. */
  readonly next: number
  readonly nextBytes: number
}

/**
 * Serializes tree rows as the node stream of a snapshot. A batch of nodes is laid out with space for the values, which
 * are then read from their files into that space: each row is visited once, and each value copied once. For a large
 * tree, a second thread reads the values of the next batches while the caller writes. A piece has complete nodes, and
 * is valid until the next one is requested. `aclOf` gives the ACL reference of a row (default: the tree's). Throws
 * `input.*` or `stopped.input-changed`.
 */
export async function* nodePieces(
  { kernel }: Tree,
  rows: ArrayLike<number>,
  sources: readonly string[],
  signal: AbortSignal,
  aclOf: (row: number) => bigint = kernel.aclId,
  batchBytes = BATCH_BYTES,
): AsyncGenerator<Uint8Array> {
  const { isParallel, sizeBytes, batchCount } = batchingOf(kernel, rows.length, sources, batchBytes)
  const thread = isParallel ? startValueThread() : undefined
  const idle = Array.from({ length: batchCount }, () => new ValueBatch(sizeBytes))
  const pendingBatches: { batch: ValueBatch; ends: readonly number[]; filled: Promise<void> }[] = []
  const isPlain = new Map<number, boolean>()
  let from = 0
  let neededBytes = 0
  try {
    while (from < rows.length || pendingBatches.length > 0) {
      while (from < rows.length && idle.length > 0) {
        let batch = idle.pop()!
        if (neededBytes > batch.sizeBytes) batch = new ValueBatch(neededBytes)
        const { ends, next, nextBytes } = layOut(kernel, rows, from, batch, aclOf)
        from = next
        neededBytes = nextBytes
        const filled = batch.fill(sources, await plainSourcesOf(batch, sources, isPlain, signal), signal, thread)
        // The failure is reported when this batch is awaited.
        filled.catch(() => {})
        pendingBatches.push({ batch, ends, filled })
      }
      const { batch, ends, filled } = pendingBatches.shift()!
      await filled
      await setImmediate()
      if (signal.aborted) throw interrupted()
      for (const [i, end] of ends.entries()) yield batch.memory.subarray(ends[i - 1] ?? 0, end)
      idle.push(batch)
    }
  } finally {
    await thread?.close()
    await Promise.allSettled(pendingBatches.map(({ filled }) => filled))
  }
}

interface Batching {
  readonly isParallel: boolean
  readonly sizeBytes: number
  readonly batchCount: number
}

function batchingOf(kernel: TreeKernel, rowCount: number, sources: readonly string[], batchBytes: number): Batching {
  const counts = kernel.counts()
  // A small tree needs only a small batch. A UTF-16 unit takes at most three bytes.
  const upperBoundBytes = counts.valueBytes + 3 * counts.pathUnits + counts.nodes * NODE_OVERHEAD_BYTES
  const isLarge = (upperBoundBytes * rowCount) / counts.nodes > 2 * batchBytes
  // Compressed files are decompressed from the start for each batch, so they need the largest batches.
  const isParallel = isLarge && coreCount() > 1 && !sources.some((file) => /\.(gz|snappy)$/.test(file))
  if (isParallel) return { isParallel, sizeBytes: Math.ceil(batchBytes / 2), batchCount: BATCHES_WITH_THREAD }
  return { isParallel, sizeBytes: Math.min(batchBytes, upperBoundBytes), batchCount: 1 }
}

/** Whether each source of the batch is uncompressed. `cache` keeps the answers for later batches. */
async function plainSourcesOf(
  batch: ValueBatch,
  sources: readonly string[],
  cache: Map<number, boolean>,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, boolean>> {
  const used = [...batch.usedSources()].sort((a, b) => a - b)
  for (const source of used) {
    if (!cache.has(source)) cache.set(source, await isUncompressed(sources[source]!, signal))
  }
  return new Map(used.map((source) => [source, cache.get(source)!]))
}

/** Writes the rows from index `from` on into the batch, as many as fit, without their values. */
function layOut(
  kernel: TreeKernel,
  rows: ArrayLike<number>,
  from: number,
  batch: ValueBatch,
  aclOf: (row: number) => bigint,
): Layout {
  const view = new DataView(batch.memory.buffer, 0, batch.sizeBytes)
  const ends: number[] = []
  let next = from
  let nextBytes = 0
  let at = 0
  let pieceAt = 0
  for (; next < rows.length && !batch.isFull(); next++) {
    const row = rows[next]!
    const pathBytes = kernel.copyPath(row, view, at + INT_BYTES)
    const valueLocation = kernel.value(row)
    const valueAt = at + 2 * INT_BYTES + pathBytes
    const restAt = valueAt + Math.max(0, valueLocation.length)
    if (restAt + AFTER_DATA_BYTES > batch.sizeBytes) {
      nextBytes = restAt + AFTER_DATA_BYTES - at
      break
    }
    view.setInt32(at, pathBytes)
    view.setInt32(valueAt - INT_BYTES, valueLocation.length)
    batch.request(valueLocation, valueAt)
    view.setBigInt64(restAt, aclOf(row))
    kernel.copyStat(row, view, restAt + LONG_BYTES)
    at = restAt + AFTER_DATA_BYTES
    if (at - pieceAt >= PIECE_BYTES) {
      ends.push(at)
      pieceAt = at
    }
  }
  if (at > pieceAt) ends.push(at)
  return { ends, next, nextBytes }
}

export interface SnapshotContent {
  readonly tree: Tree
  /** The files, indexed by the source number in the location of a value. */
  readonly sources: readonly string[]
  readonly sessions: ReadonlyMap<bigint, number>
  readonly zxid: bigint
  readonly blocks: { readonly digest: boolean; readonly lastZxid: boolean }
  /** References to ACLs that were lost. They are written as `CLOSED_ACL`. */
  readonly closedLists?: Iterable<bigint>
  /** Overrides the ACL reference that the tree has for a row. */
  readonly aclOf?: (row: number) => bigint
}

interface SerializeOptions {
  /** The result of `tree.walkRows()`. */
  readonly rows: Uint32Array
  /** The caller reads the result back and compares its digest with the tree's, so the check here is skipped. */
  readonly isChecked?: boolean
}

/** Whether the digest of the written rows must equal the tree digest. A server hashes paths in its JVM's charset. */
export function hasDigestOfTree(tree: Tree, rows: Uint32Array): boolean {
  return tree.kernel.charset() === 'utf8' && rows.length === tree.counts().nodes
}

/** The size of a tree's znodes and ACLs in a snapshot, from its counters. It is too low for paths that are not ASCII. */
export function serializedSize(tree: Tree): number {
  const { nodes, pathUnits, valueBytes } = tree.counts()
  const aclBytes = [...tree.acls().values()].reduce((sum, list) => sum + LONG_BYTES + list.length, 0)
  return nodes * NODE_OVERHEAD_BYTES + pathUnits + valueBytes + aclBytes
}

/** Yields the snapshot in pieces, each valid until the next is requested. Throws `input.*` or `stopped.*`. */
export async function* treeBytes(
  { tree, sources, sessions, zxid, blocks, closedLists = [], aclOf }: SnapshotContent,
  signal: AbortSignal,
  { rows, isChecked = false }: SerializeOptions = { rows: tree.walkRows() },
): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  const acls = [
    ...[...tree.acls()].map(([ref, list]) => [ref, decodeAcls(list)] as const),
    ...[...closedLists].map((ref) => [ref, CLOSED_ACL] as const),
  ]
  const writer = snapshotWriter(createSnapshotKernel(), (piece) => pieces.push(piece), { sumsDigest: !isChecked })
  writer.begin({
    sessions: [...sessions].map(([id, timeoutMs]) => ({ id, timeoutMs })),
    sessionCount: sessions.size,
    acls,
  })
  for await (const piece of nodePieces(tree, rows, sources, signal, aclOf)) {
    writer.rawNodes(piece)
    yield* pieces.splice(0)
  }
  const digest = writer.digest()
  if (!isChecked && hasDigestOfTree(tree, rows) && BigInt.asIntN(64, digest) !== tree.digest()) {
    throw new ZkopsError('stopped.verify', 'the data read again from the input files does not match the tree', {
      hint: 'No output was kept. Check that the input is not being modified, then run the command again.',
    })
  }
  const value = rows.length === tree.counts().nodes ? tree.digest() : digest
  writer.end({
    digest: blocks.digest ? { zxid, version: DIGEST_VERSION, value } : null,
    lastZxid: blocks.lastZxid ? zxid : null,
  })
  yield* pieces.splice(0)
}
