import type { LineWriter } from './lines.ts'
import type { StopKind } from './stop.ts'
import type { WasmMemory } from './webassembly.ts'
import type { Memory } from './window.ts'

/**
 * Frames records in the kernel's memory. Input is read directly into `bytes()`, so nothing is copied. All positions are
 * indices into that memory. Both implementations give the same results.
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
  /** Undefined in the plain kernel. */
  readonly lines: LineWriter | undefined
  /**
   * Shared with other modules that process the same bytes; undefined in the plain kernel. If one of them grows it, call
   * `reserve(0)` to refresh `bytes()` and `table()`.
   */
  readonly memory: WasmMemory | undefined
}

/** Rows that fit the table. */
export const TABLE_ROWS = 1 << 15
/** The memory layout: the module's static data, the table, the line writer's output, and the caller's bytes. */
export const TABLE_AT = 1 << 16
export const OUTPUT_AT = TABLE_AT + TABLE_ROWS * 8
export const OUTPUT_BYTES = 1 << 20
export const FIRST_FREE = OUTPUT_AT + OUTPUT_BYTES + 64
