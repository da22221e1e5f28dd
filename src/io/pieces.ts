import { readSync, writeSync } from 'node:fs'
import type { Writable } from 'node:stream'

/** Fills the start of `into` and returns the byte count, or 0 at the end. */
export type Read = (into: Uint8Array) => Promise<number>

/** Fits in the CPU cache between read and write, which is twice as fast as 4 MiB and varies less. */
export const CHUNK_BYTES = 256 << 10

export function fromChunks(pieces: AsyncIterator<Uint8Array> | Iterator<Uint8Array>): Read {
  let piece: Uint8Array = new Uint8Array()
  return async (into) => {
    while (piece.length === 0) {
      const next = await pieces.next()
      if (next.done) return 0
      piece = next.value
    }
    const count = Math.min(piece.length, into.length)
    into.set(piece.subarray(0, count))
    piece = piece.subarray(count)
    return count
  }
}

/** Each chunk is valid until the next one is requested. */
export async function* readChunks(read: Read, chunkBytes = CHUNK_BYTES): AsyncGenerator<Uint8Array> {
  const piece = new Uint8Array(chunkBytes)
  for (let count = await read(piece); count > 0; count = await read(piece)) yield piece.subarray(0, count)
}

/** Requests the next piece only after the previous one has been consumed, so the pieces may share a buffer. */
export async function feed(stream: Writable, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  for await (const piece of pieces) {
    await new Promise<void>((resolve, reject) => {
      stream.write(piece, (error) => (error ? reject(error) : resolve()))
    })
  }
  stream.end()
}

/** Fills `into` unless the input ends first, and returns the byte count. */
export async function readFully(read: Read, into: Uint8Array): Promise<number> {
  let filled = 0
  while (filled < into.length) {
    const count = await read(into.subarray(filled))
    if (count === 0) break
    filled += count
  }
  return filled
}

/** Like `readFully`, for a file at `position`. */
export function readFullyAt(fd: number, into: Uint8Array, position: number): number {
  let filled = 0
  while (filled < into.length) {
    const count = readSync(fd, into, filled, into.length - filled, position + filled)
    if (count === 0) break
    filled += count
  }
  return filled
}

export function writeFully(fd: number, bytes: Uint8Array): void {
  for (let at = 0; at < bytes.length;) at += writeSync(fd, bytes, at)
}
