/* Running under `ulimit -v` or `LimitAS=`. */
import { attemptUnless } from './errors.ts'
import { textOrEmptySync } from './text-or-empty.ts'

/** Enough for the heap, the buffers, and the malloc arenas of Node's thread pool. */
const HEADROOM_BYTES = 512 << 20

let isLimited: boolean | undefined

export function isAddressSpaceLimited(): boolean {
  isLimited ??= /^Max address space +\d/m.test(textOrEmptySync('/proc/self/limits'))
  return isLimited
}

/** Keeps some address space away from `reserve`, because V8 gives a WebAssembly memory as many gigabytes as are left. */
export function leavingHeadroom<T>(reserve: () => T): T {
  if (!isAddressSpaceLimited()) return reserve()
  const headroom = attemptUnless(RangeError, () => new ArrayBuffer(HEADROOM_BYTES))
  try {
    return reserve()
  } finally {
    // Frees it at once, without a garbage collection.
    headroom?.transfer(0)
  }
}
