/* Limits the number of requests in flight. The limit halves when a server throttles, and then recovers slowly. */
import type { Call } from './call.ts'

/**
 * A member divides globalOutstandingLimit (default: 1000) by the number of voters minus one. Above that share it stops
 * reading from all busy clients. This is the share with nine voters.
 */
const MAX_IN_FLIGHT = 125
const MAX_PAUSE_MS = 500

export class Window {
  readonly #onOpen: () => void
  #size = MAX_IN_FLIGHT
  /** How many reads were throttled at window size 1 since the last served request, and when the first one was. */
  #streak = 0
  #streakSince = 0
  #pause: NodeJS.Timeout | undefined

  /** `onOpen` is called after a pause. */
  constructor(onOpen: () => void) {
    this.#onOpen = onOpen
  }

  get size(): number {
    return this.#pause === undefined ? Math.floor(this.#size) : 0
  }

  served(): void {
    this.#streak = 0
    this.#size = Math.min(MAX_IN_FLIGHT, this.#size + 1 / this.#size)
  }

  /** Halves the window size that applied when the request was sent, so that one burst shrinks it only once. */
  shrink({ window }: Call): void {
    this.#size = Math.max(1, Math.min(this.#size, window / 2))
  }

  /** Whether to retry a throttled read. If it was the only one in flight, retries back off for up to `timeoutMs`. */
  admits(call: Call, timeoutMs: number): boolean {
    if (call.window > 1) return true
    const now = performance.now()
    if (this.#streak === 0) this.#streakSince = now
    this.#streak++
    call.throttledAt ??= now
    if (now - Math.min(call.throttledAt, this.#streakSince) > timeoutMs) return false
    const open = (): void => {
      this.#pause = undefined
      this.#onOpen()
    }
    if (this.#streak > 1) this.#pause = setTimeout(open, Math.min(2 ** (this.#streak - 2), MAX_PAUSE_MS, timeoutMs / 4))
    return true
  }

  end(): void {
    clearTimeout(this.#pause)
  }
}
