/* Detects gzip and snappy input, and decompresses it as a stream. */

import { hasGzipMagic } from '../formats/compression/gzip-header.ts'
import { SNAPPY_MAGIC } from '../formats/compression/snappy.ts'
import { FormatError, type FormatProblem } from '../formats/errors.ts'
import { systemErrorCode, ZkopsError } from '../support/errors.ts'
import { gunzipWithRecovery, isZlibError, type Reopen } from './gzip-reader.ts'
import { fromChunks, type Read } from './pieces.ts'
import { snappyReader } from './snappy-reader.ts'

export type Compression = 'none' | 'gzip' | 'snappy'

export function compressionOf(firstBytes: Uint8Array): Compression {
  if (hasGzipMagic(firstBytes)) return 'gzip'
  const hasSnappyMagic =
    firstBytes.length === SNAPPY_MAGIC.length && SNAPPY_MAGIC.every((byte, i) => firstBytes[i] === byte)
  return hasSnappyMagic ? 'snappy' : 'none'
}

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
