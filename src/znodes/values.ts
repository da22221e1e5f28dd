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
  let open: { readonly source: number; readonly ranges: RangeReader } | undefined
  let last: { readonly source: number; readonly offset: number; readonly bytes: Uint8Array } | undefined
  try {
    for (const index of order) {
      const { source, offset, length } = locations[index]!
      if (length <= 0) {
        yield { index, bytes: length < 0 ? null : new Uint8Array() }
        continue
      }
      // A value that is requested twice cannot be read again, because the file is read only forward.
      if (last?.source === source && last.offset === offset) {
        yield { index, bytes: last.bytes }
        continue
      }
      if (open?.source !== source) {
        await open?.ranges.close()
        open = undefined
        open = { source, ranges: await openRangesAt(sources[source]!, offset, signal) }
      }
      const bytes = new Uint8Array(length)
      let at = 0
      await open.ranges.copy(offset, offset + length, async (piece) => {
        bytes.set(piece, at)
        at += piece.length
      })
      last = { source, offset, bytes }
      yield { index, bytes }
    }
  } finally {
    await open?.ranges.close()
  }
}

/** Seeks to `offset` if the file allows it. Any other file is read from its start. */
async function openRangesAt(file: string, offset: number, signal: AbortSignal): Promise<RangeReader> {
  const canSeek = file !== '-' && (await isUncompressed(file))
  const reader = canSeek ? await openAt(file, offset, signal) : undefined
  return reader ? rangesOf(file, reader, offset) : openRanges(file, signal)
}
