import { promisify } from 'node:util'
import { constants, zstdCompress } from 'node:zlib'
import { allowHeapGrowth } from '../support/heap-growth.ts'
import { coreCount } from '../support/thread.ts'

/** A block is one window, so that a value can refer to any earlier copy in its block. */
const WINDOW_LOG = 21
export const BLOCK_BYTES = 1 << WINDOW_LOG
/** The size of Node's thread pool. More would not help, because four threads compress faster than one replays. */
const MAX_THREADS = 4
/** Exceeds the buffers of all blocks in progress, which saves a sixth of the processor time. */
const HEADROOM_BYTES = 96 << 20
/** The hash table of level 1 forgets most of the window. bench/README.md has the measurements behind these values. */
const PARAMETERS = {
  [constants.ZSTD_c_compressionLevel]: 1,
  [constants.ZSTD_c_windowLog]: WINDOW_LOG,
  [constants.ZSTD_c_hashLog]: 16,
}

/** Compresses the blocks of data objects into zstd frames. */
export class Compressor {
  /** How many blocks a writer should queue behind the one that is being stored. */
  readonly depth: number
  /** Reused, because the garbage collector lets many large buffers accumulate before it frees them. */
  readonly #idleBlocks: Uint8Array[] = []
  #needsHeadroom: boolean

  /** A parallel compressor uses all cores for large inputs. */
  constructor({ parallel = false } = {}) {
    this.depth = parallel ? Math.min(coreCount(), MAX_THREADS) : 1
    this.#needsHeadroom = parallel
  }

  newBlock(): Uint8Array {
    return this.#idleBlocks.pop() ?? new Uint8Array(BLOCK_BYTES)
  }

  /** Compresses the start of a block from `newBlock`, which the caller must not use again. */
  async compress(block: Uint8Array, length: number): Promise<Uint8Array> {
    if (length === BLOCK_BYTES && this.#needsHeadroom) {
      this.#needsHeadroom = false
      allowHeapGrowth(HEADROOM_BYTES)
    }
    // With an output buffer for the worst case, zstd reads the block in place and finishes in one call.
    const chunkSize = length + (length >> 8) + constants.Z_MIN_CHUNK
    const frame = await promisify(zstdCompress)(block.subarray(0, length), { params: PARAMETERS, chunkSize })
    this.#idleBlocks.push(block)
    return frame
  }
}
