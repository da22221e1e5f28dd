/*
 * Decompresses the intact blocks of a damaged snappy stream (layout: snappy.ts). Blocks are independent, so decoding
 * resumes after a damaged one: at its declared end if a block starts there, and otherwise at the next valid block that
 * has the standard size or is followed by another block or the end.
 */
import { attemptUnless } from '../../support/errors.ts'
import { FormatError } from '../errors.ts'
import { decodeSnappyBlock, SNAPPY_MAGIC } from './snappy.ts'

/** A range of the compressed input that cannot be decompressed. */
export interface CompressedLoss {
  readonly from: number
  readonly to: number
}

export type SalvagedPiece =
  | { readonly kind: 'bytes'; readonly bytes: Uint8Array }
  /** Data is missing between the adjacent pieces. */
  | ({ readonly kind: 'lost' } & CompressedLoss)

const HEADER_BYTES = 16
/** The block size of SnappyOutputStream. Only the last block is smaller. */
const BLOCK_BYTES = 32 << 10
/** A larger block length is treated as damage. */
const MAX_BLOCK = 1 << 20
/** The lookahead, enough for two blocks. */
const LOOKAHEAD_BYTES = 2 * (MAX_BLOCK + 4)

export interface SnappySalvage {
  push(piece: Uint8Array): Generator<SalvagedPiece>
  end(): Generator<SalvagedPiece>
}

/** If the first block starts with `expectedPrefix`, no earlier data is lost. */
export function snappySalvage(expectedPrefix: Uint8Array): SnappySalvage {
  let pending: Uint8Array = new Uint8Array()
  /** The input offset of the first pending byte. */
  let offset = 0
  let lostFrom: number | undefined
  let ended = false
  let started = false

  const lengthAt = (at: number): number | undefined => {
    if (at + 4 > pending.length) return undefined
    const length = new DataView(pending.buffer, pending.byteOffset + at).getUint32(0)
    return length > 0 && length <= MAX_BLOCK && at + 4 + length <= pending.length ? length : undefined
  }
  const blockAt = (at: number): Uint8Array | undefined => {
    const length = lengthAt(at)
    if (length === undefined) return undefined
    return attemptUnless(FormatError, () => decodeSnappyBlock(pending.subarray(at + 4, at + 4 + length)))
  }
  const isHeader = (at: number) => SNAPPY_MAGIC.every((byte, i) => pending[at + i] === byte)
  const isValidBoundary = (at: number) => (ended && at === pending.length) || isHeader(at) || blockAt(at) !== undefined
  const isCompleteHeader = () => isHeader(0) && pending.length >= HEADER_BYTES && isValidBoundary(HEADER_BYTES)
  /** Finds the next block after the damaged one at the start of `pending`. */
  const nextBlock = (): number => {
    const length = lengthAt(0)
    if (length !== undefined && isValidBoundary(4 + length)) return 4 + length
    for (let at = 1; at + 4 < pending.length; at++) {
      if (pending[at] !== 0) continue
      const block = blockAt(at)
      if (block !== undefined && (block.length === BLOCK_BYTES || isValidBoundary(at + 4 + lengthAt(at)!))) return at
    }
    return pending.length - (ended ? 0 : Math.min(pending.length, 3))
  }
  const drop = (count: number): void => {
    pending = pending.subarray(count)
    offset += count
  }
  function* decodePending(): Generator<SalvagedPiece> {
    while (pending.length > 0 && (ended || pending.length >= LOOKAHEAD_BYTES)) {
      const intact = isCompleteHeader() ? null : blockAt(0)
      if (intact === undefined) {
        lostFrom ??= offset
        drop(Math.max(1, nextBlock()))
        continue
      }
      if (lostFrom !== undefined) {
        // If only the stream header is damaged, no content is lost.
        const isStreamStart = !started && intact !== null && expectedPrefix.every((byte, i) => intact[i] === byte)
        if (!isStreamStart) yield { kind: 'lost', from: lostFrom, to: offset }
        lostFrom = undefined
      }
      if (intact === null) {
        drop(HEADER_BYTES)
      } else {
        const length = lengthAt(0)!
        drop(4 + length)
        started = true
        yield { kind: 'bytes', bytes: intact }
      }
    }
  }
  return {
    *push(piece) {
      pending = Buffer.concat([pending, piece])
      yield* decodePending()
    },
    *end() {
      ended = true
      yield* decodePending()
      if (lostFrom !== undefined) yield { kind: 'lost', from: lostFrom, to: offset }
    },
  }
}
