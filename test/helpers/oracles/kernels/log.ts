/* The transaction log kernel in JavaScript. It is the oracle of the WebAssembly kernel. */

import { adler32 } from '../../../../src/formats/checksum/adler32.ts'
import { INT_BYTES } from '../../../../src/formats/jute/sizes.ts'
import { bodyStop } from '../../../../src/formats/kernel/body.ts'
import { findBytes } from '../../../../src/formats/kernel/find-bytes.ts'
import { FIRST_FREE, type Kernel, TABLE_ROWS } from '../../../../src/formats/kernel/kernel.ts'
import { STOP, type StopKind } from '../../../../src/formats/kernel/stop.ts'
import {
  END_MARK,
  FIELD,
  RECORD_HEAD_BYTES,
  RECORD_OVERHEAD,
  TXN_HEADER_BYTES,
} from '../../../../src/formats/txnlog/ops.ts'
import { PlainMemory } from './memory.ts'

export function plainKernel(): Kernel {
  const memory = new PlainMemory(FIRST_FREE)
  /** Two words per record: its position and the length of its payload. */
  const table = new Uint32Array(TABLE_ROWS * 2)
  let stopKind: StopKind = STOP.needMore
  let stopAt = 0

  /** Why framing must stop at `at`, or undefined if a valid record starts there. `limit` is the largest payload. */
  const findStopReason = (at: number, to: number, limit: number): StopKind | undefined => {
    const { bytes, view } = memory
    if (to - at < RECORD_HEAD_BYTES) return STOP.needMore
    const length = view.getUint32(at + FIELD.length)
    if (length === 0) return STOP.zeroLength
    if (length > limit) return STOP.badLength
    const payload = at + RECORD_HEAD_BYTES
    // The payload is followed by a one-byte end marker.
    if (payload + length + 1 > to) return STOP.needMore
    if (bytes[payload + length] !== END_MARK) return STOP.badEndMark
    const checksum = adler32(bytes, 1, payload, payload + length)
    // The checksum field has eight bytes, and the Adler-32 fills only the lower four.
    if (view.getUint32(at) !== 0 || view.getUint32(at + FIELD.adler) !== checksum) return STOP.badChecksum
    return bodyStop(view, payload, length, limit)
  }

  return {
    bytes: () => memory.bytes,
    reserve: (size) => memory.reserve(size),
    frame(from, to, limit, capacity) {
      let at = from
      let rows = 0
      stopKind = STOP.tableFull
      while (rows < Math.min(capacity, TABLE_ROWS)) {
        const stop = findStopReason(at, to, limit)
        if (stop !== undefined) {
          stopKind = stop
          break
        }
        const length = memory.view.getUint32(at + FIELD.length)
        table[2 * rows] = at
        table[2 * rows + 1] = length
        rows++
        at += length + RECORD_OVERHEAD
      }
      stopAt = at
      return rows
    },
    stopKind: () => stopKind,
    stopAt: () => stopAt,
    table: () => table,
    adler32: (at, length, start) => adler32(memory.bytes, start, at, at + length),
    endOfNonZero(from, to) {
      const { bytes } = memory
      let end = to
      while (end > from && bytes[end - 1] === 0) end--
      return end
    },
    search: (from, to, limit) => search(memory, from, to, limit),
    firstIrregularStep: (row, count) => firstIrregularStep(memory.view, table, row, count),
    find: (from, to, needle) => findBytes(memory.bytes, from, to, needle),
    lines: undefined,
    memory: undefined,
  }
}

/**
 * The first position in [from, to) with a plausible record head, or `to`. A record starts with four zero bytes, the
 * unused half of its checksum field. The end marker is checked only if it is within the range.
 */
function search({ bytes, view }: PlainMemory, from: number, to: number, limit: number): number {
  for (let at = from; at + RECORD_HEAD_BYTES <= to; at++) {
    if (bytes[at + 3] !== 0) {
      // The next run of four zeros can start only after this nonzero byte.
      at += 3
      continue
    }
    if (view.getUint32(at) !== 0 || view.getUint32(at + FIELD.adler) === 0) continue
    const length = view.getUint32(at + FIELD.length)
    const end = at + RECORD_HEAD_BYTES + length
    const isPlausibleLength = length >= TXN_HEADER_BYTES && length <= limit
    if (isPlausibleLength && (end >= to || bytes[end] === END_MARK)) return at
  }
  return to
}

/** The first row in [row, count) whose zxid is not the previous one plus 1, or `count`. `row` must be above 0. */
function firstIrregularStep(view: DataView, table: Uint32Array, row: number, count: number): number {
  // The halves of each zxid are compared separately, which allocates no bigint.
  const counter = (rowIndex: number) => view.getUint32(table[2 * rowIndex]! + FIELD.zxid + INT_BYTES)
  const epoch = (rowIndex: number) => view.getUint32(table[2 * rowIndex]! + FIELD.zxid)
  let current = row
  while (current < count && counter(current) === counter(current - 1) + 1 && epoch(current) === epoch(current - 1)) {
    current++
  }
  return Math.min(current, count)
}
