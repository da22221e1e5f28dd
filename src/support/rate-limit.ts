import { clock } from './clock.ts'

export interface RateLimiter {
  /** The largest batch that keeps the load even: a tenth of a second's worth. Infinite without a limit. */
  readonly batchSize: number
  /** Resolves when `count` more units may start. Concurrent callers are served in order. */
  take(count?: number): Promise<void>
}

/** The limiter catches up on at most this much timer delay, so that a longer pause does not cause a burst. */
const CATCH_UP_MS = 20

/** Allows `perSecond` units per second, or any number if it is undefined. `take` throws once the signal fires. */
export function rateLimiter(perSecond: number | undefined, signal?: AbortSignal): RateLimiter {
  if (perSecond === undefined) return { batchSize: Number.POSITIVE_INFINITY, take: async () => {} }
  let freeAt: number | undefined
  return {
    batchSize: Math.max(1, Math.floor(perSecond / 10)),
    async take(count = 1) {
      const now = clock.now()
      const startAt = freeAt === undefined ? now : Math.max(freeAt, now - CATCH_UP_MS)
      freeAt = startAt + (count * 1000) / perSecond
      if (startAt > now) await clock.sleep(startAt - now, signal).catch(() => {})
      signal?.throwIfAborted()
    },
  }
}
