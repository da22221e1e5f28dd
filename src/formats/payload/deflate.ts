/*
 * gzip => 1f 8b 08 …          RFC 1952, one or more members
 * zlib => cmf flg … adler32   RFC 1950; the two-byte header is ambiguous, so the final checksum must match
 *
 * Output is limited to 16 MiB.
 */
import { constants, gunzipSync, inflateSync } from 'node:zlib'
import { systemErrorCode } from '../../support/errors.ts'
import { DEFLATE_METHOD, hasGzipMagic } from '../compression/gzip-header.ts'
import { trimPartialCharacter } from './text.ts'
import type { CompressedPayload, Decoded } from './types.ts'

export const MAX_DECOMPRESSED_BYTES = 16 << 20
/** Deflate expands at most 1032 times, so input of this size needs no output limit. */
const SAFE_BYTES = Math.floor(MAX_DECOMPRESSED_BYTES / 1032)
/** A header, an empty block and the checksum. */
const MIN_ZLIB_BYTES = 8

export type ReadInner = (bytes: Uint8Array) => Decoded

export function readGzip(bytes: Uint8Array, decodeInner: ReadInner): CompressedPayload | null {
  if (!hasGzipMagic(bytes) || bytes[2] !== DEFLATE_METHOD) return null
  try {
    const content = gunzipSync(bytes, { maxOutputLength: MAX_DECOMPRESSED_BYTES })
    return { kind: 'gzip', bytes: content.length, value: decodeInner(content) }
  } catch (error) {
    if (systemErrorCode(error) !== 'ERR_BUFFER_TOO_LARGE') return { kind: 'gzip', error: (error as Error).message }
    const content = gunzipSync(bytes.subarray(0, SAFE_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
    return decodeTruncated('gzip', content, decodeInner)
  }
}

/** The header names the method in its low four bits, and is a multiple of 31. */
function hasZlibHeader(bytes: Uint8Array): boolean {
  return (bytes[0]! & 0x0f) === DEFLATE_METHOD && ((bytes[0]! << 8) | bytes[1]!) % 31 === 0
}

/** The result of `inflateSync` with `info`, which the type declarations omit. `bytesWritten` counts consumed input. */
interface InflateInfo {
  readonly buffer: Buffer
  readonly engine: { readonly bytesWritten: number }
}

export function readZlib(bytes: Uint8Array, decodeInner: ReadInner): CompressedPayload | null {
  if (bytes.length < MIN_ZLIB_BYTES || !hasZlibHeader(bytes)) return null
  try {
    const options = { maxOutputLength: MAX_DECOMPRESSED_BYTES, info: true }
    const { buffer, engine } = inflateSync(bytes, options) as unknown as InflateInfo
    const hasTrailingBytes = engine.bytesWritten !== bytes.length
    return hasTrailingBytes ? null : { kind: 'zlib', bytes: buffer.length, value: decodeInner(buffer) }
  } catch (error) {
    if (systemErrorCode(error) !== 'ERR_BUFFER_TOO_LARGE') return null
    const content = inflateSync(bytes.subarray(0, SAFE_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
    return decodeTruncated('zlib', content, decodeInner)
  }
}

/** Decodes the start of a value that exceeds the decompression limit. */
export function decodeTruncated(
  kind: CompressedPayload['kind'],
  bytes: Uint8Array,
  decodeInner: ReadInner,
): CompressedPayload {
  const content = trimPartialCharacter(bytes)
  return { kind, bytes: content.length, truncated: true, value: decodeInner(content) }
}
