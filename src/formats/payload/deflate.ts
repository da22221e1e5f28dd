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

export function readGzip(bytes: Uint8Array, inner: ReadInner): CompressedPayload | null {
  if (!hasGzipMagic(bytes) || bytes[2] !== DEFLATE_METHOD) return null
  try {
    const value = gunzipSync(bytes, { maxOutputLength: MAX_DECOMPRESSED_BYTES })
    return { kind: 'gzip', bytes: value.length, value: inner(value) }
  } catch (error) {
    if (systemErrorCode(error) !== 'ERR_BUFFER_TOO_LARGE') return { kind: 'gzip', error: (error as Error).message }
    const value = gunzipSync(bytes.subarray(0, SAFE_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
    return decodeTruncated('gzip', value, inner)
  }
}

/** The header names the method in its low four bits, and is a multiple of 31. */
function hasZlibHeader(bytes: Uint8Array): boolean {
  return (bytes[0]! & 0x0f) === DEFLATE_METHOD && ((bytes[0]! << 8) | bytes[1]!) % 31 === 0
}

export function readZlib(bytes: Uint8Array, inner: ReadInner): CompressedPayload | null {
  if (bytes.length < MIN_ZLIB_BYTES || !hasZlibHeader(bytes)) return null
  try {
    // With `info`, the result includes the engine, which the type declarations omit.
    const { buffer: value, engine } = inflateSync(bytes, {
      maxOutputLength: MAX_DECOMPRESSED_BYTES,
      info: true,
    }) as unknown as {
      buffer: Buffer
      engine: { bytesWritten: number }
    }
    return engine.bytesWritten === bytes.length ? { kind: 'zlib', bytes: value.length, value: inner(value) } : null
  } catch (error) {
    if (systemErrorCode(error) !== 'ERR_BUFFER_TOO_LARGE') return null
    const value = inflateSync(bytes.subarray(0, SAFE_BYTES), { finishFlush: constants.Z_SYNC_FLUSH })
    return decodeTruncated('zlib', value, inner)
  }
}

/** Decodes the start of a value that exceeds the decompression limit. */
export function decodeTruncated(
  kind: CompressedPayload['kind'],
  bytes: Uint8Array,
  inner: ReadInner,
): CompressedPayload {
  const value = trimPartialCharacter(bytes)
  return { kind, bytes: value.length, truncated: true, value: inner(value) }
}
