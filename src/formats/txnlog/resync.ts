/*
 * Finds a record without relying on the preceding framing. A match has four zero bytes (the upper half of the
 * checksum), a plausible length, the end marker 'B', a correct checksum and a valid body.
 */

import { TABLE_ROWS, type Window } from '../kernel/kernel.ts'
import { FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD } from './ops.ts'

/**
 * Advances the window's head to the next valid record, and frames it and its successors into the kernel's table.
 * Returns their count, or 0 at the end of the input. `readMore` reads further input.
 */
export async function findRecords(window: Window, limit: number, readMore: () => Promise<boolean>): Promise<number> {
  const { kernel } = window
  for (;;) {
    const at = kernel.search(window.head, window.fill, limit)
    if (at + RECORD_HEAD_BYTES > window.fill) {
      // The last bytes may be the start of a record head.
      window.head = Math.max(window.head, Math.min(at, window.fill - (RECORD_HEAD_BYTES - 1)))
      if (await readMore()) continue
      window.head = window.fill
      return 0
    }
    window.head = at
    const length = new DataView(kernel.bytes().buffer).getUint32(at + FIELD.length)
    if (at + RECORD_OVERHEAD + length > window.fill && !window.ended) {
      await readMore()
      continue
    }
    const count = kernel.frame(at, window.fill, limit, TABLE_ROWS)
    if (count > 0) return count
    window.head = at + 1
  }
}
