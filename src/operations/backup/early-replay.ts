/* A replay that runs concurrently with a backup. The logs may still grow, and it never passes the last stored zxid. */

import type { LogFile } from '../../datadir/data-files.ts'
import type { LogBatch } from '../../datadir/read/read-logs.ts'
import { recordsUpTo } from '../../datadir/read/restore-point.ts'
import type { Kernel } from '../../formats/kernel/kernel.ts'
import { ANY_JUTE_MAXBUFFER } from '../../formats/txnlog/scan.ts'
import { noProgress } from '../../support/progress.ts'
import { LiveLog } from '../log/tail/live-log.ts'
import { type ReplayDirectories, type ReplayResult, replay } from './replay.ts'

export interface Limit {
  /** The replay may apply transactions up to and including this one. */
  readonly zxid: bigint
  /** Whether the replay ends at `zxid`. */
  readonly isFinal: boolean
}

export interface EarlyReplay {
  setLimit(limit: Limit): void
  /** Resolves after the final limit. It is undefined if the replay has failed or was stopped. */
  readonly result: Promise<ReplayResult | undefined>
  stop(): Promise<void>
}

export function startEarlyReplay(directories: ReplayDirectories): EarlyReplay {
  const cancel = new AbortController()
  const { signal } = cancel
  const reader = new LimitedReader(signal)
  const request = { ...directories, signal, progress: noProgress, juteMaxbuffer: ANY_JUTE_MAXBUFFER }
  const result = replay({ ...request, read: (kernel, logs) => reader.read(kernel, logs) }).catch(() => undefined)
  return {
    setLimit: (limit) => reader.setLimit(limit),
    result,
    async stop() {
      cancel.abort()
      reader.setLimit({ zxid: 0n, isFinal: true })
      await result
    },
  }
}

class LimitedReader {
  readonly #signal: AbortSignal
  #limit: Limit = { zxid: 0n, isFinal: false }
  #wake: (() => void) | undefined

  constructor(signal: AbortSignal) {
    this.#signal = signal
  }

  setLimit(limit: Limit): void {
    this.#limit = limit
    this.#wake?.()
  }

  /** The records of the logs up to the final limit, or up to damage. */
  async *read(kernel: Kernel, logs: readonly LogFile[]): AsyncGenerator<LogBatch> {
    for (const file of logs) {
      const log = new LiveLog(file, { kernel, juteMaxbuffer: ANY_JUTE_MAXBUFFER, signal: this.#signal })
      try {
        const isWithinLimit = yield* this.#records(log)
        if (!isWithinLimit) return
        if (file === logs.at(-1)) {
          // The backup may store records that the server appends after this reader has reached the end.
          await this.#untilFinalLimit()
          yield* this.#records(log)
        }
        if (log.isStuck) return
      } finally {
        log.close()
      }
    }
  }

  /** Returns false if the log continues beyond the final limit. */
  async *#records(log: LiveLog): AsyncGenerator<LogBatch, boolean> {
    const isAllowed = (): boolean => log.lastZxid! <= this.#limit.zxid
    for await (const batch of log.read()) {
      await this.#until(isAllowed)
      const count = isAllowed() ? batch.count : recordsUpTo(this.#limit)(batch)
      if (count > 0) yield { ...batch, count }
      if (count < batch.count) return false
    }
    return true
  }

  #untilFinalLimit(): Promise<void> {
    return this.#until(() => false)
  }

  /** Also resolves when the limit is final. */
  async #until(condition: () => boolean): Promise<void> {
    while (!this.#limit.isFinal && !condition()) {
      await new Promise<void>((resolve) => {
        this.#wake = resolve
      })
    }
  }
}
