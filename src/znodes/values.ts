import { isUncompressed } from '../datadir/write/values.ts'
import { openAt } from '../io/byte-source.ts'
import { openRanges, type RangeReader, rangesOf } from '../io/range-reader.ts'
import type { ValueLocation } from '../tree/kernel/tree-kernel.ts'

/** Reads one value from its file. Returns null for null data. Throws `input.*`. */
export async function readValue(
  sources: readonly string[],
  location: ValueLocation,
  signal: AbortSignal,
): Promise<Uint8Array | null> {
  for await (const { bytes } of readValues(sources, [location], signal)) return bytes
  return null
}

/**
 * Reads many values in file order, each with its index in `locations`, so that every file is read only once.
 * Null values come first.
 */
export async function* readValues(
  sources: readonly string[],
  locations: readonly ValueLocation[],
  signal: AbortSignal,
): AsyncGenerator<{ readonly index: number; readonly bytes: Uint8Array | null }> {
  const order = Uint32Array.from(locations.keys()).sort(
    (a, b) => locations[a]!.source - locations[b]!.source || locations[a]!.offset - locations[b]!.offset,
  )
  let openFile: { readonly source: number; readonly ranges: RangeReader } | undefined
  let lastValue: { readonly source: number; readonly offset: number; readonly bytes: Uint8Array } | undefined
  try {
    for (const index of order) {
      const { source, offset, length } = locations[index]!
      if (length <= 0) {
        yield { index, bytes: length < 0 ? null : new Uint8Array() }
        continue
      }
      // A value that is requested twice cannot be read again, because the file is read only forward.
      if (lastValue?.source === source && lastValue.offset === offset) {
        yield { index, bytes: lastValue.bytes }
        continue
      }
      if (openFile?.source !== source) {
        await openFile?.ranges.close()
        // If the next file cannot be opened, the finally block must not close this one again.
        openFile = undefined
        openFile = { source, ranges: await openRangesAt(sources[source]!, offset, signal) }
      }
      const bytes = new Uint8Array(length)
      let copiedBytes = 0
      await openFile.ranges.copy(offset, offset + length, async (piece) => {
        bytes.set(piece, copiedBytes)
        copiedBytes += piece.length
      })
      lastValue = { source, offset, bytes }
      yield { index, bytes }
    }
  } finally {
    await openFile?.ranges.close()
  }
}

/** Seeks to `offset` if the file allows it. Any other file is read from its start. */
async function openRangesAt(file: string, offset: number, signal: AbortSignal): Promise<RangeReader> {
  const canSeek = file !== '-' && (await isUncompressed(file))
  const reader = canSeek ? await openAt(file, offset, signal) : undefined
  return reader ? rangesOf(file, reader, offset) : openRanges(file, signal)
}
