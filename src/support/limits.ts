/* The limits on input, and the readers that enforce them. A test keeps docs/limits.md in sync with the limits. */

import { closeSync, createReadStream, fstatSync, openSync, readSync } from 'node:fs'
import type { FileHandle } from 'node:fs/promises'
import { addAbortSignal } from 'node:stream'
import { decodeText } from './decode-text.ts'
import { type ErrorCode, fileError, ZkopsError } from './errors.ts'
import { exactSizeText } from './size.ts'

export interface SizeLimit {
  /** A noun phrase that completes "the limit for …". */
  readonly subject: string
  readonly bytes: number
  /** The error code, if it is not `input.too-long`. */
  readonly code?: ErrorCode
}

const KIB = 2 ** 10
const MIB = 2 ** 20

export const LIMITS = {
  configuration: { subject: 'a configuration file', bytes: 16 * MIB },
  launcherEnvironment: { subject: 'a launcher environment file', bytes: MIB },
  inventory: { subject: 'an inventory', bytes: 256 * KIB, code: 'input.unreadable' },
  profile: { subject: 'a profile', bytes: MIB },
  template: { subject: 'a template', bytes: MIB },
  membership: { subject: 'a membership list', bytes: MIB },
  simulation: { subject: 'a quorum simulation plan', bytes: MIB, code: 'input.plan' },
  savedPlan: { subject: 'a saved plan', bytes: 16 * MIB },
  journal: { subject: 'a journal', bytes: 64 * MIB },
  undoManifest: { subject: 'an undo manifest', bytes: 64 * MIB },
  znodeValue: { subject: 'a znode value', bytes: 64 * MIB },
  znodeLine: { subject: 'a line of a znode export', bytes: 128 * MIB },
  shellLine: { subject: 'a line of a shell', bytes: 4 * MIB },
  state: { subject: 'a state file', bytes: 16 * MIB },
  password: { subject: 'a password file', bytes: 64 * KIB, code: 'input.unreadable' },
  certificate: { subject: 'a PEM file or key store', bytes: 4 * MIB },
  clientSettings: { subject: 'a JAAS or client properties file', bytes: MIB },
  myid: { subject: 'a myid file', bytes: 64 * KIB },
} as const satisfies Record<string, SizeLimit>

/** Node's timers overflow after 24.8 days. */
export const MAX_WAIT_DAYS = 24
export const MAX_WAIT_MS = MAX_WAIT_DAYS * 86_400_000

/** The error for a file, or `-` for standard input, that exceeds its limit. */
export function tooLarge(file: string, { subject, bytes, code = 'input.too-long' }: SizeLimit): ZkopsError {
  const name = file === '-' ? 'standard input' : file
  return new ZkopsError(code, `${name} is too large: the limit for ${subject} is ${exactSizeText(bytes)}`, {
    file,
    hint: 'Check that this is the intended file. Run "zkops help limits" for all limits.',
  })
}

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
    for (let total = 0; total <= limit.bytes;) {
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
  return decodeText(readBounded(file, limit))
}

/** Like `readTextFile`, but `-` is standard input and waiting for a pipe can be interrupted. */
export async function readTextInput(file: string, limit: SizeLimit, signal: AbortSignal): Promise<string> {
  return decodeText(await readBoundedInput(file, limit, signal))
}

/** Reads up to `length` bytes at `position`, and closes the file. */
export async function readAndClose(handle: FileHandle, length: number, position: number | null): Promise<Buffer> {
  const { buffer, bytesRead } = await handle
    .read(Buffer.alloc(length), 0, length, position)
    .finally(() => handle.close())
  return buffer.subarray(0, bytesRead)
}
