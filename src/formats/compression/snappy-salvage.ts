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
  let pending: Uint8Array = new Uint8Array()
  /** The input offset of the first pending byte. */
  let offset = 0
  /** The input offset at which the current damaged range began. Undefined outside such a range. */
  let lostFrom: number | undefined
  let hasInputEnded = false
  let hasYieldedBlock = false

  /** The block length that is stored at `at`. Undefined if it is implausible, or the block is not fully buffered. */
  const lengthAt = (at: number): number | undefined => {
    if (at + BLOCK_LENGTH_BYTES > pending.length) return undefined
    const length = new DataView(pending.buffer, pending.byteOffset + at).getUint32(0)
    if (length === 0 || length > MAX_BLOCK_BYTES) return undefined
    const isBuffered = at + BLOCK_LENGTH_BYTES + length <= pending.length
    return isBuffered ? length : undefined
  }

  /** Decompresses the block whose length field is at `at`. Returns undefined if it is invalid. */
  const decodeBlockAt = (at: number): Uint8Array | undefined => {
    const length = lengthAt(at)
    if (length === undefined) return undefined
    return attemptUnless(FormatError, () =>
      decodeSnappyBlock(pending.subarray(at + BLOCK_LENGTH_BYTES, at + BLOCK_LENGTH_BYTES + length)),
    )
  }

  const hasMagicAt = (at: number) => SNAPPY_MAGIC.every((byte, i) => pending[at + i] === byte)
  const isEnd = (at: number) => hasInputEnded && at === pending.length
  const isValidBoundary = (at: number) => isEnd(at) || hasMagicAt(at) || decodeBlockAt(at) !== undefined
  const startsWithValidHeader = () =>
    hasMagicAt(0) && pending.length >= SNAPPY_HEADER_BYTES && isValidBoundary(SNAPPY_HEADER_BYTES)

  const canResumeAt = (at: number): boolean => {
    const block = decodeBlockAt(at)
    if (block === undefined) return false
    return block.length === SNAPPY_BLOCK_BYTES || isValidBoundary(at + BLOCK_LENGTH_BYTES + lengthAt(at)!)
  }

  /** Finds the next block after the damaged one at the start of `pending`. Returns the number of bytes to drop. */
  const findNextBlock = (): number => {
    const length = lengthAt(0)
    if (length !== undefined && isValidBoundary(BLOCK_LENGTH_BYTES + length)) return BLOCK_LENGTH_BYTES + length
    for (let at = 1; at + BLOCK_LENGTH_BYTES < pending.length; at++) {
      // A plausible length starts with a zero byte, which rules out most positions cheaply.
      if (pending[at] === 0 && canResumeAt(at)) return at
    }
    if (hasInputEnded) return pending.length
    // The last bytes may be the start of a length field.
    return Math.max(0, pending.length - (BLOCK_LENGTH_BYTES - 1))
  }

  const drop = (count: number): void => {
    pending = pending.subarray(count)
    offset += count
  }
  const isStreamStart = (block: Uint8Array) => !hasYieldedBlock && expectedPrefix.every((byte, i) => block[i] === byte)

  /** Reports the damaged range that ends at the current offset, if there is one. */
  function* reportPendingLoss(): Generator<SalvagedPiece> {
    if (lostFrom !== undefined) yield { kind: 'lost', from: lostFrom, to: offset }
    lostFrom = undefined
  }

  function* decodePending(): Generator<SalvagedPiece> {
    while (pending.length > 0 && (hasInputEnded || pending.length >= LOOKAHEAD_BYTES)) {
      if (startsWithValidHeader()) {
        yield* reportPendingLoss()
        drop(SNAPPY_HEADER_BYTES)
        continue
      }

      const block = decodeBlockAt(0)
      if (block === undefined) {
        lostFrom ??= offset
        drop(Math.max(1, findNextBlock()))
        continue
      }

      // If only the stream header is damaged, no content is lost.
      if (isStreamStart(block)) lostFrom = undefined
      yield* reportPendingLoss()
      drop(BLOCK_LENGTH_BYTES + lengthAt(0)!)
      hasYieldedBlock = true
      yield { kind: 'bytes', bytes: block }
    }
  }

  return {
    *push(piece) {
      pending = Buffer.concat([pending, piece])
      yield* decodePending()
    },
    *end() {
      hasInputEnded = true
      yield* decodePending()
      yield* reportPendingLoss()
    },
  }
}
