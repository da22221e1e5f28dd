/* Writes the znodes of a tree in the format of a snapshot, in pieces and with bounded memory. */
import { setImmediate } from 'node:timers/promises'
import { INT_BYTES, LONG_BYTES } from '../../formats/jute/sizes.ts'
import { AFTER_DATA_BYTES } from '../../formats/snapshot/node.ts'
import { interrupted } from '../../support/errors.ts'
import { coreCount } from '../../support/thread.ts'
import type { TreeKernel } from '../../tree/kernel/tree-kernel.ts'
import type { Tree } from '../../tree/tree.ts'
import { isUncompressed, startValueThread, ValueBatch } from './values.ts'

/** The size of the nodes held in memory at a time. Every batch is another pass over the files. */
const BATCH_BYTES = 40 << 20
/** A thread is started only for more data than this many batches hold. */
const THREAD_THRESHOLD_BATCHES = 2
const BATCHES_WITH_THREAD = 3
const PIECE_BYTES = 1 << 20
/** The bytes of a node other than its path and its value: their two lengths, the ACL reference and the stat. */
export const NODE_OVERHEAD_BYTES = 2 * INT_BYTES + AFTER_DATA_BYTES

interface Layout {
  /** The offset in the batch after each piece. */
  readonly ends: readonly number[]
  /** The index in `rows` at which the next batch starts. */
  readonly next: number
  /** The size of the node at `next` if it did not fit into the remaining space, and otherwise 0. */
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
  const { isParallel, sizeBytes, batchCount } = chooseBatching(kernel, rows.length, sources, batchBytes)
  const thread = isParallel ? startValueThread() : undefined
  const idleBatches = Array.from({ length: batchCount }, () => new ValueBatch(sizeBytes))
  const pendingBatches: { batch: ValueBatch; ends: readonly number[]; filled: Promise<void> }[] = []
  const isPlainBySource = new Map<number, boolean>()
  let startIndex = 0
  let neededBytes = 0
  try {
    while (startIndex < rows.length || pendingBatches.length > 0) {
      // Lay out every idle batch, and start to read its values.
      while (startIndex < rows.length && idleBatches.length > 0) {
        let batch = idleBatches.pop()!
        // A node that is larger than a whole batch gets a batch of its own size.
        if (neededBytes > batch.sizeBytes) batch = new ValueBatch(neededBytes)
        const { ends, next, nextBytes } = layOut(kernel, rows, startIndex, batch, aclOf)
        startIndex = next
        neededBytes = nextBytes
        const filled = batch.fill(
          sources,
          await detectPlainSources(batch, sources, isPlainBySource, signal),
          signal,
          thread,
        )
        // The failure is reported when this batch is awaited.
        filled.catch(() => {})
        pendingBatches.push({ batch, ends, filled })
      }

      // Yield the oldest batch once its values are read, and then reuse its memory.
      const { batch, ends, filled } = pendingBatches.shift()!
      await filled
      // Let the event loop deliver a pending signal.
      await setImmediate()
      if (signal.aborted) throw interrupted()
      yield* splitIntoPieces(batch, ends)
      idleBatches.push(batch)
    }
  } finally {
    await thread?.close()
    await Promise.allSettled(pendingBatches.map(({ filled }) => filled))
  }
}

function splitIntoPieces({ memory }: ValueBatch, ends: readonly number[]): Uint8Array[] {
  const starts = [0, ...ends]
  return ends.map((end, i) => memory.subarray(starts[i], end))
}

interface Batching {
  readonly isParallel: boolean
  readonly sizeBytes: number
  readonly batchCount: number
}

function chooseBatching(
  kernel: TreeKernel,
  rowCount: number,
  sources: readonly string[],
  batchBytes: number,
): Batching {
  const counts = kernel.counts()
  // A small tree needs only a small batch. A UTF-16 unit takes at most three bytes.
  const upperBoundBytes = counts.valueBytes + 3 * counts.pathUnits + counts.nodes * NODE_OVERHEAD_BYTES
  const selectedBytes = (upperBoundBytes * rowCount) / counts.nodes
  const isLarge = selectedBytes > THREAD_THRESHOLD_BATCHES * batchBytes
  // Compressed files are decompressed from the start for each batch, so they need the largest batches.
  const isParallel = isLarge && coreCount() > 1 && !sources.some((file) => /\.(gz|snappy)$/.test(file))
  if (!isParallel) return { isParallel, sizeBytes: Math.min(batchBytes, upperBoundBytes), batchCount: 1 }
  // With a thread, several batches are in memory at once, so they share the size.
  return { isParallel, sizeBytes: Math.ceil(batchBytes / BATCHES_WITH_THREAD), batchCount: BATCHES_WITH_THREAD }
}

/** Whether each source of the batch is uncompressed. `cache` keeps the answers for later batches. */
async function detectPlainSources(
  batch: ValueBatch,
  sources: readonly string[],
  cache: Map<number, boolean>,
  signal: AbortSignal,
): Promise<ReadonlyMap<number, boolean>> {
  const usedSources = [...batch.usedSources()].sort((a, b) => a - b)
  for (const source of usedSources) {
    if (!cache.has(source)) cache.set(source, await isUncompressed(sources[source]!, signal))
  }
  return new Map(usedSources.map((source) => [source, cache.get(source)!]))
}

/** Writes the rows from `startIndex` on into the batch, as many as fit, without their values. */
function layOut(
  kernel: TreeKernel,
  rows: ArrayLike<number>,
  startIndex: number,
  batch: ValueBatch,
  aclOf: (row: number) => bigint,
): Layout {
  const view = new DataView(batch.memory.buffer, 0, batch.sizeBytes)
  const ends: number[] = []
  let next = startIndex
  let nextBytes = 0
  let at = 0
  let pieceAt = 0
  for (; next < rows.length && !batch.isFull(); next++) {
    const row = rows[next]!
    const pathBytes = kernel.copyPath(row, view, at + INT_BYTES)
    const valueLocation = kernel.value(row)
    // A node is: path length, path, value length (-1 for null), value, ACL reference, stat.
    const valueAt = at + 2 * INT_BYTES + pathBytes
    const aclAt = valueAt + Math.max(0, valueLocation.length)
    if (aclAt + AFTER_DATA_BYTES > batch.sizeBytes) {
      nextBytes = aclAt + AFTER_DATA_BYTES - at
      break
    }
    view.setInt32(at, pathBytes)
    view.setInt32(valueAt - INT_BYTES, valueLocation.length)
    batch.request(valueLocation, valueAt)
    view.setBigInt64(aclAt, aclOf(row))
    kernel.copyStat(row, view, aclAt + LONG_BYTES)
    at = aclAt + AFTER_DATA_BYTES
    if (at - pieceAt >= PIECE_BYTES) {
      ends.push(at)
      pieceAt = at
    }
  }
  if (at > pieceAt) ends.push(at)
  return { ends, next, nextBytes }
}
