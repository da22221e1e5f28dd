/*
 * payload => value:int | value:long     big-endian: Curator's SharedCount and DistributedAtomicInteger, …AtomicLong
 */
import type { Decoded, ExactInteger } from './types.ts'

/** An 8-byte integer between the years 2000 and 2100 is also shown as a timestamp. */
const FIRST_MS = Date.UTC(2000, 0)
const LAST_MS = Date.UTC(2100, 0)

export function readInteger(bytes: Uint8Array): Decoded | null {
  if (bytes.length !== 4 && bytes.length !== 8) return null
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength)
  if (bytes.length === 4) return { kind: 'int32', value: view.getInt32(0), guess: true }
  const value = exactInteger(view.getBigInt64(0))
  const isTimestamp = typeof value === 'number' && value >= FIRST_MS && value < LAST_MS
  return { kind: 'int64', value, guess: true, ...(isTimestamp ? { time: new Date(value).toISOString() } : {}) }
}

/** Returns a number if the value is a safe integer, and otherwise a decimal string. */
export function exactInteger(value: bigint): ExactInteger {
  const number = Number(value)
  return Number.isSafeInteger(number) ? number : value.toString()
}
