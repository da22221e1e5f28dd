/*
 * The worker's part of verify-ahead.ts. It reads a byte range of a log in chunks into the memory of the WebAssembly
 * kernel, at FIRST_FREE. The kernel frames each chunk: it verifies the records, and lists their positions in a table at
 * TABLE_AT.
 */

import { CHUNK_BYTES, FIRST_FREE, TABLE_AT, TABLE_ROWS } from '../../formats/kernel/kernel.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'

export interface Range {
  readonly fd: number
  readonly from: number
  readonly to: number
}

/** Valid records with consecutive zxids. Empty if `lastOffset` is not above `firstOffset`. */
export interface CleanRun {
  readonly firstOffset: number
  readonly lastOffset: number
  readonly lastZxid: bigint
}

export interface Setup {
  readonly module: object
  readonly limit: number
  readonly layout: typeof LAYOUT
}

export const LAYOUT = { FIRST_FREE, TABLE_AT, TABLE_ROWS, CHUNK_BYTES, ZXID: FIELD.zxid }

/** Returns a function that finds the run at the start of a range. It runs in the worker, so it is self-contained. */
export function createRunFinder({ module, limit, layout }: Setup): (range: Range) => CleanRun {
  const { FIRST_FREE, TABLE_AT, TABLE_ROWS, CHUNK_BYTES, ZXID } = layout
  const { readSync } = process.getBuiltinModule('node:fs')
  const { Instance } = Reflect.get(globalThis, 'WebAssembly')
  // The worker writes no text, so the module never calls its import.
  const kernel = new Instance(module, { style: { storeDecoded() {} } }).exports
  kernel.reserve(FIRST_FREE + CHUNK_BYTES)
  const view = new DataView(kernel.memory.buffer)
  // A row of the kernel's table has two little-endian words, of which the first is the position of the record.
  const TABLE_ROW_BYTES = 8
  const recordAt = (row: number): number => view.getUint32(TABLE_AT + TABLE_ROW_BYTES * row, true)

  /** A range can start inside a record. Frames the chunk from its first valid record, and returns the count. */
  const frameFromFirstRecord = (end: number): number => {
    for (let at = kernel.search(FIRST_FREE, end, limit); at < end; at = kernel.search(at + 1, end, limit)) {
      const count = kernel.frame(at, end, limit, TABLE_AT, TABLE_ROWS)
      if (count > 0) return count
    }
    return 0
  }

  /** Counts the leading rows that have consecutive zxids and start within the first `bytes` of the chunk. */
  const countRegularRows = (count: number, bytes: number): number => {
    // `oddStep` returns the first row whose zxid does not follow the previous one, or `count` if there is none.
    let rows = count === 0 ? 0 : kernel.oddStep(TABLE_AT, 1, count)
    while (rows > 0 && recordAt(rows - 1) - FIRST_FREE >= bytes) rows--
    return rows
  }

  return ({ fd, from, to }) => {
    // The offsets stay at -1, which is an empty run, until regular records are found.
    const run = { firstOffset: -1, lastOffset: -1, lastZxid: 0n }
    // Each chunk starts with the last record of the previous one, so that every step between zxids is compared.
    for (let offset = from; ; offset = run.lastOffset) {
      const end = FIRST_FREE + readSync(fd, view, FIRST_FREE, CHUNK_BYTES, offset)
      const isFirstChunk = run.firstOffset < 0
      const count = isFirstChunk
        ? frameFromFirstRecord(end)
        : kernel.frame(FIRST_FREE, end, limit, TABLE_AT, TABLE_ROWS)
      const regularCount = countRegularRows(count, to - offset)
      // With fewer than two records, the next chunk would not start any further on.
      if (regularCount < 2) return run
      if (isFirstChunk) run.firstOffset = offset + recordAt(0) - FIRST_FREE
      run.lastOffset = offset + recordAt(regularCount - 1) - FIRST_FREE
      run.lastZxid = view.getBigInt64(recordAt(regularCount - 1) + ZXID)
    }
  }
}
