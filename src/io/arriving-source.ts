/* Reads a file while it is being transferred. */
import { readSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { closeIfAbandoned } from './abandoned-files.ts'
import type { ByteSource } from './byte-source.ts'
import { withQuietFile } from './quiet-open.ts'

const POLL_MS = 5

/**
 * `complete` resolves to the finished copy. Until then, `partialUpTo(offset)` returns the path of a partial copy that
 * contains every byte before `offset`, or undefined if those bytes have not arrived yet.
 */
export function arrivingSource(
  sizeBytes: number,
  complete: Promise<FileHandle>,
  partialUpTo: (offset: number) => string | undefined,
  signal: AbortSignal,
): ByteSource {
  let position = 0
  let isSettled = false
  const handleIfComplete = complete
    .catch(() => undefined)
    .finally(() => {
      isSettled = true
    })
  const source: ByteSource = {
    compression: 'none',
    sizeBytes,
    async read(into) {
      const readFrom = (descriptor: number): number => readSync(descriptor, into, 0, into.length, position)
      // Yield to the event loop so that signals are handled, then wait until the requested bytes have arrived.
      await setImmediate()
      while (!isSettled && partialUpTo(position + into.length) === undefined) await sleep(POLL_MS)
      signal.throwIfAborted()
      const count = isSettled
        ? readFrom((await complete).fd)
        : withQuietFile(partialUpTo(position + into.length)!, readFrom)
      position += count
      return count
    },
    async close() {
      // A reader that stops early does not wait for the rest. An open copy keeps its space even if it is evicted.
      const closing = handleIfComplete.then((handle) => handle?.close())
      if (isSettled) await closing
    },
  }
  closeIfAbandoned(source.read, handleIfComplete)
  return source
}
