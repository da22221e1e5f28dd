/* Decompresses a gzip stream, and recovers as much as possible from a damaged one. */

import { systemErrorCode } from '../support/errors.ts'
import { CHUNK_BYTES, feed, type Read, readChunks } from './pieces.ts'
import { releaseAfterUse } from './release-buffers.ts'

/** Reopens the compressed input at its start. */
export type Reopen = () => Promise<{ readonly read: Read; close(): Promise<void> }>

export function isZlibError(error: unknown): boolean {
  return /^Z_/.test(systemErrorCode(error) ?? '')
}

/**
 * Decompresses with zlib, which discards its pending output on an error. A file is then reread with the decoder in
 * gunzip.ts, which yields every byte before the damage.
 */
export async function* gunzipWithRecovery(read: Read, reopen: Reopen | undefined): AsyncGenerator<Uint8Array> {
  let yieldedBytes = 0
  try {
    for await (const piece of gunzipWithZlib(read)) {
      yieldedBytes += piece.length
      yield piece
    }
  } catch (error) {
    if (!isZlibError(error) || reopen === undefined) throw error
    const reopened = await reopen()
    try {
      // The second decoder starts from the beginning, so skip what zlib has already delivered.
      let bytesToSkip = yieldedBytes
      for await (const piece of gunzipUntilError(readChunks(reopened.read))) {
        if (piece.length > bytesToSkip) yield piece.subarray(bytesToSkip)
        bytesToSkip = Math.max(0, bytesToSkip - piece.length)
      }
    } finally {
      await reopened.close()
    }
  }
}

/** Yields every byte before the damage. If `header` is set, it replaces the first bytes of the input. */
export async function* gunzipUntilError(
  pieces: AsyncIterator<Uint8Array>,
  header?: Uint8Array,
): AsyncGenerator<Uint8Array> {
  const { gunzip } = await import('../formats/compression/gunzip.ts')
  const decompressor = gunzip()
  let step = decompressor.next(null)
  for (let isFirstStep = true; !step.done; isFirstStep = false) {
    // The decompressor yields either output, or null to request input.
    if (step.value !== null) {
      yield step.value
      step = decompressor.next(null)
      continue
    }
    const { value: piece }: IteratorResult<Uint8Array, undefined> = await pieces.next()
    // The first step is always a request for input, so this piece is the start of the file.
    if (isFirstStep && header !== undefined) piece?.set(header.subarray(0, piece.length))
    step = decompressor.next(piece ?? null)
  }
}

/** Yields chunks of at most CHUNK_BYTES, however high the compression ratio is. */
async function* gunzipWithZlib(read: Read): AsyncGenerator<Uint8Array> {
  // Imported lazily, because plain logs do not need it.
  const { createGunzip } = await import('node:zlib')
  const gunzip = createGunzip({ chunkSize: CHUNK_BYTES })
  feed(gunzip, readChunks(read)).catch((error) => gunzip.destroy(error))
  yield* releaseAfterUse(gunzip)
}
