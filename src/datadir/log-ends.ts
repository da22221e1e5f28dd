/*
 * Finds the first and last record of a log without reading the rest. The last record is searched backwards from the
 * last non-zero byte: according to its length field it must end exactly there, and its checksum must match.
 */

import type { FileHandle } from 'node:fs/promises'
import { adler32 } from '../formats/checksum/adler32.ts'
import { LONG_BYTES } from '../formats/jute/sizes.ts'
import { LOG_HEADER_BYTES, LOG_MAGIC, readLogHeader } from '../formats/txnlog/header.ts'
import { END_MARK, FIELD, RECORD_HEAD_BYTES, RECORD_OVERHEAD, TXN_HEADER_BYTES } from '../formats/txnlog/ops.ts'
import { openQuietly } from '../io/quiet-open.ts'
import { fileError, throwFileError } from '../support/errors.ts'

export interface LogEnds {
  /** Null if the log has no records. */
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  /** The offset after the last record. */
  readonly usedBytes: number
  readonly tail: 'end-of-file' | 'padding'
}

const ZEROS = Buffer.alloc(1 << 20)
/** The shortest payload is a transaction header. */
const MIN_RECORD_BYTES = RECORD_OVERHEAD + TXN_HEADER_BYTES
const FIRST_WINDOW_BYTES = 64 << 10

/**
 * Returns undefined for a compressed or damaged log, or one with a torn tail. `limit` is the maximum payload length.
 * Throws `input.*`.
 */
export async function logEnds(file: string, limit: number): Promise<LogEnds | undefined> {
  await using handle = await openQuietly(file, 'ends').catch(throwFileError(file))
  try {
    const { size } = await handle.stat()
    const head = await readRange(handle, 0, LOG_HEADER_BYTES + FIELD.zxid + LONG_BYTES)
    if (head.length < LOG_HEADER_BYTES || readLogHeader(head).magic !== LOG_MAGIC) return undefined
    const end = await endOfNonZero(handle, size)
    const tail = end < size ? 'padding' : 'end-of-file'
    if (end <= LOG_HEADER_BYTES) return { firstZxid: null, lastZxid: null, usedBytes: LOG_HEADER_BYTES, tail }
    if (end < LOG_HEADER_BYTES + MIN_RECORD_BYTES) return undefined
    const lastZxid = await lastRecordZxid(handle, end, limit)
    if (lastZxid === undefined) return undefined
    return { firstZxid: head.readBigInt64BE(LOG_HEADER_BYTES + FIELD.zxid), lastZxid, usedBytes: end, tail }
  } catch (error) {
    throw fileError(error, file)
  }
}

async function endOfNonZero(handle: FileHandle, size: number): Promise<number> {
  for (let end = size; end > 0;) {
    const from = Math.max(0, end - ZEROS.length)
    const bytes = await readRange(handle, from, end - from)
    if (!bytes.equals(ZEROS.subarray(0, bytes.length))) {
      let last = bytes.length
      while (bytes[last - 1] === 0) last--
      return from + last
    }
    end = from
  }
  return 0
}

async function lastRecordZxid(handle: FileHandle, end: number, limit: number): Promise<bigint | undefined> {
  // Try a small window first, because most records are short.
  for (const windowSize of [FIRST_WINDOW_BYTES, limit + MIN_RECORD_BYTES]) {
    const from = Math.max(LOG_HEADER_BYTES, end - windowSize)
    const bytes = await readRange(handle, from, end - from)
    if (bytes.at(-1) !== END_MARK) return undefined
    for (let at = bytes.length - MIN_RECORD_BYTES; at >= 0; at--) {
      const length = bytes.length - at - RECORD_OVERHEAD
      const payloadAt = at + RECORD_HEAD_BYTES
      // A record that starts here must have the length that makes it end at `end`.
      if (bytes.readInt32BE(at + FIELD.length) !== length) continue
      if (Number(bytes.readBigInt64BE(at)) !== adler32(bytes, 1, payloadAt, payloadAt + length)) continue
      return bytes.readBigInt64BE(at + FIELD.zxid)
    }
    if (from === LOG_HEADER_BYTES) return undefined
  }
  return undefined
}

async function readRange(handle: FileHandle, from: number, length: number): Promise<Buffer> {
  const { buffer, bytesRead } = await handle.read(Buffer.alloc(length), 0, length, from)
  return buffer.subarray(0, bytesRead)
}
