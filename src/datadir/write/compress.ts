import type { Compression } from '../../io/decompress.ts'
import { CHUNK_BYTES, feed } from '../../io/pieces.ts'
import { releaseAfterUse } from '../../io/release-buffers.ts'

/** Compresses the pieces of a snapshot as a server does. A piece is valid until the next one is requested. */
export async function* compressPieces(
  pieces: AsyncIterable<Uint8Array>,
  compression: Compression,
): AsyncGenerator<Uint8Array> {
  // The compressors are imported on demand.
  if (compression === 'none') {
    yield* pieces
  } else if (compression === 'gzip') {
    const { createGzip } = await import('node:zlib')
    const gzip = createGzip({ chunkSize: CHUNK_BYTES })
    feed(gzip, pieces).catch((error) => gzip.destroy(error))
    yield* releaseAfterUse(gzip)
  } else {
    const { snappyEncoder } = await import('../../formats/compression/snappy-encode.ts')
    const encoder = snappyEncoder()
    for await (const piece of pieces) yield* encoder.push(piece)
    yield* encoder.end()
  }
}

/** The file name suffix that servers use for each compression. */
export const SUFFIX: Readonly<Record<Compression, string>> = { none: '', gzip: '.gz', snappy: '.snappy' }
