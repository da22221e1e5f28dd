import { throwFileError, withFileErrors } from '../support/errors.ts'
import { readFullyAt } from './pieces.ts'
import { openQuietly } from './quiet-open.ts'

/** Random access to a plain file through a small block cache, for readers that move mostly forward. */
export interface CachedFile {
  /** Returns the bytes at `offset`, or fewer at the end of the file. The result is valid until the next call. */
  bytes(offset: number, length: number): Buffer
  /**
   * The index of the byte at `offset` in the cache's memory, valid until the next call. At least `length` bytes, up to
   * 64 KiB, follow unless the file ends.
   */
  locate(offset: number, length: number): number
  /** The index at which the bytes of the last `locate` end. */
  end(): number
  close(): Promise<void>
}

const BLOCK_BYTES = 1 << 15
/** A direct-mapped cache of 16 MiB. */
const SLOT_COUNT = 1 << 9
const NO_BLOCK = -1
/** The offset of the spill area, which holds reads that span blocks. */
const SPILL_AT = BLOCK_BYTES * SLOT_COUNT
const SPILL_BYTES = 1 << 16
export const CACHE_BYTES = SPILL_AT + SPILL_BYTES

/** `memory` must be CACHE_BYTES long. Throws `input.missing`, `input.unreadable`. */
export async function openCached(file: string, memory: Buffer): Promise<CachedFile> {
  const handle = await openQuietly(file).catch(throwFileError(file))
  let end = 0
  const blockInSlot = new Float64Array(SLOT_COUNT).fill(NO_BLOCK)
  const bytesInSlot = new Uint32Array(SLOT_COUNT)
  let multiBlockBuffer: Buffer = Buffer.alloc(BLOCK_BYTES)

  /** Loads a block if necessary and returns its index in `memory`. */
  const loadBlock = (blockNumber: number): number => {
    const slot = blockNumber % SLOT_COUNT
    const at = slot * BLOCK_BYTES
    if (blockInSlot[slot] === blockNumber) return at
    // If the read throws, the slot must not appear to hold its previous block.
    blockInSlot[slot] = NO_BLOCK
    bytesInSlot[slot] = read(memory, at, BLOCK_BYTES, blockNumber * BLOCK_BYTES)
    blockInSlot[slot] = blockNumber
    return at
  }
  const read = (into: Buffer, at: number, length: number, position: number): number =>
    withFileErrors(file, () => readFullyAt(handle.fd, into.subarray(at, at + length), position))
  return {
    bytes(offset, length) {
      const blockNumber = Math.floor(offset / BLOCK_BYTES)
      const offsetInBlock = offset - blockNumber * BLOCK_BYTES
      if (offsetInBlock + length <= BLOCK_BYTES) {
        const at = loadBlock(blockNumber)
        return memory.subarray(
          at + offsetInBlock,
          at + Math.min(offsetInBlock + length, bytesInSlot[blockNumber % SLOT_COUNT]!),
        )
      }
      if (multiBlockBuffer.length < length) {
        multiBlockBuffer = Buffer.alloc(Math.max(length, 2 * multiBlockBuffer.length))
      }
      return multiBlockBuffer.subarray(0, read(multiBlockBuffer, 0, length, offset))
    },
    locate(offset, length) {
      const blockNumber = Math.floor(offset / BLOCK_BYTES)
      const offsetInBlock = offset - blockNumber * BLOCK_BYTES
      if (offsetInBlock + length > BLOCK_BYTES) {
        end = SPILL_AT + read(memory, SPILL_AT, Math.min(length, SPILL_BYTES), offset)
        return SPILL_AT
      }
      const at = loadBlock(blockNumber)
      end = at + bytesInSlot[blockNumber % SLOT_COUNT]!
      return at + offsetInBlock
    },
    end: () => end,
    close: () => handle.close(),
  }
}
