import { ZkopsError } from '../../support/errors.ts'
import { MAX_WAIT_MS } from '../../support/limits.ts'
import { onAbort } from '../../support/on-abort.ts'
import type { RunOptions } from './run.ts'
import { scriptTimeoutMs, setTimeLimit } from './time-limit.ts'

export type StreamOptions = Required<Pick<RunOptions, 'onOutput' | 'backlog' | 'signal' | 'timeoutMs'>>

const MAX_QUEUED_PIECES = 4

/**
 * The output of a command or script of any length, which runs only as fast as it is read. Throws what `run` throws, and
 * `server.timeout` if the output stalls.
 */
export async function* outputStream(
  signal: AbortSignal,
  run: (options: StreamOptions) => Promise<void>,
): AsyncGenerator<Buffer> {
  const stop = new AbortController()
  const pieces: Buffer[] = []
  let wake = (): void => {}
  let resume = (): void => {}
  let hasEnded = false

  signal.throwIfAborted()
  using _listener = onAbort(signal, () => stop.abort(signal.reason))
  const ended = run({
    signal: stop.signal,
    timeoutMs: MAX_WAIT_MS,
    onOutput(piece) {
      pieces.push(piece)
      wake()
    },
    backlog() {
      if (pieces.length < MAX_QUEUED_PIECES) return undefined
      return new Promise((resolve) => {
        resume = resolve
      })
    },
  })
  const settled = Promise.allSettled([ended]).then(() => {
    hasEnded = true
    wake()
  })

  const stall = (): void => stop.abort(new ZkopsError('server.timeout', `no output for ${scriptTimeoutMs() / 1000} s`))
  try {
    for (;;) {
      while (pieces.length > 0) yield pieces.shift()!
      if (hasEnded) return await ended
      resume()
      const timer = setTimeLimit(stall, scriptTimeoutMs())
      await new Promise<void>((resolve) => {
        wake = resolve
      })
      clearTimeout(timer)
    }
  } finally {
    stop.abort()
    await settled
  }
}
