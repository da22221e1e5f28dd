/* Reads the values of many znodes from a running server, with several batches in flight. */

import { pipelined } from '../../support/pipelined.ts'
import { isAbsent, type PathValue, type Znode } from '../source.ts'
import { BATCH_OPS } from './batches.ts'
import { BATCHES_IN_FLIGHT, batchesByValueSize, batchesOf, type Slice } from './slices.ts'
import type { WalkParts } from './sorted-walk.ts'

/** Reads values of unknown size, and yields each with the index of its path. */
export async function* liveValues(
  { reader, real: toServerPath, limiter }: WalkParts,
  paths: readonly string[],
): AsyncGenerator<PathValue> {
  const read = async ({ batch }: Slice<string>) => {
    await limiter.take(batch.length)
    return reader.valuesOfAnySize(batch.map((path) => toServerPath(path)))
  }
  const batches = batchesOf(paths, Math.min(BATCH_OPS, limiter.batchSize))
  for await (const [{ from }, values] of pipelined(batches, read, BATCHES_IN_FLIGHT)) {
    for (const [i, bytes] of values.entries()) yield { index: from + i, bytes }
  }
}

/** Reads values of known size, and yields each with the index of its znode. A missing or unreadable value is null. */
export async function* znodeValues(
  { reader, real: toServerPath }: WalkParts,
  znodes: readonly Znode[],
): AsyncGenerator<{ readonly index: number; readonly bytes: Uint8Array | null }> {
  const read = ({ batch }: Slice<Znode>) => reader.values(batch.map(({ path }) => toServerPath(path)))
  for await (const [{ from }, values] of pipelined(batchesByValueSize(znodes), read, BATCHES_IN_FLIGHT)) {
    for (const [i, value] of values.entries()) yield { index: from + i, bytes: isAbsent(value) ? null : value }
  }
}
