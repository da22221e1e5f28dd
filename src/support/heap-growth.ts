import { channel } from 'node:diagnostics_channel'

/** Announces that V8's flags are about to change. A new process rejects a code cache that is made after that. */
export const flagChanges = channel('zkops.v8-flags')

function setFlag(flag: string): void {
  flagChanges.publish(flag)
  process.getBuiltinModule('node:v8').setFlagsFromString(flag)
}

/**
 * Limits heap growth for work that creates a lot of short-lived garbage, which by default can use more memory than the
 * live data. The limit applies until the process exits.
 */
export function limitHeapGrowth(): void {
  setFlag('--semi-space-growth-factor=1')
  limitOldSpaceGrowth()
}

/** Lets the young generation grow to its usual 48 MiB, because a small one slows work with many requests in flight. */
export function limitOldSpaceGrowth(): void {
  setFlag('--heap-growing-percent=30')
}

/** V8 counts buffers as growth even if they are freed at once, and would collect a small heap after every few. */
export function allowHeapGrowth(bytes: number): void {
  setFlag(`--heap-growing-percent=${Math.ceil((100 * bytes) / process.memoryUsage().heapUsed)}`)
}
