/* Writes the stream format of snappy-java's SnappyOutputStream; see snappy.ts. */
import { SnappyCompressor } from 'snappyjs/snappy_compressor.js'
import { BLOCK_LENGTH_BYTES, SNAPPY_BLOCK_BYTES, SNAPPY_MAGIC } from './snappy.ts'

/** The version and the oldest compatible version, which follow the magic number. */
const VERSIONS = Uint8Array.of(0, 0, 0, 1, 0, 0, 0, 1)

export interface SnappyEncoder {
  /** Each chunk is valid until the next one is requested. */
  push(piece: Uint8Array): Generator<Uint8Array>
  end(): Generator<Uint8Array>
}

export function snappyEncoder(): SnappyEncoder {
  const block = new Uint8Array(SNAPPY_BLOCK_BYTES)
  const output = new Uint8Array(BLOCK_LENGTH_BYTES + maxCompressedLength(SNAPPY_BLOCK_BYTES))
  const view = new DataView(output.buffer)
  let used = 0
  let started = false
  const flushBlock = function* (): Generator<Uint8Array> {
    if (!started) yield Buffer.concat([SNAPPY_MAGIC, VERSIONS])
    started = true
    if (used === 0) return
    const { length } = encodeSnappyBlock(block.subarray(0, used), output.subarray(BLOCK_LENGTH_BYTES))
    view.setInt32(0, length)
    used = 0
    yield output.subarray(0, BLOCK_LENGTH_BYTES + length)
  }
  return {
    *push(piece) {
      for (let at = 0; at < piece.length;) {
        const part = piece.subarray(at, at + block.length - used)
        block.set(part, used)
        used += part.length
        at += part.length
        if (used === block.length) yield* flushBlock()
      }
    },
    end: flushBlock,
  }
}

/** The worst case, as in snappy's MaxCompressedLength. */
function maxCompressedLength(bytes: number): number {
  return 32 + bytes + Math.floor(bytes / 6)
}

/**
 * One raw block. This uses the class behind snappyjs's `compress`, which can reuse `output`: `compress` allocates two
 * buffers per block, which raises peak memory by 30 MiB. The class is internal, so package.json pins the version.
 */
export function encodeSnappyBlock(
  input: Uint8Array,
  output = new Uint8Array(maxCompressedLength(input.length)),
): Uint8Array {
  return output.subarray(0, new SnappyCompressor(input).compressToBuffer(output))
}
