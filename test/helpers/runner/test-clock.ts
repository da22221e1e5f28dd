import { afterEach, beforeEach } from 'vitest'
import { clock } from '../../../src/support/clock.ts'

export interface TestClock {
  /** Runs `task` once, when the clock has advanced by `ms`. */
  after(ms: number, task: () => unknown): void
}

/** In every test of the file, a sleep advances the clock at once and awaits the tasks that become due on the way. */
export function useTestClock(): TestClock {
  const real = { ...clock }
  let now = 0
  let timers: { readonly at: number; readonly task: () => unknown }[] = []
  const after: TestClock['after'] = (ms, task) => {
    timers = [...timers, { at: now + ms, task }].sort((a, b) => a.at - b.at)
  }
  const fake: typeof clock = {
    now: () => now,
    async sleep(ms, signal) {
      const until = now + ms
      while (timers.length > 0 && timers[0]!.at <= until) {
        const { at, task } = timers.shift()!
        now = Math.max(now, at)
        await task()
      }
      now = Math.max(now, until)
      signal?.throwIfAborted()
    },
    async repeat(intervalMs, task) {
      const tick = async (): Promise<void> => {
        if (await task()) after(intervalMs, tick)
      }
      after(0, tick)
    },
  }
  beforeEach(() => {
    timers = []
    Object.assign(clock, fake)
  })
  afterEach(() => void Object.assign(clock, real))
  return { after }
}
