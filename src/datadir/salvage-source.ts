/*
 * Reads as much of a damaged file as possible: all of an uncompressed file, gzip up to the damage, and snappy also
 * after it, because its blocks are independent. A second read gives the same bytes. Memory is constant at any
 * compression ratio.
 */

import { type CompressedLoss, snappySalvage } from '../formats/compression/snappy-salvage.ts'
import { FormatError } from '../formats/errors.ts'
import { type ByteSource, openAt, openSource } from '../io/byte-source.ts'
import type { Compression } from '../io/decompress.ts'
import { gunzipUntilError } from '../io/gzip-reader.ts'
import { fromChunks, type Read, readChunks, readFully } from '../io/pieces.ts'
import { isCode } from '../support/errors.ts'

export interface CompressionDamage extends CompressedLoss {
  readonly why: string
}

export interface SalvageSource extends Pick<ByteSource, 'compression' | 'sizeBytes' | 'read' | 'close'> {
  /** The offsets after which data is missing. The list grows during reading. */
  readonly breaks: readonly number[]
  /** The ranges of the compressed file that cannot be decompressed. The list grows during reading. */
  readonly damages: readonly CompressionDamage[]
  /** Random access, for uncompressed files only. */
  readonly readAt?: ByteSource['readAt']
}

interface Damages {
  readonly breaks: number[]
  readonly damages: CompressionDamage[]
}

const CHUNK_BYTES = 1 << 20
/** The magic number at the start of every snapshot. */
const SNAPSHOT_START = Buffer.from('ZKSN')
/** The header as servers write it. None of its fields affects the data. */
const GZIP_HEADER = Uint8Array.of(0x1f, 0x8b, 8, 0, 0, 0, 0, 0, 0, 0)

/** `namedCompression` is the compression that the name implies, used if the first bytes are damaged. Throws `input.*`. */
export async function openSalvage(
  file: string,
  namedCompression: Compression | null,
  signal: AbortSignal,
): Promise<SalvageSource> {
  const source = await openSource(file, signal)
  const { sizeBytes } = source
  const compression = await actualCompression(source, namedCompression)
  const losses: Damages = { breaks: [], damages: [] }

  const hasIntactGzipHeader = source.compression === 'gzip'
  if (hasIntactGzipHeader) {
    const read = readUntilDamage(source.read, losses, sizeBytes ?? 0)
    return { ...losses, sizeBytes, compression, read, close: () => source.close() }
  }

  // Any other file is opened again, because it must be read as raw bytes from its start.
  await source.close()
  if (compression === 'none') return { ...(await openSource(file, signal)), ...losses, sizeBytes }

  const rawSource = await openAt(file, 0, signal)
  const pieces = readChunks(rawSource.read, CHUNK_BYTES)
  const read =
    compression === 'gzip'
      ? readUntilDamage(fromChunks(gunzipUntilError(pieces, GZIP_HEADER)), losses, sizeBytes ?? 0)
      : fromChunks(decompressSnappy(pieces, losses))
  return { ...losses, sizeBytes, compression, read, close: () => rawSource.close() }
}

/** A magic number outranks the file name. The check may consume the first bytes of `source`. */
async function actualCompression(source: ByteSource, namedCompression: Compression | null): Promise<Compression> {
  if (source.compression !== 'none') return source.compression
  if (namedCompression === null || namedCompression === 'none') return 'none'
  return (await readsSnapshotMagic(source.read)) ? 'none' : namedCompression
}

async function readsSnapshotMagic(read: Read): Promise<boolean> {
  const magic = Buffer.alloc(SNAPSHOT_START.length)
  await readFully(read, magic)
  return magic.equals(SNAPSHOT_START)
}

/** Wraps `read` so that a decompression error is added to `damages`, and then looks like the end of the file. */
function readUntilDamage(read: Read, { damages }: Damages, fileBytes: number): Read {
  return async (into) => {
    if (damages.length > 0) return 0
    try {
      return await read(into)
    } catch (error) {
      const cause = decompressionFailure(error)
      if (cause === undefined) throw error
      const at = cause instanceof FormatError ? Math.min(cause.offset, fileBytes) : fileBytes
      damages.push({ from: at, to: fileBytes, why: cause.message })
      return 0
    }
  }
}

/** Returns the decompressor's own error, or undefined if the read failed for another reason. */
function decompressionFailure(error: unknown): Error | undefined {
  if (isCode(error, 'input.compression')) return error.cause instanceof Error ? error.cause : undefined
  return error instanceof FormatError ? error : undefined
}

/** Yields the intact blocks, and adds each damaged range to `breaks` and `damages`. */
async function* decompressSnappy(
  pieces: AsyncGenerator<Uint8Array>,
  { breaks, damages }: Damages,
): AsyncGenerator<Uint8Array> {
  const salvage = snappySalvage(SNAPSHOT_START)
  let decompressedOffset = 0
  const emitParts = function* (parts: ReturnType<typeof salvage.end>): Generator<Uint8Array> {
    for (const part of parts) {
      if (part.kind === 'lost') {
        breaks.push(decompressedOffset)
        damages.push({ from: part.from, to: part.to, why: 'the compressed blocks are damaged' })
      } else {
        decompressedOffset += part.bytes.length
        yield part.bytes
      }
    }
  }
  for await (const piece of pieces) yield* emitParts(salvage.push(piece))
  yield* emitParts(salvage.end())
}
