import { setTimeout } from 'node:timers/promises'

/** The time source of changes and their waits. Tests replace its methods; network timeouts always use real time. */
export const clock = {
  /** Monotonic milliseconds. */
  now: (): number => performance.now(),
  sleep: (ms: number, signal?: AbortSignal): Promise<void> => setTimeout(ms, undefined, { signal }),
  /** Runs `task` in the background until it returns false. */
  async repeat(intervalMs: number, task: () => Promise<boolean>): Promise<void> {
    while (await task()) await setTimeout(intervalMs)
  },
}

const POLL_MS = 200

/** Returns the first value that `isDone` accepts, or the last one once `clock.now()` has passed the deadline. */
export async function pollUntil<T>(
  deadline: number,
  signal: AbortSignal,
  poll: () => Promise<T>,
  isDone: (value: T) => boolean,
  intervalMs: number = POLL_MS,
): Promise<T> {
  for (;;) {
    const value = await poll()
    if (isDone(value) || clock.now() > deadline) return value
    await clock.sleep(intervalMs, signal)
  }
}
