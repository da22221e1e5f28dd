/*
 * Verifies large logs from their end in a second thread, while the command reads them from their start. The thread
 * reports only runs of records that cause no finding. The main thread skips such a run when it reaches the run's first
 * record, so it still checks every irregular record itself.
 */

import type { LogFile } from '../../datadir/data-files.ts'
import type { LogBatch } from '../../datadir/read/read-logs.ts'
import { recordIndex } from '../../datadir/read/record-table.ts'
import { WASM_BASE64 } from '../../formats/kernel/wasm.ts'
import { compile } from '../../formats/kernel/webassembly.ts'
import { openQuietly } from '../../io/quiet-open.ts'
import { statOf } from '../../support/file-status.ts'
import { coreCount, Thread } from '../../support/thread.ts'
import { type CleanRun, createRunFinder, LAYOUT, type Range, type Setup } from './clean-run-finder.ts'

/** For smaller inputs, reading finishes before a thread has started. */
const MIN_INPUT_BYTES = 192 << 20
const RANGE_BYTES = 16 << 20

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
    return new VerifyAhead(logs, sizes, rangeBytes, { module: compile(WASM_BASE64), limit, layout: LAYOUT })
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
      await using handle = await openQuietly(this.#logs[index]!.file)
      for (let to = sizes[index]!; to > 0; to -= rangeBytes) {
        const from = Math.max(0, to - rangeBytes)
        if (this.#hasReaderPassed(index, from)) return
        const run = await this.#thread.run({ fd: handle.fd, from, to })
        if (run.lastOffset > run.firstOffset) runs.push(run)
      }
    }
  }
}

/** Returns 0 for input that does not allow random access. */
function seekableSize(file: string): number {
  const stat = file === '-' || /\.(gz|snappy)$/.test(file) ? undefined : statOf(file)
  return stat?.isFile() ? stat.size : 0
}
