/* Opens files, pipes and standard input as sources of decompressed bytes. */

import { fstatSync, readSync, type Stats } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { SNAPPY_MAGIC } from '../formats/compression/snappy.ts'
import { fileError, interrupted, throwFileError, withFileErrors, ZkopsError } from '../support/errors.ts'
import { closeIfAbandoned } from './abandoned-files.ts'
import { type Compression, compressionOf, createDecompressor } from './decompress.ts'
import { disposable } from './disposable.ts'
import type { Reopen } from './gzip-reader.ts'
import { fromChunks, type Read, readFully } from './pieces.ts'
import { openQuietly } from './quiet-open.ts'
import { bytesAt, fileReader, type ReadNow, reopenNonBlocking, streamReader } from './raw-readers.ts'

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

let stdinSubstitute: string | undefined

/** Substitutes a file for standard input from now on. */
export function readStdinFrom(file: string): void {
  stdinSubstitute = file
}

/** Resolves `-` to the substitute file, if there is one. */
export function resolveStdinPath(file: string): string {
  return file === '-' && stdinSubstitute !== undefined ? stdinSubstitute : file
}

/**
 * Opens `file`, or standard input for `-`. `keepCompressed` disables decompression. Throws `input.missing` or
 * `input.unreadable`.
 */
export async function openSource(
  file: string,
  signal?: AbortSignal,
  keepCompressed = false,
): Promise<ByteSource & AsyncDisposable> {
  // Standard input has no handle, and is never closed here.
  let handle: FileHandle | undefined
  try {
    const path = resolveStdinPath(file)
    handle = path === '-' ? undefined : await openQuietly(path)
    const stat = handle === undefined ? fstatSync(STDIN) : await handle.stat()
    if (stat.isDirectory()) throw new ZkopsError('input.unreadable', `${file} is a directory`, { file })
    if (handle !== undefined && !stat.isFile()) handle = await reopenNonBlocking(handle, file)

    return disposable(await createSource({ file, path, handle, stat }, signal, keepCompressed))
  } catch (error) {
    await handle?.close()
    throw fileError(error, file)
  }
}

interface OpenInput {
  /** The name for messages. It differs from `path` if a file substitutes for standard input. */
  readonly file: string
  readonly path: string
  readonly handle: FileHandle | undefined
  readonly stat: Stats
}

async function createSource(
  { file, path, handle, stat }: OpenInput,
  signal: AbortSignal | undefined,
  keepCompressed: boolean,
): Promise<ByteSource> {
  const fd = handle?.fd ?? STDIN
  const cursor = descriptorCursor(fd)
  closeIfAbandoned(cursor.read, handle)
  const isSeekable = stat.isFile()
  const readRaw = isSeekable ? fileReader(cursor.read, signal) : streamReader(handle, cursor.read, signal)

  // Damaged gzip data is recovered by reading it a second time, which only a named regular file allows.
  const reopen = isSeekable && path !== '-' ? () => openAt(path, 0, signal) : undefined
  const reader = await openDecompressed(file, readRaw, reopen, keepCompressed)
  const { compression } = reader
  const hasRandomAccess = isSeekable && compression === 'none'
  const randomAccess: Pick<ByteSource, 'readAt' | 'seek'> = {
    readAt: async (offset, count) => withFileErrors(file, () => bytesAt(fd, offset, count, signal)),
    seek: cursor.seek,
  }
  return {
    compression,
    sizeBytes: isSeekable ? stat.size : undefined,
    read: (into) => reader.read(into).catch(throwFileError(file)),
    ...(hasRandomAccess ? randomAccess : {}),
    close: async () => {
      await reader.end?.()
      cursor.end()
      await handle?.close()
    },
  }
}

interface Cursor {
  readonly read: ReadNow
  seek(offset: number): void
  /**
   * Makes later reads report the end of the input. Gzip reads ahead even during close, when the descriptor may already
   * belong to another file.
   */
  end(): void
}

function descriptorCursor(fd: number): Cursor {
  let hasEnded = false
  // Until the first seek, null makes reads continue at the descriptor's own position.
  let position: number | null = null
  return {
    read(into) {
      const count = hasEnded ? 0 : readSync(fd, into, 0, into.length, position)
      if (position !== null) position += count
      return count
    },
    seek(offset) {
      position = offset
    },
    end() {
      hasEnded = true
    },
  }
}

/** Detects the compression from the first bytes, which the returned reader still delivers. */
async function openDecompressed(
  file: string,
  readRaw: Read,
  reopen: Reopen | undefined,
  keepCompressed: boolean,
): Promise<{ readonly compression: Compression; readonly read: Read; end?(): Promise<unknown> }> {
  // Snappy has the longer magic number, so these bytes are enough for gzip too.
  const buffer = new Uint8Array(SNAPPY_MAGIC.length)
  const firstBytes = buffer.subarray(0, await readFully(readRaw, buffer))
  const read = prependBytes(firstBytes, readRaw)
  const compression = keepCompressed ? 'none' : compressionOf(firstBytes)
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
  const read: Read = async (into) => {
    if (signal?.aborted) throw interrupted()
    const { bytesRead } = await handle.read(into, 0, into.length, position)
    position += bytesRead
    return bytesRead
  }
  closeIfAbandoned(read, handle)
  return { read, close: () => handle.close() }
}

export function chunkSource(chunks: AsyncGenerator<Uint8Array>): ByteSource {
  return {
    compression: 'none',
    sizeBytes: undefined,
    read: fromChunks(chunks),
    close: async () => void (await chunks.return(undefined)),
  }
}

/** Delivers bytes that have already been read, and then continues with the rest of the input. */
function prependBytes(firstBytes: Uint8Array, readRest: Read): Read {
  let pendingBytes = firstBytes
  return async (into) => {
    if (pendingBytes.length === 0) return readRest(into)
    const count = Math.min(pendingBytes.length, into.length)
    into.set(pendingBytes.subarray(0, count))
    pendingBytes = pendingBytes.subarray(count)
    return count
  }
}
