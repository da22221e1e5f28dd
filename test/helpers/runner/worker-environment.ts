/* A worker of `npm test` runs many files. It evaluates this module once, and the set-up file before each of them. */
import { vi } from 'vitest'

const initial = { ...process.env }

/** Undoes the changes that earlier files have made to the environment variables and the timers. */
export function restoreEnvironment(): void {
  vi.useRealTimers()
  vi.unstubAllEnvs()
  // src/net/lookup.ts sets RES_OPTIONS as it loads, and stays loaded.
  const added = Object.keys(process.env).filter((name) => !(name in initial) && name !== 'RES_OPTIONS')
  for (const name of added) delete process.env[name]
  Object.assign(process.env, initial)
}
