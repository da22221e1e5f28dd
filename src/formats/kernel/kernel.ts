/* The interface of the log kernel, and the window through which it reads a file. */

import { ZkopsError } from '../../support/errors.ts'
import type { LineWriter } from './lines.ts'
import type { StopKind } from './stop.ts'
import type { WasmMemory } from './webassembly.ts'

/**
 * Frames records in the kernel's memory. Input is read directly into `bytes()`, so nothing is copied. All positions are
 * indices into that memory.
 */
export interface Kernel extends Memory {
  /**
   * Frames up to `capacity` records in [from, to) that a server would accept, and returns their count. `limit` is the
   * maximum payload size in bytes.
   */
  frame(from: number, to: number, limit: number, capacity: number): number
  /** Why and where the last `frame` ended. */
  stopKind(): StopKind
  stopAt(): number
  /** Two words per record: the index of its checksum field, and its payload length in bytes. */
  table(): Uint32Array
  /** The Adler-32 of `length` bytes at `at`, continuing from `start` (initially 1). */
  adler32(at: number, length: number, start: number): number
  /** The first position in [from, to) with a plausible record head and, if within range, end marker; or `to`. */
  search(from: number, to: number, limit: number): number
  /** The position after the last nonzero byte in [from, to), or `from` if all are zero. */
  endOfNonZero(from: number, to: number): number
  /** The first row in [row, count) whose zxid is not the previous one plus 1, or `count`. `row` must be above 0. */
  firstIrregularStep(row: number, count: number): number
  /** The first occurrence of `needle` (at least 2 bytes) in [from, to), or `to`. */
  find(from: number, to: number, needle: Uint8Array): number
  /** Undefined in the kernel of a tree. */
  readonly lines: LineWriter | undefined
  /**
   * Shared with other modules that process the same bytes; undefined in the kernel of a tree. If one of them grows it,
   * call `reserve(0)` to refresh `bytes()` and `table()`.
   */
  readonly memory: WasmMemory | undefined
}

/** Rows that fit the table. */
export const TABLE_ROWS = 1 << 15
const TABLE_ROW_BYTES = 8
/** The memory layout: the module's static data, the table, the line writer's output, and the caller's bytes. */
export const TABLE_AT = 1 << 16
export const OUTPUT_AT = TABLE_AT + TABLE_ROWS * TABLE_ROW_BYTES
export const OUTPUT_BYTES = 1 << 20
/** The distance between two areas of the memory, because a kernel reads and writes whole vectors. */
export const VECTOR_GAP = 64
export const FIRST_FREE = OUTPUT_AT + OUTPUT_BYTES + VECTOR_GAP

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
    this.head = this.first
    this.fill = this.first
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
