import { acquireKernel, releaseKernel } from '../../formats/snapshot/kernel/pool.ts'
import { type SnapshotEnd, type SnapshotPart, scanSnapshot } from '../../formats/snapshot/scan.ts'
import type { InputEnd } from '../../formats/snapshot/server.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import { type ByteSource, openSource } from '../../io/byte-source.ts'
import { type Compression, decompressionProblem } from '../../io/decompress.ts'
import type { ZkopsError } from '../../support/errors.ts'
import type { SnapshotFile } from '../data-files.ts'
import { decompressedBytes, startReading } from './decompressed.ts'
import type { ReadOptions } from './read-logs.ts'

/** The options of every command that reads a snapshot. */
export interface ReadSnapshotOptions extends ReadOptions {
  /** Compute the tree digest. */
  readonly digest?: boolean
}

/** A snapshot file, or a tree that is presented as one. */
export interface ReadableSnapshot extends SnapshotFile {
  /** Supplies the bytes of a tree at a point in time. `file` is then the file from which the replay began. */
  readonly open?: (signal: AbortSignal) => ByteSource
}

/** Marks the end of the snapshot. */
export interface SnapshotDone {
  readonly kind: 'end'
  readonly compression: Compression
  readonly end: SnapshotEnd
  /** The error that stopped decompression, if any. */
  readonly broken: ZkopsError | null
  readonly inputEnd: InputEnd
}

const INPUT_END = { short: 'eof', length: 'fatal', value: 'broken' } as const

/**
 * Yields the parts of a snapshot in file order, and always a final SnapshotDone, even after damage. Throws `input.*`
 * only if the file cannot be opened or read. Memory is constant except for sessions and ACLs.
 */
export async function* readSnapshot(
  { file, open }: ReadableSnapshot,
  { juteMaxbuffer, digest = false, signal, progress }: ReadSnapshotOptions,
  chunkBytes?: number,
): AsyncGenerator<SnapshotPart | SnapshotDone> {
  const source = open?.(signal) ?? (await openSource(file, signal))
  const kernel = acquireKernel()
  try {
    startReading(progress, file, source)
    const { read, broken } = decompressedBytes(source, progress)
    const options = { limit: payloadLimit(juteMaxbuffer), digest, chunkBytes, readAt: source.readAt }
    const end = yield* scanSnapshot(kernel, read, options)
    const problem = broken()
    const inputEnd = problem === null ? 'eof' : INPUT_END[decompressionProblem(problem)]
    yield { kind: 'end', compression: source.compression, end, broken: problem, inputEnd }
    progress.finish()
  } finally {
    releaseKernel(kernel)
    await source.close()
  }
}
