import type { Read } from '../io/pieces.ts'

export function readerOf(bytes: Uint8Array): Read {
  let at = 0
  return async (into: Uint8Array): Promise<number> => {
    const part = bytes.subarray(at, at + into.length)
    into.set(part)
    at += part.length
    return part.length
  }
}

/** Converts UTF-16 to UTF-8 if the input starts with a byte order mark, as output redirected in PowerShell does. */
export async function asUtf8(read: Read): Promise<Read> {
  const buffer = new Uint8Array(64 * 1024)
  const firstChunk = buffer.subarray(0, await read(buffer))
  const hasByteOrderMark = firstChunk[0] === 0xff && firstChunk[1] === 0xfe
  const decoder = hasByteOrderMark ? new TextDecoder('utf-16le') : undefined
  const utf8ReaderOf = (bytes: Uint8Array): Read =>
    readerOf(decoder ? Buffer.from(decoder.decode(bytes, { stream: true })) : bytes)
  let readPending = utf8ReaderOf(firstChunk)
  let isEof = firstChunk.length === 0
  return async (into: Uint8Array): Promise<number> => {
    for (;;) {
      const count = await readPending(into)
      if (count > 0 || isEof) return count
      if (decoder === undefined) return read(into)
      const chunk = buffer.subarray(0, await read(buffer))
      isEof = chunk.length === 0
      readPending = utf8ReaderOf(chunk)
    }
  }
}
