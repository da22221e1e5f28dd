/* Reads the values of many znodes at once, from anywhere in the snapshot and the logs. */
import { AFTER_DATA_BYTES } from '../../formats/snapshot/node.ts'
import { openSource, resolveStdinPath } from '../../io/byte-source.ts'
import { openRanges } from '../../io/range-reader.ts'
import { fileError, ZkopsError } from '../../support/errors.ts'
import { Thread } from '../../support/thread.ts'
import type { ValueLocation } from '../../tree/kernel/tree-kernel.ts'
import { MAX_VALUES, type ValueJob, type ValueResult, valueReader, WINDOW_BYTES } from './read-values.ts'

export type ValueThread = Thread<ValueJob, ValueResult>

export const startValueThread = (): ValueThread => Thread.start(valueReader, WINDOW_BYTES)

/** One running job and one queued job keep the thread busy. */
const JOBS_PER_THREAD = 2
const readValues = valueReader(WINDOW_BYTES)

/** A buffer and the values to be read into it, kept in typed arrays to avoid an object per value. */
export class ValueBatch {
  readonly sizeBytes: number
  #arrays: Omit<ValueJob, 'count' | 'files'>
  #count = 0

  constructor(sizeBytes: number) {
    // Every node takes at least AFTER_DATA_BYTES of the buffer, which limits the number of values.
    const valueCapacity = Math.min(MAX_VALUES, Math.ceil(sizeBytes / AFTER_DATA_BYTES))
    this.sizeBytes = sizeBytes
    this.#arrays = {
      memory: new Uint8Array(sizeBytes + WINDOW_BYTES),
      sources: new Uint32Array(valueCapacity),
      offsets: new Float64Array(valueCapacity),
      lengths: new Int32Array(valueCapacity),
      starts: new Uint32Array(valueCapacity),
    }
  }

  /** Views of this buffer become empty when `fill` transfers the batch to a thread. */
  get memory(): Uint8Array {
    return this.#arrays.memory
  }

  isFull(): boolean {
    return this.#count === MAX_VALUES
  }

  /** Queues a value, which `fill` copies to offset `at`. Empty and null values (length -1) need no read. */
  request({ length, source, offset }: ValueLocation, at: number): void {
    if (length <= 0) return
    const { sources, offsets, lengths, starts } = this.#arrays
    const i = this.#count++
    sources[i] = source
    offsets[i] = offset
    lengths[i] = length
    starts[i] = at
  }

  /** The source numbers of the requested values. */
  usedSources(): Set<number> {
    const { sources } = this.#arrays
    const used = new Set<number>()
    for (let i = 0; i < this.#count; i++) if (i === 0 || sources[i] !== sources[i - 1]) used.add(sources[i]!)
    return used
  }

  /**
   * Reads the values requested since the last call into the buffer. Uncompressed sources are read first, in the thread
   * unless it is busy, and then the compressed ones. Throws `input.*` or `stopped.input-changed`.
   */
  async fill(
    sourceFiles: readonly string[],
    isPlainBySource: ReadonlyMap<number, boolean>,
    signal: AbortSignal,
    thread?: ValueThread,
  ): Promise<void> {
    const plainFiles = new Map<number, string>()
    for (const [source, isPlain] of isPlainBySource) {
      if (isPlain) plainFiles.set(source, resolveStdinPath(sourceFiles[source]!))
    }

    const request = { ...this.#arrays, count: this.#count, files: plainFiles }
    const usesThread = thread !== undefined && thread.load < JOBS_PER_THREAD
    const { failure, ...job } = usesThread ? repeatIfFailed(await thread.run(request)) : readValues(request)
    // The transfer to the thread detaches the original arrays, so the returned ones replace them.
    this.#arrays = job
    this.#count = 0
    if (failure !== undefined) throw readError(failure, sourceFiles[failure.source]!)

    for (const [source, isPlain] of isPlainBySource) {
      if (!isPlain) await readCompressed(job, source, sourceFiles[source]!, signal)
    }
  }
}

/** A job that failed in the worker is repeated in this thread, because an error loses its code when it is cloned. */
function repeatIfFailed({ failure, ...job }: ValueResult): ValueResult {
  return failure === undefined ? job : readValues(job)
}

/** Throws `input.*`. */
export async function isUncompressed(file: string, signal?: AbortSignal): Promise<boolean> {
  const source = await openSource(file, signal)
  await source.close()
  return source.compression === 'none'
}

async function readCompressed(job: ValueJob, source: number, file: string, signal: AbortSignal): Promise<void> {
  const { memory, count, sources, offsets, lengths, starts } = job
  const indices: number[] = []
  for (let i = 0; i < count; i++) if (sources[i] === source) indices.push(i)
  await using ranges = await openRanges(file, signal)
  for (const index of indices.sort((a, b) => offsets[a]! - offsets[b]!)) {
    let writeAt = starts[index]!
    await ranges.copy(offsets[index]!, offsets[index]! + lengths[index]!, async (bytes) => {
      memory.set(bytes, writeAt)
      writeAt += bytes.length
    })
  }
}

/** A failure has an offset if the file ended too early, and otherwise an error. */
function readError({ offset, error }: NonNullable<ValueResult['failure']>, file: string): unknown {
  if (offset === undefined) return fileError(error, file)
  return new ZkopsError('stopped.input-changed', `${file} was truncated while it was being read`, {
    file,
    offset,
    hint: 'Nothing was written. Run the command again.',
  })
}
