/* Bounded readers for small files. The limit also holds for pipes and devices, whose size is not known in advance. */
import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { addAbortSignal } from 'node:stream'
import { fileError, ZkopsError } from './errors.ts'
import { type SizeLimit, tooLarge } from './limits.ts'

const CHUNK_BYTES = 64 << 10

/** Reads a file or pipe. Throws `input.missing`, `input.unreadable` or `input.too-long`. */
export function readBounded(file: string, limit: SizeLimit): Buffer {
  let descriptor: number | undefined
  try {
    descriptor = openSync(file, 'r')
    const stat = fstatSync(descriptor)
    if (stat.isFile() && stat.size > limit.bytes) throw tooLarge(file, limit)
    const buffer = Buffer.allocUnsafe(CHUNK_BYTES)
    const chunks: Buffer[] = []
    for (let total = 0; total <= limit.bytes; ) {
      const count = readSync(descriptor, buffer)
      if (count === 0) return Buffer.concat(chunks)
      chunks.push(Buffer.from(buffer.subarray(0, count)))
      total += count
    }
    throw tooLarge(file, limit)
  } catch (error) {
    throw fileError(error, file)
  } finally {
    if (descriptor !== undefined) closeSync(descriptor)
  }
}

/** Like `readBounded`, but `-` is standard input and waiting for a pipe can be interrupted. */
export async function readBoundedInput(file: string, limit: SizeLimit, signal?: AbortSignal): Promise<Buffer> {
  const stream = file === '-' ? process.stdin : createReadStream(file)
  if (signal !== undefined) addAbortSignal(signal, stream)
  const chunks: Buffer[] = []
  let total = 0
  try {
    for await (const chunk of stream as AsyncIterable<Buffer>) {
      total += chunk.length
      if (total > limit.bytes) throw tooLarge(file, limit)
      chunks.push(chunk)
    }
  } catch (error) {
    throw fileError(error, file)
  }
  return Buffer.concat(chunks)
}

/** Reads a text file that zkops itself interprets. Files that a server parses must be read as bytes instead. */
export function readTextFile(file: string, limit: SizeLimit): string {
  return decodeText(readBounded(file, limit), file)
}

/** Like `readTextFile`, but `-` is standard input and waiting for a pipe can be interrupted. */
export async function readTextInput(file: string, limit: SizeLimit, signal?: AbortSignal): Promise<string> {
  return decodeText(await readBoundedInput(file, limit, signal), file)
}

/** Detects UTF-16 by its byte order mark, or by two leading ASCII characters. */
function encodingOf([a, b, c, d]: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' {
  if ((a === 0xff && b === 0xfe) || (a && b === 0 && c && d === 0)) return 'utf-16le'
  if ((a === 0xfe && b === 0xff) || (a === 0 && b && c === 0 && d)) return 'utf-16be'
  return 'utf-8'
}

/** Decodes UTF-8 or UTF-16 and drops the byte order mark. Line endings are kept. */
export function decodeText(bytes: Buffer, file: string): string {
  const start = bytes.toString('hex', 0, 4)
  if (start === 'fffe0000' || start === '0000feff') {
    throw new ZkopsError('input.malformed', `${file} is encoded in UTF-32`, { file, hint: 'Save the file as UTF-8.' })
  }
  return new TextDecoder(encodingOf(bytes)).decode(bytes)
}

/** Reads up to `length` bytes at `position`, and closes the file. */
export async function readAndClose(handle: FileHandle, length: number, position: number | null): Promise<Buffer> {
  const { buffer, bytesRead } = await handle
    .read(Buffer.alloc(length), 0, length, position)
    .finally(() => handle.close())
  return buffer.subarray(0, bytesRead)
}
