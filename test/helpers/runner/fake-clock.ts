import { onTestFinished, vi } from 'vitest'

/** Stops `setTimeout` and `performance.now()` at 0 for the current test. Sockets, processes and `node:timers/promises` stay real. */
export function useFakeClock(): void {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  // Node's timers are disposable, but the fake ones are not.
  const fakeSetTimeout = globalThis.setTimeout
  globalThis.setTimeout = Object.assign((...args) => {
    const timer = fakeSetTimeout(...args)
    return Object.assign(timer, { [Symbol.dispose]: () => clearTimeout(timer) })
  }, fakeSetTimeout)
  onTestFinished(() => void vi.useRealTimers())
}
