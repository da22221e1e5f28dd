/*
 * stream => SnappyOutputStream format, with a magic number; see formats/compression/snappy.ts
 * framed => ff 06 00 00 'sNaPpY' chunk*                     the framing format of snappy itself
 *   chunk => type:byte length:3 bytes, little-endian, …     00 checksum:int raw block, 01 checksum:int plain bytes,
 *                                                           80 to ff skipped, others unknown; checksums are ignored
 * block  => one raw block, as Curator's SnappyCompressionProvider stores it. It has no magic, so it must be fully
 *           valid and decompress to a recognised format.
 */
import { decodeSnappyBlock, SNAPPY_MAGIC, snappyBlockOrDamage, snappyDecoder } from '../compression/snappy.ts'
import { FormatError } from '../errors.ts'
import { decodeTruncated, MAX_DECOMPRESSED_BYTES, type ReadInner } from './deflate.ts'
import { hasMagic } from './magic.ts'
import type { CompressedPayload } from './types.ts'

const FRAMED_MAGIC = Buffer.from('\xff\x06\0\0sNaPpY', 'latin1')
const CHUNK_TYPE = { compressed: 0, plain: 1, firstSkipped: 0x80 } as const
const CHUNK_HEAD_BYTES = 4
const CHECKSUM_BYTES = 4
const CHUNK_BYTES = 1 << 20
/** Shorter results are too likely to be false matches. */
const MIN_BLOCK_BYTES = 4
/** Any bytes decode as one of these kinds, so they do not confirm that a block was compressed. */
const FALLBACK_KINDS: readonly string[] = ['binary', 'int32', 'int64']

export function readSnappyStream(bytes: Uint8Array, decodeInner: ReadInner): CompressedPayload | null {
  const read = blockReader(bytes)
  if (read === null) return null
  const blocks: Uint8Array[] = []
  let decompressedBytes = 0
  try {
    for (const block of read(bytes)) {
      blocks.push(block)
      decompressedBytes += block.length
      if (decompressedBytes > MAX_DECOMPRESSED_BYTES) {
        return decodeTruncated('snappy', Buffer.concat(blocks).subarray(0, MAX_DECOMPRESSED_BYTES), decodeInner)
      }
    }
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    return { kind: 'snappy', error: error.message }
  }
  return { kind: 'snappy', bytes: decompressedBytes, value: decodeInner(Buffer.concat(blocks)) }
}

/** Selects the format by its magic number. */
function blockReader(bytes: Uint8Array): typeof streamBlocks | null {
  if (hasMagic(bytes, SNAPPY_MAGIC)) return streamBlocks
  return hasMagic(bytes, FRAMED_MAGIC) ? framedBlocks : null
}

function* streamBlocks(bytes: Uint8Array): Generator<Uint8Array> {
  const decoder = snappyDecoder()
  for (let at = 0; at < bytes.length; at += CHUNK_BYTES) yield* decoder.push(bytes.subarray(at, at + CHUNK_BYTES))
  decoder.end()
}

function* framedBlocks(bytes: Uint8Array): Generator<Uint8Array> {
  for (let at = 0; at < bytes.length;) {
    const type = bytes[at]!
    const [low = 0, middle = 0, high = 0] = bytes.subarray(at + 1, at + CHUNK_HEAD_BYTES)
    const from = at + CHUNK_HEAD_BYTES
    const to = from + (low | (middle << 8) | (high << 16))
    if (to > bytes.length) throw new FormatError('short', 'the snappy stream ends inside a chunk', at)
    if (type > CHUNK_TYPE.plain && type < CHUNK_TYPE.firstSkipped) {
      throw new FormatError('value', `unknown snappy chunk type ${type}`, at)
    }
    const content = bytes.subarray(from + CHECKSUM_BYTES, to)
    if (type === CHUNK_TYPE.compressed) yield decodeSnappyBlock(content, from + CHECKSUM_BYTES)
    else if (type === CHUNK_TYPE.plain) yield content
    at = to
  }
}

export function readSnappyBlock(bytes: Uint8Array, decodeInner: ReadInner): CompressedPayload | null {
  // One byte beyond the limit shows whether the content exceeds it.
  const content = snappyBlockOrDamage(bytes, MAX_DECOMPRESSED_BYTES + 1)
  if (!(content instanceof Uint8Array) || content.length < MIN_BLOCK_BYTES) return null
  const payload: CompressedPayload =
    content.length > MAX_DECOMPRESSED_BYTES
      ? decodeTruncated('snappy', content.subarray(0, MAX_DECOMPRESSED_BYTES), decodeInner)
      : { kind: 'snappy', bytes: content.length, value: decodeInner(content) }
  const isUnrecognized = 'value' in payload && FALLBACK_KINDS.includes(payload.value.kind)
  return isUnrecognized ? null : payload
}
