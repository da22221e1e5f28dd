/* Interruptible reads of raw bytes from a file, a pipe or standard input. */

import { constants } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { interrupted, systemErrorCode } from '../support/errors.ts'
import { fromChunks, type Read, readFullyAt } from './pieces.ts'

const POLL_MS = 5

export type ReadNow = (into: Uint8Array) => number

/** Synchronous reads from the page cache are several times faster than anything else. */
export function fileReader(readNow: ReadNow, signal: AbortSignal | undefined): Read {
  return async (into) => {
    await setImmediate()
    if (signal?.aborted) throw interrupted()
    return readNow(into)
  }
}

export function bytesAt(fd: number, offset: number, count: number, signal: AbortSignal | undefined): Uint8Array {
  if (signal?.aborted) throw interrupted()
  const bytes = new Uint8Array(count)
  return bytes.subarray(0, readFullyAt(fd, bytes, offset))
}

/** Reopens a pipe in non-blocking mode. A read blocked in another thread would prevent exit on an interrupt. */
export async function reopenNonBlocking(handle: FileHandle, file: string): Promise<FileHandle> {
  const reopened = await open(file, constants.O_RDONLY | constants.O_NONBLOCK)
  await handle.close()
  return reopened
}

/** Reads input that cannot seek. Standard input has no handle. */
export function streamReader(handle: FileHandle | undefined, readNow: ReadNow, signal: AbortSignal | undefined): Read {
  return handle === undefined ? stdinReader(signal) : pipeReader(readNow, signal)
}

function pipeReader(readNow: ReadNow, signal: AbortSignal | undefined): Read {
  return async (into) => {
    for (;;) {
      await setImmediate()
      if (signal?.aborted) throw interrupted()
      try {
        return readNow(into)
      } catch (error) {
        if (systemErrorCode(error) !== 'EAGAIN') throw error
        await sleep(POLL_MS)
      }
    }
  }
}

/** Reads standard input from a pipe, socket or terminal through Node's own stream, which does not block a thread. */
function stdinReader(signal: AbortSignal | undefined): Read {
  if (signal?.aborted) throw interrupted()
  const stream = process.stdin
  // The stream stays paused, so unread data is not consumed.
  const onAbort = () => stream.destroy(interrupted())
  signal?.addEventListener('abort', onAbort, { once: true })
  return fromChunks(stream[Symbol.asyncIterator]() as AsyncIterableIterator<Uint8Array>)
}
