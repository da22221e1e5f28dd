import { ZkopsError } from '../../support/errors.ts'
import { FIRST_FREE, type Kernel } from './kernel.ts'

/** The read size. A larger chunk would be evicted from the CPU cache before the table's consumers read it. */
export const CHUNK_BYTES = 512 << 10

/** Fills the start of `into` and returns the byte count, or 0 at the end of the input. */
export type ReadBytes = (into: Uint8Array) => number | Promise<number>

/** Memory that a kernel works in. */
export interface Memory {
  /** The memory; a new object after `reserve`. */
  bytes(): Uint8Array
  /** Grows the memory to at least `size` bytes. Returns false if that fails; the limit is 4 GiB. */
  reserve(size: number): boolean
}

interface WindowOptions {
  readonly first?: number
  readonly offset?: number | undefined
}

/** A sliding window over the input in a kernel's memory. [head, fill) is not yet consumed. */
export class Window<K extends Memory = Kernel> {
  readonly kernel: K
  private readonly read: ReadBytes
  private readonly first: number
  private capacity: number
  head: number
  fill: number
  ended = false
  /** File offset of index 0. */
  base: number

  /** `first`: where the caller's bytes begin in the memory; `offset`: where the input begins in the file. */
  constructor(kernel: K, read: ReadBytes, chunkBytes: number, { first = FIRST_FREE, offset = 0 }: WindowOptions = {}) {
    this.kernel = kernel
    this.read = read
    this.first = first
    this.head = first
    this.fill = first
    this.base = offset - first
    this.capacity = first + chunkBytes
    if (!kernel.reserve(this.capacity)) throw outOfMemory()
  }

  /** Reads more input. A full buffer drops its consumed bytes, or doubles if there are none. False at the end. */
  async more(): Promise<boolean> {
    if (this.ended) return false
    if (this.fill === this.capacity) this.compactOrGrow()
    const count = await this.read(this.kernel.bytes().subarray(this.fill, this.capacity))
    this.fill += count
    this.ended = count === 0
    return !this.ended
  }

  /** Reads until `bytes` are buffered. False if the input ends first. */
  async ensure(bytes: number): Promise<boolean> {
    while (this.fill - this.head < bytes) if (!(await this.more())) return false
    return true
  }

  /** Discards the buffered data. The input must continue at this offset. */
  restartAt(offset: number): void {
    this.head = this.fill = this.first
    this.base = offset - this.first
    this.ended = false
  }

  private compactOrGrow(): void {
    if (this.head === this.first) {
      this.capacity = this.first + (this.capacity - this.first) * 2
      if (!this.kernel.reserve(this.capacity)) throw outOfMemory()
      return
    }
    const moved = this.head - this.first
    this.kernel.bytes().copyWithin(this.first, this.head, this.fill)
    this.head -= moved
    this.fill -= moved
    this.base += moved
  }
}

function outOfMemory(): ZkopsError {
  return new ZkopsError('input.too-large', 'a record is larger than the available memory')
}
