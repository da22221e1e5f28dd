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
  const idleBatches = Array.from({ length: batchCount }, () => new ValueBatch(sizeBytes))
  const pendingBatches: { batch: ValueBatch; ends: readonly number[]; filled: Promise<void> }[] = []
  const isPlainBySource = new Map<number, boolean>()
  let from = 0
  let neededBytes = 0
  try {
    while (from < rows.length || pendingBatches.length > 0) {
      while (from < rows.length && idleBatches.length > 0) {
        let batch = idleBatches.pop()!
        if (neededBytes > batch.sizeBytes) batch = new ValueBatch(neededBytes)
        const { ends, next, nextBytes } = layOut(kernel, rows, from, batch, aclOf)
        from = next
        neededBytes = nextBytes
        const filled = batch.fill(
          sources,
          await plainSourcesOf(batch, sources, isPlainBySource, signal),
          signal,
          thread,
        )
        // The failure is reported when this batch is awaited.
        filled.catch(() => {})
        pendingBatches.push({ batch, ends, filled })
      }
      const { batch, ends, filled } = pendingBatches.shift()!
      await filled
      // Let the event loop deliver a pending signal.
      await setImmediate()
      if (signal.aborted) throw interrupted()
      yield* piecesOf(batch, ends)
      idleBatches.push(batch)
    }
  } finally {
    await thread?.close()
    await Promise.allSettled(pendingBatches.map(({ filled }) => filled))
  }
}

function piecesOf({ memory }: ValueBatch, ends: readonly number[]): Uint8Array[] {
  const starts = [0, ...ends]
  return ends.map((end, i) => memory.subarray(starts[i], end))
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
  const selectedBytes = (upperBoundBytes * rowCount) / counts.nodes
  const isLarge = selectedBytes > THREAD_THRESHOLD_BATCHES * batchBytes
  // Compressed files are decompressed from the start for each batch, so they need the largest batches.
  const isParallel = isLarge && coreCount() > 1 && !sources.some((file) => /\.(gz|snappy)$/.test(file))
  // With a thread, several batches are in memory at once, so each gets half the size.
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
    // A node is: path length, path, value length (-1 for null), value, ACL reference, stat.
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
