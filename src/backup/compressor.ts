import { promisify } from 'node:util'
import { gzip } from 'node:zlib'

export const BLOCK_BYTES = 512 << 10
const DEFAULT_DEPTH = 2
/** The size of Node's thread pool. V8 counts the buffers of further blocks as growth, and keeps collecting its heap. */
const PARALLEL_DEPTH = 4
/**
 * The highest `memLevel` halves the number of Huffman tables, which saves about 14% of the time. A member fits one
 * output buffer even if its block cannot be compressed.
 */
const ZLIB = { level: 1, memLevel: 9, chunkSize: BLOCK_BYTES + 4096 }

/** Compresses the blocks of data objects into gzip members. */
export class Compressor {
  /** How many blocks a writer should keep in progress. */
  readonly depth: number
  /** Reused, because the garbage collector lets many large buffers accumulate before it frees them. */
  readonly #idleBlocks: Uint8Array[] = []

  /** A parallel compressor uses all cores for large inputs. */
  constructor({ parallel = false } = {}) {
    this.depth = parallel ? PARALLEL_DEPTH : DEFAULT_DEPTH
  }

  newBlock(): Uint8Array {
    return this.#idleBlocks.pop() ?? new Uint8Array(BLOCK_BYTES)
  }

  /** Compresses the start of a block from `newBlock`, which the caller must not use again. */
  async compress(block: Uint8Array, length: number): Promise<Uint8Array> {
    const member = await promisify(gzip)(block.subarray(0, length), ZLIB)
    this.#idleBlocks.push(block)
    return member
  }
}
