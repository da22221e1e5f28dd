/*
 * A gzip reader that yields every byte before the damage, as java.util.zip.GZIPInputStream does. node:zlib discards the
 * output of the call that fails, so a file that it rejects is read again with pako. Import this module on first use.
 *
 * pako inflates the raw data only. Headers and trailers are read here, because Java ignores reserved flags and anything
 * after the last member that is not a valid header.
 *
 *   gzip   => member+
 *   member => header deflated crc32:u32 size:u32                         RFC 1952, little-endian
 */

import { crc32 } from 'node:zlib'
import { Inflate } from 'pako'
import { FormatError } from '../errors.ts'
import { DEFLATE_METHOD, GZIP_MAGIC } from './gzip-header.ts'

/**
 * pako inflates all the input of a call at once. Deflate expands at most 1032 times, so a call yields about 1 MiB at
 * most.
 */
const STEP_BYTES = 1 << 10
/** The flags that announce the optional fields of a header. */
const FLAG = { checksum: 2, extra: 4, name: 8, comment: 16 } as const
/** The modification time, the extra flags and the operating system. */
const IGNORED_HEADER_BYTES = 6

/** Yields decompressed pieces, and null when it needs more input: pass that to `next`, or null at the end. */
export type Decompression = Generator<Uint8Array | null, void, Uint8Array | null>

/** A step that yields null whenever it needs more input, and finally returns a T. */
type Reading<T> = Generator<null, T, Uint8Array | null>

/** The members of pako's Inflate that its type declarations keep private. */
interface Inflater extends Omit<Inflate, 'ended' | 'strm'> {
  readonly ended: boolean
  readonly strm: { readonly output: Uint8Array | null; readonly next_out: number; readonly next_in: number }
}

/** Throws FormatError: `short` if the input is truncated, `value` if it cannot be decompressed. */
export function* gunzip(): Decompression {
  const input = new Input()
  yield* readHeader(input)
  for (;;) {
    yield* inflateMember(input)
    try {
      yield* readHeader(input)
    } catch (error) {
      // Without another valid header, the previous member was the last, and any remaining bytes are ignored.
      if (error instanceof FormatError) return
      throw error
    }
  }
}

function* readHeader(input: Input): Reading<void> {
  input.checksum = 0
  for (const byte of GZIP_MAGIC) {
    if ((yield* input.uint(1)) !== byte) throw input.invalid('no gzip header')
  }
  if ((yield* input.uint(1)) !== DEFLATE_METHOD) throw input.invalid('unsupported compression method')
  const flags = yield* input.uint(1)
  yield* input.uint(IGNORED_HEADER_BYTES)

  if (flags & FLAG.extra) {
    for (let left = yield* input.uint(2); left > 0; left--) yield* input.uint(1)
  }
  if (flags & FLAG.name) yield* skipZeroTerminated(input)
  if (flags & FLAG.comment) yield* skipZeroTerminated(input)

  // The optional header checksum is the lower half of the CRC-32 of the header bytes before it.
  const checksum = input.checksum & 0xffff
  if (flags & FLAG.checksum && (yield* input.uint(2)) !== checksum) throw input.invalid('gzip header checksum mismatch')
}

function* skipZeroTerminated(input: Input): Reading<void> {
  let byte = yield* input.uint(1)
  while (byte !== 0) byte = yield* input.uint(1)
}

/** Yields the decompressed data of one member, and then verifies the checksum and size in its trailer. */
function* inflateMember(input: Input): Decompression {
  const inflater = new Inflate({ raw: true }) as unknown as Inflater
  const { strm } = inflater
  const pieces: Uint8Array[] = []
  let size = 0
  let checksum = 0
  inflater.onData = (piece: Uint8Array) => {
    checksum = crc32(piece, checksum)
    size += piece.length
    pieces.push(piece)
  }

  while (!inflater.ended && (yield* input.fill())) {
    inflater.push(input.rest.subarray(0, STEP_BYTES))
    input.skip(strm.next_in)
    for (const piece of pieces.splice(0)) yield piece
  }

  if (!inflater.ended || inflater.err !== 0) {
    // pako has not passed its last, partly filled buffer to onData, so that buffer is yielded before the error.
    if (strm.output !== null) yield strm.output.subarray(0, strm.next_out)
    throw inflater.ended ? input.invalid(inflater.msg) : input.truncated()
  }

  if ((yield* input.uint(4)) !== checksum) throw input.invalid('gzip checksum mismatch')
  if ((yield* input.uint(4)) !== size % 2 ** 32) throw input.invalid('gzip size mismatch')
}

class Input {
  /** The unread part of the current piece. */
  rest: Uint8Array = new Uint8Array()
  /** The CRC-32 of the bytes that `uint` has read. */
  checksum = 0
  private offset = 0
  private ended = false;

  /** Requests input until `rest` is not empty. Returns false at the end of the input. */
  *fill(): Reading<boolean> {
    while (this.rest.length === 0 && !this.ended) {
      const next: Uint8Array | null = yield null
      if (next === null) this.ended = true
      else this.rest = next
    }
    return !this.ended
  }

  /** Reads a little-endian unsigned integer. */
  *uint(bytes: number): Reading<number> {
    let value = 0
    for (let i = 0; i < bytes; i++) {
      if (!(yield* this.fill())) throw this.truncated()
      value += this.rest[0]! * 256 ** i
      this.checksum = crc32(this.rest.subarray(0, 1), this.checksum)
      this.skip(1)
    }
    return value
  }

  skip(bytes: number): void {
    this.rest = this.rest.subarray(bytes)
    this.offset += bytes
  }

  invalid(message: string): FormatError {
    return new FormatError('value', message, this.offset)
  }

  truncated(): FormatError {
    return new FormatError('short', 'unexpected end of file', this.offset)
  }
}
