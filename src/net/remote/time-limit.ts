/* How long a script on a member may take. A longer --timeout extends the limits of all scripts of the command. */
import { MAX_WAIT_MS } from '../../support/limits.ts'

const DEFAULT_MS = 30_000
const MIN_EXEC_MS = 10_000

let allowedMs = 0

export function allowScriptTime(timeoutMs: number): void {
  allowedMs = timeoutMs
}

export const scriptTimeoutMs = (ownMs: number = DEFAULT_MS): number => Math.max(ownMs, allowedMs)

/** The limit for a step that a poll repeats. An `exec` may have to log in first, so it gets more time than a server. */
export const execTimeoutMs = (timeoutMs: number): number => Math.min(MAX_WAIT_MS, Math.max(MIN_EXEC_MS, 2 * timeoutMs))

/** Work for which the limits of `setTimeLimit` wait. */
const pauses = new Set<Promise<unknown>>()
let lastPauseEnd = Number.NEGATIVE_INFINITY

/** Runs work that may wait for the user, such as a password prompt. */
export async function outsideTimeLimits<T>(work: () => Promise<T>): Promise<T> {
  const pause = work()
  pauses.add(pause)
  try {
    return await pause
  } finally {
    pauses.delete(pause)
    lastPauseEnd = performance.now()
  }
}

/** Like `setTimeout`, but the time starts again if `outsideTimeLimits` has taken a part of it. */
export function setTimeLimit(onExpiry: () => void, limitMs: number): NodeJS.Timeout {
  let startedAt = performance.now()
  const timer = setTimeout(() => {
    if (pauses.size === 0 && lastPauseEnd < startedAt) return onExpiry()
    startedAt = performance.now()
    timer.refresh()
  }, limitMs)
  return timer
}

/** Like `AbortSignal.timeout`, with the time of `setTimeLimit`. */
export function timeLimitSignal(limitMs: number): AbortSignal {
  const controller = new AbortController()
  setTimeLimit(() => controller.abort(new DOMException('The time limit has expired', 'TimeoutError')), limitMs).unref()
  return controller.signal
}
