/*
 * Decompresses a snappy stream. Its blocks are small, so each read returns as many as fit. Data before damage is
 * returned before the error is thrown.
 */

import { snappyDecoder } from '../formats/compression/snappy.ts'
import { CHUNK_BYTES, type Read } from './pieces.ts'
import { createBufferReleaser } from './release-buffers.ts'

export function snappyReader(readCompressed: Read): Read {
  const reader = new SnappyReader(readCompressed)
  return (into) => reader.read(into)
}

class SnappyReader {
  readonly #readCompressed: Read
  readonly #decoder = snappyDecoder()
  readonly #release = createBufferReleaser()
  readonly #inputBuffer = new Uint8Array(CHUNK_BYTES)
  /** The blocks of the last input. Pushing no bytes gives an empty iterator to start with. */
  #blocks: Iterator<Uint8Array> = this.#decoder.push(this.#inputBuffer.subarray(0, 0))
  #block: Uint8Array = new Uint8Array()
  #blockOffset = 0
  /** Once set, every later read throws this error. */
  #failure: unknown

  constructor(readCompressed: Read) {
    this.#readCompressed = readCompressed
  }

  async read(into: Uint8Array): Promise<number> {
    if (this.#failure !== undefined) throw this.#failure
    if (into.length === 0) return 0
    try {
      let filled = this.#copyBlocks(into)
      while (filled === 0 && (await this.#refill())) filled = this.#copyBlocks(into)
      return filled
    } catch (error) {
      this.#failure = error
      throw error
    }
  }

  /** Returns false if the decoder needs more input for another block. */
  #advanceToNextBlock(): boolean {
    this.#release(this.#block)
    const next = this.#blocks.next()
    this.#block = next.done ? new Uint8Array() : next.value
    this.#blockOffset = 0
    return !next.done
  }

  /** Passes more input to the decoder. Returns false at the end. */
  async #refill(): Promise<boolean> {
    const count = await this.#readCompressed(this.#inputBuffer)
    if (count === 0) this.#decoder.end()
    else this.#blocks = this.#decoder.push(this.#inputBuffer.subarray(0, count))
    return count > 0
  }

  /** Copies from the blocks that need no more input. An error is thrown now only if no data precedes it. */
  #copyBlocks(into: Uint8Array): number {
    let filled = 0
    try {
      while (filled < into.length && (this.#blockOffset < this.#block.length || this.#advanceToNextBlock())) {
        const part = this.#block.subarray(this.#blockOffset, this.#blockOffset + into.length - filled)
        into.set(part, filled)
        filled += part.length
        this.#blockOffset += part.length
      }
    } catch (error) {
      if (filled === 0) throw error
      this.#failure = error
    }
    return filled
  }
}
