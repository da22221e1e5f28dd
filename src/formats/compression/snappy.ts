/*
 * stream => magic:82 'SNAPPY' 00 version:int compatible:int (length:int block)*     snappy-java SnappyOutputStream
 *   block => uncompressed:varint element*                                            raw snappy, self-contained
 *     element => tag:byte …      low two bits: 0 literal, 1 copy (1-byte offset), 2 copy (2-byte), 3 copy (4-byte)
 *
 * Integers are big-endian in the stream and little-endian inside a block. The header may repeat between blocks.
 */
import { FormatError, type FormatProblem } from '../errors.ts'

export const SNAPPY_MAGIC = Uint8Array.of(0x82, 0x53, 0x4e, 0x41, 0x50, 0x50, 0x59, 0x00)
export const SNAPPY_HEADER_BYTES = 16
/** The uncompressed block size of SnappyOutputStream. Only the last block is smaller. */
export const SNAPPY_BLOCK_BYTES = 32 << 10
/** The length field before each block of a stream. */
export const BLOCK_LENGTH_BYTES = 4
/** Block sizes are untrusted. This limit is far above the 32 KiB that snappy-java writes. */
const MAX_BLOCK_BYTES = 64 << 20
/** The limit of snappy-java. Above it, the library throws an Error, which terminates a server. */
const MAX_CHUNK_BYTES = 512 << 20

/** Accepts compressed chunks of any size and yields complete blocks. */
export interface SnappyDecoder {
  /** Yields the blocks before a damaged one, then throws FormatError (`length` for an invalid length). */
  push(piece: Uint8Array): Generator<Uint8Array>
  /** Throws FormatError: `short` when the stream ends in the length of a block, `value` when it ends inside one. */
  end(): void
}

export function snappyDecoder(): SnappyDecoder {
  // `pending` is the part of `buffer` that is not decoded yet, and `offset` is its position in the file.
  let buffer = new Uint8Array()
  let pending = buffer
  let offset = 0
  const drop = (count: number) => {
    pending = pending.subarray(count)
    offset += count
  }
  const add = (piece: Uint8Array) => {
    const pendingBytes = pending.length
    if (pendingBytes + piece.length > buffer.length) {
      const larger = new Uint8Array(2 * (pendingBytes + piece.length))
      larger.set(pending)
      buffer = larger
    } else {
      buffer.copyWithin(0, pending.byteOffset, pending.byteOffset + pendingBytes)
    }
    buffer.set(piece, pendingBytes)
    pending = buffer.subarray(0, pendingBytes + piece.length)
  }
  return {
    *push(piece) {
      add(piece)
      while (pending.length >= BLOCK_LENGTH_BYTES) {
        // A length that began with this byte would be negative, so it can only start a header.
        if (pending[0] === SNAPPY_MAGIC[0]) {
          if (pending.length < SNAPPY_HEADER_BYTES) break
          checkMagic(pending, offset)
          drop(SNAPPY_HEADER_BYTES)
          continue
        }
        const blockEnd = BLOCK_LENGTH_BYTES + readBlockLength(pending, offset)
        if (pending.length < blockEnd) break
        yield decodeCompleteBlock(pending.subarray(BLOCK_LENGTH_BYTES, blockEnd), offset + BLOCK_LENGTH_BYTES)
        drop(blockEnd)
      }
    },
    end() {
      if (pending.length === 0) return
      const problem = pending.length < BLOCK_LENGTH_BYTES ? 'short' : 'value'
      throw new FormatError(problem, 'the snappy stream ends inside a block', offset)
    },
  }
}

function checkMagic(header: Uint8Array, offset: number): void {
  const mismatchAt = SNAPPY_MAGIC.findIndex((byte, i) => header[i] !== byte)
  if (mismatchAt === -1) return
  // snappy-java reads this as a negative length, unless the first four bytes are intact.
  throw new FormatError(mismatchAt >= BLOCK_LENGTH_BYTES ? 'value' : 'length', 'no snappy header', offset)
}

function readBlockLength(bytes: Uint8Array, offset: number): number {
  const length = new DataView(bytes.buffer, bytes.byteOffset).getInt32(0)
  if (length >= 0 && length <= MAX_BLOCK_BYTES) return length
  // The problem 'length' is reserved for lengths that would also terminate a server.
  const problem = length < 0 || length > MAX_CHUNK_BYTES ? 'length' : 'value'
  throw new FormatError(problem, `invalid snappy block length ${length}`, offset)
}

/** A truncated block is a `value` error rather than `short`, because the stream continues after it. */
function decodeCompleteBlock(input: Uint8Array, offset: number): Uint8Array {
  try {
    return decodeSnappyBlock(input, offset)
  } catch (error) {
    if (!(error instanceof FormatError)) throw error
    throw new FormatError('value', error.message, error.offset)
  }
}

/** Decodes one raw block, up to `limit` bytes of output. `offset` is its file offset, for error messages. */
export function decodeSnappyBlock(input: Uint8Array, offset = 0, limit = MAX_BLOCK_BYTES): Uint8Array {
  const result = snappyBlockOrDamage(input, limit)
  if (result instanceof Uint8Array) return result
  throw new FormatError(result.problem, result.message, offset + result.at)
}

interface BlockDamage {
  readonly problem: FormatProblem
  readonly message: string
  readonly at: number
}

const TRUNCATED = 'the snappy block is truncated'

/** For callers that probe arbitrary bytes, because throwing takes much longer than decoding a small block. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The loop runs for every few bytes of a compressed file, so its positions stay in local variables.
export function snappyBlockOrDamage(input: Uint8Array, limit: number): Uint8Array | BlockDamage {
  const { length: inputBytes } = input
  let at = 0
  let size = 0
  // The decompressed size is a varint: 7 bits per byte, lowest first, with the top bit set in all but the last byte.
  for (let shift = 0; ; shift += 7) {
    if (at === inputBytes) return { problem: 'short', message: TRUNCATED, at }
    const part = input[at++]!
    size += (part & 0x7f) * 2 ** shift
    if (part < 0x80) break
    if (shift > 28) return { problem: 'length', message: 'the snappy block has an invalid size', at }
  }
  // No element expands by more than a factor of 64.
  if (size > MAX_BLOCK_BYTES || size > inputBytes * 64) {
    return { problem: 'length', message: `invalid decompressed size of a snappy block: ${size} bytes`, at: 0 }
  }

  const output = new Uint8Array(Math.min(size, limit))
  let outputAt = 0
  while (at < inputBytes) {
    if (outputAt === limit && limit < size) return output
    const tag = input[at++]!
    const kind = tag & 3
    const isLiteral = kind === 0
    // A copy has 1, 2 or 4 bytes of offset. In a literal, the tag values 60 to 63 announce 1 to 4 bytes of length.
    let extraBytes = kind
    if (isLiteral) extraBytes = Math.max(0, (tag >>> 2) - 59)
    else if (kind === 3) extraBytes = 4
    if (at + extraBytes > inputBytes) return { problem: 'short', message: TRUNCATED, at: inputBytes }
    let operand = 0
    for (let i = extraBytes - 1; i >= 0; i--) operand = operand * 256 + input[at + i]!
    at += extraBytes

    if (isLiteral) {
      const length = (extraBytes === 0 ? tag >>> 2 : operand) + 1
      if (at + length > inputBytes || outputAt + length > size) {
        return { problem: 'short', message: 'a snappy literal extends past its block', at }
      }
      const end = Math.min(outputAt + length, limit)
      for (let from = at; outputAt < end; outputAt++, from++) output[outputAt] = input[from]!
      at += length
      continue
    }

    // A short copy has 3 bits of length, counted from 4, and the upper 3 bits of its offset in the tag.
    const isShortCopy = kind === 1
    const length = isShortCopy ? ((tag >>> 2) & 7) + 4 : (tag >>> 2) + 1
    const distance = isShortCopy ? ((tag >>> 5) << 8) | operand : operand
    if (distance === 0 || distance > outputAt || outputAt + length > size) {
      return { problem: 'value', message: 'a snappy copy points outside its block', at }
    }
    // The ranges may overlap: a copy with a short distance repeats its own output.
    for (let end = Math.min(outputAt + length, limit); outputAt < end; outputAt++) {
      output[outputAt] = output[outputAt - distance]!
    }
  }
  if (outputAt !== output.length) {
    return { problem: 'short', message: 'the snappy block is shorter than its declared size', at }
  }
  return output
}
