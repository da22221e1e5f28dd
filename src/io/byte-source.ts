import { constants, fstatSync, readSync } from 'node:fs'
import { type FileHandle, open } from 'node:fs/promises'
import { setImmediate, setTimeout as sleep } from 'node:timers/promises'
import { SNAPPY_MAGIC } from '../formats/compression/snappy.ts'
import {
  fileError,
  interrupted,
  systemErrorCode,
  throwFileError,
  withFileErrors,
  ZkopsError,
} from '../support/errors.ts'
import { type Compression, compressionOf, createDecompressor, type Reopen } from './decompress.ts'
import { fromChunks, type Read, readFully, readFullyAt } from './pieces.ts'
import { openQuietly } from './quiet-open.ts'

/** Sequential input from a file, a pipe or standard input. Gzip and snappy are decompressed transparently. */
export interface ByteSource {
  readonly compression: Compression
  /** Size on disk in bytes; undefined for pipes. */
  readonly sizeBytes: number | undefined
  /**
   * Fills the start of `into` and returns the count, or 0 at the end. Each call yields to the event loop so that
   * signals are handled. Throws `input.unreadable`, or `input.compression` if decompression fails.
   */
  read(into: Uint8Array): Promise<number>
  /** Random access, for plain files only. Returns fewer bytes at the end. Throws `input.unreadable`. */
  readonly readAt?: (offset: number, count: number) => Promise<Uint8Array>
  /** Makes `read` continue at this offset. For plain files only, after the first bytes have been read. */
  readonly seek?: (offset: number) => void
  close(): Promise<void>
}

const STDIN = 0
const POLL_MS = 5

/** Substitutes a file for standard input from now on. */
export function readStdinFrom(file: string): void {
  standardInput = file
}

let standardInput: string | undefined

/** Resolves `-` to the substitute file, if there is one. */
export function resolveStdinPath(file: string): string {
  return file === '-' && standardInput !== undefined ? standardInput : file
}

/**
 * Opens `file`, or standard input for `-`. `keepCompressed` disables decompression. Throws `input.missing` or
 * `input.unreadable`.
 */
export async function openSource(file: string, signal?: AbortSignal, keepCompressed = false): Promise<ByteSource> {
  let handle: FileHandle | undefined
  try {
    const path = resolveStdinPath(file)
    handle = path === '-' ? undefined : await openQuietly(path)
    const stat = handle === undefined ? fstatSync(STDIN) : await handle.stat()
    if (stat.isDirectory()) throw new ZkopsError('input.unreadable', `${file} is a directory`, { file })
    const seekable = stat.isFile()
    if (handle !== undefined && !seekable) handle = await reopenNonBlocking(handle, file)
    const fd = handle?.fd ?? STDIN
    let isClosed = false
    let position: number | null = null
    // Gzip reads ahead even during close, when the descriptor may already belong to another file.
    const readNow: ReadNow = (into) => {
      const count = isClosed ? 0 : readSync(fd, into, 0, into.length, position)
      if (position !== null) position += count
      return count
    }
    const plain = seekable ? fileReader(readNow, signal) : streamReader(handle, readNow, signal)

    const reopen = seekable && path !== '-' ? () => openAt(path, 0, signal) : undefined
    const reader = await decompressing(file, plain, reopen, keepCompressed)
    const { compression } = reader
    const randomAccess: Pick<ByteSource, 'readAt' | 'seek'> = {
      readAt: async (offset, count) => withFileErrors(file, () => bytesAt(fd, offset, count, signal)),
      seek(offset) {
        position = offset
      },
    }
    return {
      compression,
      sizeBytes: seekable ? stat.size : undefined,
      read: (into) => reader.read(into).catch(throwFileError(file)),
      ...(seekable && compression === 'none' ? randomAccess : {}),
      close: async () => {
        await reader.end?.()
        isClosed = true
        await handle?.close()
      },
    }
  } catch (error) {
    await handle?.close()
    throw fileError(error, file)
  }
}

/** Detects the compression from the first bytes, which the returned reader still delivers. */
async function decompressing(
  file: string,
  plain: Read,
  reopen: Reopen | undefined,
  keepCompressed: boolean,
): Promise<{ readonly compression: Compression; readonly read: Read; end?(): Promise<unknown> }> {
  const buffer = new Uint8Array(SNAPPY_MAGIC.length)
  const first = buffer.subarray(0, await readFully(plain, buffer))
  const read = replay(first, plain)
  const compression = keepCompressed ? 'none' : compressionOf(first)
  if (compression === 'none') return { compression, read }
  return { compression, ...createDecompressor(file, compression, read, reopen) }
}

/** Reopens a file at `offset`, without decompression. Throws like `openSource`. */
export async function openAt(
  file: string,
  offset: number,
  signal: AbortSignal | undefined,
): Promise<Pick<ByteSource, 'read' | 'close'>> {
  let position = offset
  const handle = await openQuietly(resolveStdinPath(file)).catch(throwFileError(file))
  return {
    read: async (into) => {
      if (signal?.aborted) throw interrupted()
      const { bytesRead } = await handle.read(into, 0, into.length, position)
      position += bytesRead
      return bytesRead
    },
    close: () => handle.close(),
  }
}

/** Presents generated chunks as an uncompressed source. */
export function chunkSource(chunks: AsyncGenerator<Uint8Array>): ByteSource {
  return {
    compression: 'none',
    sizeBytes: undefined,
    read: fromChunks(chunks),
    close: async () => void (await chunks.return(undefined)),
  }
}

type ReadNow = (into: Uint8Array) => number

/** Synchronous reads from the page cache are several times faster than anything else. */
function fileReader(readNow: ReadNow, signal: AbortSignal | undefined): Read {
  return async (into) => {
    await setImmediate()
    if (signal?.aborted) throw interrupted()
    return readNow(into)
  }
}

function bytesAt(fd: number, offset: number, count: number, signal: AbortSignal | undefined): Uint8Array {
  if (signal?.aborted) throw interrupted()
  const bytes = new Uint8Array(count)
  return bytes.subarray(0, readFullyAt(fd, bytes, offset))
}

/** Reopens a pipe in non-blocking mode. A read blocked in another thread would prevent exit on an interrupt. */
async function reopenNonBlocking(handle: FileHandle, file: string): Promise<FileHandle> {
  const reopened = await open(file, constants.O_RDONLY | constants.O_NONBLOCK)
  await handle.close()
  return reopened
}

/** Reads input that cannot seek. Standard input has no handle. */
function streamReader(handle: FileHandle | undefined, readNow: ReadNow, signal: AbortSignal | undefined): Read {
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

function replay(first: Uint8Array, rest: Read): Read {
  let left = first
  return async (into) => {
    if (left.length === 0) return rest(into)
    const count = Math.min(left.length, into.length)
    into.set(left.subarray(0, count))
    left = left.subarray(count)
    return count
  }
}
