/*
 * Decompresses the intact blocks of a damaged snappy stream (layout: snappy.ts). Blocks are independent, so decoding
 * resumes after a damaged one: at its declared end if a block starts there, and otherwise at the next valid block that
 * has the standard size or is followed by another block or the end.
 */
import { attemptUnless } from '../../support/errors.ts'
import { FormatError } from '../errors.ts'
import {
  BLOCK_LENGTH_BYTES,
  decodeSnappyBlock,
  SNAPPY_BLOCK_BYTES,
  SNAPPY_HEADER_BYTES,
  SNAPPY_MAGIC,
} from './snappy.ts'

/** A range of the compressed input that cannot be decompressed. */
export interface CompressedLoss {
  readonly from: number
  readonly to: number
}

export type SalvagedPiece =
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  /** Data is missing between the adjacent pieces. */
  | ({ readonly kind: 'lost' } & CompressedLoss)

/** A larger block length is treated as damage. */
const MAX_BLOCK_BYTES = 1 << 20
/** The lookahead, enough for two blocks. */
const LOOKAHEAD_BYTES = 2 * (MAX_BLOCK_BYTES + BLOCK_LENGTH_BYTES)

export interface SnappySalvage {
  push(piece: Uint8Array): Generator<SalvagedPiece>
  end(): Generator<SalvagedPiece>
}

/**
 * Creates a salvaging decoder. `expectedPrefix` is how the decompressed content begins. If the first intact block
 * starts with it, any damage before that block is not reported as a loss.
 */
export function snappySalvage(expectedPrefix: Uint8Array): SnappySalvage {
  const input = new PendingInput()
  /** The input offset at which the current damaged range began. Undefined outside such a range. */
  let lostFrom: number | undefined
  let hasYieldedBlock = false

  const isStreamStart = (block: Uint8Array) => !hasYieldedBlock && expectedPrefix.every((byte, i) => block[i] === byte)

  /** Reports the damaged range that ends at the current offset, if there is one. */
  function* reportPendingLoss(): Generator<SalvagedPiece> {
    if (lostFrom !== undefined) yield { kind: 'lost', from: lostFrom, to: input.offset }
    lostFrom = undefined
  }

  function* decodePending(): Generator<SalvagedPiece> {
    while (input.canDecode()) {
      if (input.startsWithValidHeader()) {
        yield* reportPendingLoss()
        input.drop(SNAPPY_HEADER_BYTES)
        continue
      }

      const block = input.decodeBlockAt(0)
      if (block === undefined) {
        lostFrom ??= input.offset
        input.drop(Math.max(1, input.findNextBlock()))
        continue
      }

      // If only the stream header is damaged, no content is lost.
      if (isStreamStart(block)) lostFrom = undefined
      yield* reportPendingLoss()
      input.drop(BLOCK_LENGTH_BYTES + input.lengthAt(0)!)
      hasYieldedBlock = true
      yield { kind: 'bytes', bytes: block }
    }
  }

  return {
    *push(piece) {
      input.append(piece)
      yield* decodePending()
    },
    *end() {
      input.end()
      yield* decodePending()
      yield* reportPendingLoss()
    },
  }
}

/** The compressed input that has not been decoded yet. A position `at` counts from its first byte. */
class PendingInput {
  /** The input offset of the first pending byte. */
  offset = 0
  private pending: Uint8Array = new Uint8Array()
  private hasInputEnded = false

  append(piece: Uint8Array): void {
    this.pending = Buffer.concat([this.pending, piece])
  }

  end(): void {
    this.hasInputEnded = true
  }

  /** Whether enough is buffered to distinguish a damaged block from an incomplete one. */
  canDecode(): boolean {
    return this.pending.length > 0 && (this.hasInputEnded || this.pending.length >= LOOKAHEAD_BYTES)
  }

  /** The block length that is stored at `at`. Undefined if it is implausible, or the block is not fully buffered. */
  lengthAt(at: number): number | undefined {
    if (at + BLOCK_LENGTH_BYTES > this.pending.length) return undefined
    const length = new DataView(this.pending.buffer, this.pending.byteOffset + at).getUint32(0)
    if (length === 0 || length > MAX_BLOCK_BYTES) return undefined
    const isBuffered = at + BLOCK_LENGTH_BYTES + length <= this.pending.length
    return isBuffered ? length : undefined
  }

  /** Decompresses the block whose length field is at `at`. Returns undefined if it is invalid. */
  decodeBlockAt(at: number): Uint8Array | undefined {
    const length = this.lengthAt(at)
    if (length === undefined) return undefined
    return attemptUnless(FormatError, () =>
      decodeSnappyBlock(this.pending.subarray(at + BLOCK_LENGTH_BYTES, at + BLOCK_LENGTH_BYTES + length)),
    )
  }

  private hasMagicAt(at: number): boolean {
    return SNAPPY_MAGIC.every((byte, i) => this.pending[at + i] === byte)
  }

  private isEnd(at: number): boolean {
    return this.hasInputEnded && at === this.pending.length
  }

  private isValidBoundary(at: number): boolean {
    return this.isEnd(at) || this.hasMagicAt(at) || this.decodeBlockAt(at) !== undefined
  }

  startsWithValidHeader(): boolean {
    return this.hasMagicAt(0) && this.pending.length >= SNAPPY_HEADER_BYTES && this.isValidBoundary(SNAPPY_HEADER_BYTES)
  }

  private canResumeAt(at: number): boolean {
    const block = this.decodeBlockAt(at)
    if (block === undefined) return false
    return block.length === SNAPPY_BLOCK_BYTES || this.isValidBoundary(at + BLOCK_LENGTH_BYTES + this.lengthAt(at)!)
  }

  /** Finds the next block after the damaged one at the start of `pending`. Returns the number of bytes to drop. */
  findNextBlock(): number {
    const length = this.lengthAt(0)
    if (length !== undefined && this.isValidBoundary(BLOCK_LENGTH_BYTES + length)) return BLOCK_LENGTH_BYTES + length

    // A block that starts in the last bytes may be incomplete, so they are searched once more input has arrived.
    const deferredBytes = this.hasInputEnded ? 0 : BLOCK_LENGTH_BYTES + MAX_BLOCK_BYTES
    const searchEnd = this.pending.length - deferredBytes
    for (let at = 1; at < searchEnd; at++) {
      // A plausible length starts with a zero byte, which rules out most positions cheaply.
      if (this.pending[at] === 0 && this.canResumeAt(at)) return at
    }
    return searchEnd
  }

  drop(count: number): void {
    this.pending = this.pending.subarray(count)
    this.offset += count
  }
}
