import { setTimeout as sleep } from 'node:timers/promises'

/** Long enough for a loaded machine. Only a failing test waits this long. */
const TIMEOUT_MS = 180_000

type Probe<T> = () => T | undefined | false | Promise<T | undefined | false>

/** Polls until the probe returns something other than undefined or false. Returns undefined after the timeout. */
export async function within<T>(timeoutMs: number, probe: Probe<T>, longestPauseMs = 500): Promise<T | undefined> {
  const deadline = performance.now() + timeoutMs
  for (let pause = 50; ; pause = Math.min(pause * 1.5, longestPauseMs)) {
    const late = performance.now() > deadline
    const value = await probe()
    if (value !== undefined && value !== false) return value
    if (late) return undefined
    await sleep(pause)
  }
}

/** Like `within`, but throws an error that names the awaited state. */
export async function until<T>(
  state: string | (() => Promise<string>),
  probe: Probe<T>,
  { timeoutMs = TIMEOUT_MS, longestPauseMs }: { timeoutMs?: number; longestPauseMs?: number } = {},
): Promise<T> {
  const value = await within(timeoutMs, probe, longestPauseMs)
  if (value !== undefined) return value
  throw new Error(`timed out waiting until ${typeof state === 'string' ? state : await state()}`)
}
