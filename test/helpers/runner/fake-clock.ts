import { onTestFinished, vi } from 'vitest'

/** Stops `setTimeout` and `performance.now()` at 0 for the current test. Sockets, processes and `node:timers/promises` stay real. */
export function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
}
