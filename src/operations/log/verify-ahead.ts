/*
 * Verifies large logs from their end in a second thread, while the command reads them from their start. The thread
 * reports only runs of records that cause no finding. The main thread skips such a run when it reaches the run's first
 * record, so it still checks every irregular record itself.
 */

import type { LogFile } from '../../datadir/data-files.ts'
import type { LogBatch } from '../../datadir/read/read-logs.ts'
import { recordIndex } from '../../datadir/read/record-table.ts'
import { CHUNK_BYTES, FIRST_FREE, TABLE_AT, TABLE_ROWS } from '../../formats/kernel/kernel.ts'
import { WASM_BASE64 } from '../../formats/kernel/wasm.ts'
import { compile } from '../../formats/kernel/webassembly.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { openQuietly } from '../../io/quiet-open.ts'
import { statOf } from '../../support/file-status.ts'
import { coreCount, Thread } from '../../support/thread.ts'

/** For smaller inputs, reading finishes before a thread has started. */
const MIN_INPUT_BYTES = 192 << 20
const RANGE_BYTES = 16 << 20

interface Range {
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

interface Setup {
  readonly module: object
  readonly limit: number
  readonly layout: typeof LAYOUT
}

const LAYOUT = { FIRST_FREE, TABLE_AT, TABLE_ROWS, CHUNK_BYTES, ZXID: FIELD.zxid }

/** Returns a function that finds the run at the start of a range. It runs in the worker, so it is self-contained. */
function createRunFinder({ module, limit, layout }: Setup): (range: Range) => CleanRun {
  const { FIRST_FREE, TABLE_AT, TABLE_ROWS, CHUNK_BYTES, ZXID } = layout
  const { readSync } = process.getBuiltinModule('node:fs')
  const { Instance } = Reflect.get(globalThis, 'WebAssembly')
  const kernel = new Instance(module).exports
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

export class VerifyAhead {
  /** Resolves when the worker has reached the main thread's position or cannot continue. */
  readonly done: Promise<void>
  readonly #logs: readonly LogFile[]
  readonly #thread: Thread<Range, CleanRun>
  /** The runs of each log, in descending offset order. */
  readonly #runs = new Map<LogFile, CleanRun[]>()
  /** The main thread's position: the index of a log, and an offset in it. */
  #reader = { log: 0, offset: 0 }

  /** Returns undefined if a thread is not worth starting. `limit` is the longest payload that causes no finding. */
  static start(
    logs: readonly LogFile[],
    limit: number,
    { leastBytes = MIN_INPUT_BYTES, rangeBytes = RANGE_BYTES } = {},
  ): VerifyAhead | undefined {
    const sizes = logs.map(({ file }) => seekableSize(file))
    if (sizes.reduce((sum, size) => sum + size, 0) < leastBytes || coreCount() < 2) return undefined
    const module = compile(WASM_BASE64)
    return module === undefined
      ? undefined
      : new VerifyAhead(logs, sizes, rangeBytes, { module, limit, layout: LAYOUT })
  }

  private constructor(logs: readonly LogFile[], sizes: readonly number[], rangeBytes: number, setup: Setup) {
    this.#logs = logs
    this.#thread = Thread.start(createRunFinder, setup)
    // Errors of the worker are ignored, because the main thread reports the same error when it reaches that offset.
    this.done = this.#work(sizes, rangeBytes).catch(() => {})
  }

  /**
   * Records the main thread's position, and discards the runs that it has reached. Returns the run that starts in this
   * batch and extends past its last record, if any.
   */
  runAfter({ log, table, count, base }: LogBatch): CleanRun | undefined {
    const offset = base + recordIndex(table, count - 1)
    this.#reader = { log: this.#logs.indexOf(log, this.#reader.log), offset }
    const runs = this.#runs.get(log) ?? []
    let run: CleanRun | undefined
    while (runs.length > 0 && runs.at(-1)!.firstOffset <= offset) run = runs.pop()
    if (run === undefined || run.lastOffset <= offset) return undefined
    // Bytes inside a value can look like records, so the run counts only if it starts at a real one.
    for (let row = 0; row < count; row++) if (base + recordIndex(table, row) === run.firstOffset) return run
    return undefined
  }

  async close(): Promise<void> {
    await this.#thread.close()
    await this.done
  }

  #hasReaderPassed(logIndex: number, offset: number): boolean {
    const reader = this.#reader
    return logIndex === reader.log ? offset < reader.offset : logIndex < reader.log
  }

  /** Passes ranges to the worker, from the end of the last log backwards, until they meet the main thread. */
  async #work(sizes: readonly number[], rangeBytes: number): Promise<void> {
    if (!(await this.#thread.started)) return
    for (let index = sizes.length - 1; index >= this.#reader.log; index--) {
      if (sizes[index] === 0) continue
      const runs: CleanRun[] = []
      this.#runs.set(this.#logs[index]!, runs)
      const handle = await openQuietly(this.#logs[index]!.file)
      try {
        for (let to = sizes[index]!; to > 0; to -= rangeBytes) {
          const from = Math.max(0, to - rangeBytes)
          if (this.#hasReaderPassed(index, from)) return
          const run = await this.#thread.run({ fd: handle.fd, from, to })
          if (run.lastOffset > run.firstOffset) runs.push(run)
        }
      } finally {
        await handle.close()
      }
    }
  }
}

/** Returns 0 for input that does not allow random access. */
function seekableSize(file: string): number {
  const stat = file === '-' || /\.(gz|snappy)$/.test(file) ? undefined : statOf(file)
  return stat?.isFile() ? stat.size : 0
}
