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

/** Creates the function that runs a job. It also runs in a worker thread, so it uses no other value of this file. */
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
  function sortKeysBySource({ count, sources, offsets }: ValueJob): Map<number, Uint32Array> {
    // This is a counting sort by source. Each cursor first counts the words that the keys of its source need.
    const sectionCursors: number[] = []
    for (let i = 0; i < count; i++) sectionCursors[sources[i]!] = (sectionCursors[sources[i]!] ?? 0) + KEY_WORDS

    // Give each source a section of one array, and move its cursor to the end of that section.
    const allKeys = new Uint32Array(KEY_WORDS * count)
    const keys = new Map<number, Uint32Array>()
    let end = 0
    sectionCursors.forEach((wordCount, source) => {
      keys.set(source, allKeys.subarray(end, end + wordCount))
      end += wordCount
      sectionCursors[source] = end
    })

    // Fill each section backwards. The low word has the index and the lowest offset bits, and the high word the rest.
    for (let i = count - 1; i >= 0; i--) {
      const at = sectionCursors[sources[i]!]! - KEY_WORDS
      sectionCursors[sources[i]!] = at
      allKeys[at] = (offsets[i]! << INDEX_BITS) | i
      allKeys[at + 1] = Math.floor(offsets[i]! / OFFSETS_PER_LOW_WORD)
    }
    return keys
  }

  /** Returns the offset of the first value that the file does not contain. */
  // biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loops run for every value, and a helper would have to allocate an object for each read.
  function copyValuesFromFile(
    fd: number,
    keys: Uint32Array,
    { memory, offsets, lengths, starts }: ValueJob,
  ): number | undefined {
    // Sorting this view orders `keys` by file offset.
    new BigUint64Array(keys.buffer, keys.byteOffset, keys.length / KEY_WORDS).sort()
    const windowAt = memory.length - windowBytes
    // Each pass serves the keys in [keyAt, groupEnd) with one read. The last inner loop advances `keyAt`.
    for (let keyAt = 0, groupEnd = KEY_WORDS; keyAt < keys.length; groupEnd = keyAt + KEY_WORDS) {
      const firstIndex = keys[keyAt]! & INDEX_MASK
      const readOffset = offsets[firstIndex]!
      let spanBytes = lengths[firstIndex]!
      // Extend the read over the following values while they are near and fit into the window.
      for (; groupEnd < keys.length && spanBytes <= windowBytes; groupEnd += KEY_WORDS) {
        const index = keys[groupEnd]! & INDEX_MASK
        const offsetInSpan = offsets[index]! - readOffset
        if (offsetInSpan + lengths[index]! > windowBytes || offsetInSpan - spanBytes > MAX_SKIPPED_BYTES) break
        spanBytes = Math.max(spanBytes, offsetInSpan + lengths[index]!)
      }
      // A single value is read straight to its destination.
      const isAlone = groupEnd === keyAt + KEY_WORDS
      const bytesRead = readSync(fd, memory, isAlone ? starts[firstIndex]! : windowAt, spanBytes, readOffset)
      for (; keyAt < groupEnd; keyAt += KEY_WORDS) {
        const index = keys[keyAt]! & INDEX_MASK
        const offsetInSpan = offsets[index]! - readOffset
        if (offsetInSpan + lengths[index]! > bytesRead) return offsets[index]
        if (!isAlone) {
          memory.copyWithin(starts[index]!, windowAt + offsetInSpan, windowAt + offsetInSpan + lengths[index]!)
        }
      }
    }
    return undefined
  }

  return (job) => {
    for (const [source, keys] of sortKeysBySource(job)) {
      const file = job.files.get(source)
      if (file === undefined) continue
      let fd: number | undefined
      try {
        fd = openSync(file, 'r')
        const offset = copyValuesFromFile(fd, keys, job)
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
