/* Detects gzip and snappy input, and decompresses it as a stream. */
import { hasGzipMagic } from '../formats/compression/gzip-header.ts'
import { SNAPPY_MAGIC, snappyDecoder } from '../formats/compression/snappy.ts'
import { FormatError, type FormatProblem } from '../formats/errors.ts'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { CHUNK_BYTES, feed, fromChunks, type Read, readChunks } from './pieces.ts'
import { createBufferReleaser, releaseAfterUse } from './release-buffers.ts'

export type Compression = 'none' | 'gzip' | 'snappy'

export function compressionOf(firstBytes: Uint8Array): Compression {
  if (hasGzipMagic(firstBytes)) return 'gzip'
  const hasSnappyMagic =
    firstBytes.length === SNAPPY_MAGIC.length && SNAPPY_MAGIC.every((byte, i) => firstBytes[i] === byte)
  return hasSnappyMagic ? 'snappy' : 'none'
}

/** Reopens the compressed input at its start. */
export type Reopen = () => Promise<{ readonly read: Read; close(): Promise<void> }>

/**
 * Returns a reader of the decompressed bytes, which reports damage as `input.compression`. `reopen` is undefined for
 * input that can be read only once. `end` stops reading at any position.
 */
export function createDecompressor(
  file: string,
  compression: 'gzip' | 'snappy',
  read: Read,
  reopen: Reopen | undefined,
): { readonly read: Read; end(): Promise<unknown> } {
  const gzipChunks = compression === 'gzip' ? gunzipWithRecovery(read, reopen) : undefined
  const readDecompressed = gzipChunks === undefined ? snappyReader(read) : fromChunks(gzipChunks)
  let offset = 0
  const readChecked: Read = async (into) => {
    try {
      const count = await readDecompressed(into)
      offset += count
      return count
    } catch (error) {
      if (!(error instanceof FormatError) && !isZlibError(error)) throw error
      const reason = (error as Error).message
      throw new ZkopsError('input.compression', `cannot decompress ${file} after byte ${offset}: ${reason}`, {
        file,
        offset,
        hint: 'Use another copy of the file.',
        cause: error,
      })
    }
  }
  return { read: readChecked, end: async () => gzipChunks?.return(undefined) }
}

/** Classifies an `input.compression` error as truncation, an invalid length or other damage. */
export function decompressionProblem({ cause }: ZkopsError): FormatProblem {
  if (cause instanceof FormatError) return cause.problem
  return systemErrorCode(cause) === 'Z_BUF_ERROR' ? 'short' : 'value'
}

function isZlibError(error: unknown): boolean {
  return /^Z_/.test(systemErrorCode(error) ?? '')
}

/**
 * Decompresses with zlib, which discards its pending output on an error. A file is then reread with the decoder in
 * gunzip.ts, which yields every byte before the damage.
 */
async function* gunzipWithRecovery(read: Read, reopen: Reopen | undefined): AsyncGenerator<Uint8Array> {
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

/** Blocks are small, so each read returns as many as fit. Data before damage is returned before the error is thrown. */
function snappyReader(read: Read): Read {
  const decoder = snappyDecoder()
  const release = createBufferReleaser()
  const inputBuffer = new Uint8Array(CHUNK_BYTES)
  // Pushing no bytes gives an empty iterator to start with.
  let blocks: Iterator<Uint8Array> = decoder.push(inputBuffer.subarray(0, 0))
  let block: Uint8Array = new Uint8Array()
  let blockOffset = 0
  /** Once set, every later read throws this error. */
  let failure: unknown

  /** Returns false if the decoder needs more input for another block. */
  const advanceToNextBlock = (): boolean => {
    release(block)
    const next = blocks.next()
    block = next.done ? new Uint8Array() : next.value
    blockOffset = 0
    return !next.done
  }

  /** Passes more input to the decoder. Returns false at the end. */
  const refill = async (): Promise<boolean> => {
    const count = await read(inputBuffer)
    if (count === 0) decoder.end()
    else blocks = decoder.push(inputBuffer.subarray(0, count))
    return count > 0
  }

  /** Copies from the blocks that need no more input. An error is thrown now only if no data precedes it. */
  const copyBlocks = (into: Uint8Array): number => {
    let filled = 0
    try {
      while (filled < into.length && (blockOffset < block.length || advanceToNextBlock())) {
        const part = block.subarray(blockOffset, blockOffset + into.length - filled)
        into.set(part, filled)
        filled += part.length
        blockOffset += part.length
      }
    } catch (error) {
      if (filled === 0) throw error
      failure = error
    }
    return filled
  }

  return async (into) => {
    if (failure !== undefined) throw failure
    if (into.length === 0) return 0
    try {
      let filled = copyBlocks(into)
      while (filled === 0 && (await refill())) filled = copyBlocks(into)
      return filled
    } catch (error) {
      failure = error
      throw error
    }
  }
}
