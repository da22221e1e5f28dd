/*
 * Copies many small ranges of uncompressed files into a buffer. Each file is read in ascending order, and ranges that
 * are close together share a read.
 */

/** The buffer, and where each of its `count` values comes from. */
export interface ValueJob {
  /** The last WINDOW_BYTES are scratch space, because copying within one array avoids allocating a view per value. */
  readonly memory: Uint8Array
  readonly count: number
  readonly sources: Uint32Array
  readonly offsets: Float64Array
  readonly lengths: Int32Array
  /** The offset of each value in `memory`. */
  readonly starts: Uint32Array
  /** File paths by source number. Values from sources that are not listed are skipped. */
  readonly files: ReadonlyMap<number, string>
}

export interface ValueResult extends ValueJob {
  /** The source that could not be read, with the offset at which it ends too early, or the error. */
  readonly failure?: { readonly source: number; readonly offset?: number; readonly error?: unknown }
}

export const WINDOW_BYTES = 64 << 10
/** The maximum number of values per job. An index must fit in the low 20 bits of a sort key. */
export const MAX_VALUES = 1 << 18

/** This also runs in a worker thread, so it refers to nothing else in this file. */
export function valueReader(windowBytes: number): (job: ValueJob) => ValueResult {
  const { closeSync, openSync, readSync } = process.getBuiltinModule('node:fs')
  /** If two values are further apart than this, a separate read is faster than reading the bytes between them. */
  const MAX_SKIPPED_BYTES = 8 << 10
  /** A sort key has 64 bits, but is accessed as a low and a high word, which avoids a bigint per value. */
  const KEY_WORDS = 2
  const INDEX_BITS = 20
  const INDEX_MASK = (1 << INDEX_BITS) - 1
  const OFFSETS_PER_LOW_WORD = 2 ** (32 - INDEX_BITS)

  /** For each source, the sort keys `offset << 20 | index` of its values, in little-endian halves. */
  function keysOf({ count, sources, offsets }: ValueJob): Map<number, Uint32Array> {
    // A counting sort: measure the keys of each source, give each source a section, and fill it from its end.
    const ends: number[] = []
    for (let i = 0; i < count; i++) ends[sources[i]!] = (ends[sources[i]!] ?? 0) + KEY_WORDS

    const allKeys = new Uint32Array(KEY_WORDS * count)
    const keys = new Map<number, Uint32Array>()
    let end = 0
    ends.forEach((words, source) => {
      keys.set(source, allKeys.subarray(end, end + words))
      end += words
      ends[source] = end
    })

    for (let i = count - 1; i >= 0; i--) {
      const at = ends[sources[i]!]! - KEY_WORDS
      ends[sources[i]!] = at
      allKeys[at] = (offsets[i]! << INDEX_BITS) | i
      allKeys[at + 1] = Math.floor(offsets[i]! / OFFSETS_PER_LOW_WORD)
    }
    return keys
  }

  /** Returns the offset of the first value that the file does not contain. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loops run for every value, and a helper would have to allocate an object for each read.
  function readFile(fd: number, keys: Uint32Array, { memory, offsets, lengths, starts }: ValueJob): number | undefined {
    // Sorting this view orders `keys` by file offset.
    new BigUint64Array(keys.buffer, keys.byteOffset, keys.length / KEY_WORDS).sort()
    const windowAt = memory.length - windowBytes
    for (let key = 0, next = KEY_WORDS; key < keys.length; next = key + KEY_WORDS) {
      const first = keys[key]! & INDEX_MASK
      const start = offsets[first]!
      let bytes = lengths[first]!
      // Extend the read over the following values while they are near and fit into the window.
      for (; next < keys.length && bytes <= windowBytes; next += KEY_WORDS) {
        const index = keys[next]! & INDEX_MASK
        const from = offsets[index]! - start
        if (from + lengths[index]! > windowBytes || from - bytes > MAX_SKIPPED_BYTES) break
        bytes = Math.max(bytes, from + lengths[index]!)
      }
      // A single value is read straight to its destination.
      const isAlone = next === key + KEY_WORDS
      const count = readSync(fd, memory, isAlone ? starts[first]! : windowAt, bytes, start)
      for (; key < next; key += KEY_WORDS) {
        const index = keys[key]! & INDEX_MASK
        const from = offsets[index]! - start
        if (from + lengths[index]! > count) return offsets[index]
        if (!isAlone) memory.copyWithin(starts[index]!, windowAt + from, windowAt + from + lengths[index]!)
      }
    }
    return undefined
  }

  return (job) => {
    for (const [source, keys] of keysOf(job)) {
      const file = job.files.get(source)
      if (file === undefined) continue
      let fd: number | undefined
      try {
        fd = openSync(file, 'r')
        const offset = readFile(fd, keys, job)
        if (offset !== undefined) return { ...job, failure: { source, offset } }
      } catch (error) {
        return { ...job, failure: { source, error } }
      } finally {
        if (fd !== undefined) closeSync(fd)
      }
    }
    return job
  }
}
