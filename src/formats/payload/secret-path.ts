/* A fast test of whether a path may have a secret. It runs for every znode, before any value is decoded. */

import { LOCATIONS } from './secret-locations.ts'

/**
 * Each location of secrets is recognized by a fragment of its path. Searching every path for every fragment is slow, so
 * only a sample of three bytes at every seventh position is hashed. Wherever a fragment starts, its first nine bytes
 * contain one such sample.
 */
const STRIDE = 7
/** Indexed by the hash of a sample. Bit n is set if a fragment has such a sample at offset n. */
const SAMPLES = new Uint8Array(1 << 13)
const FRAGMENTS = LOCATIONS.map(([fragment]) => new Uint8Array(Buffer.from(fragment)))
for (const fragment of FRAGMENTS) {
  for (let offset = 0; offset < STRIDE; offset++) SAMPLES[hashSampleAt(fragment, offset)]! |= 1 << offset
}

/** Hashes three bytes to the 13 bits of an index in SAMPLES. */
function hashSampleAt(bytes: Uint8Array, at: number): number {
  return Math.imul(bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16), 0x1e3779b1) >>> 19
}

/** Whether the path in [from, to) is a known location of secrets, regardless of its value. Allocates nothing. */
export function isSecretPath(bytes: Uint8Array, from: number, to: number): boolean {
  // Locals are faster than module constants, which the bundler turns into variables.
  const samples = SAMPLES
  const stride = STRIDE
  for (let at = from + stride - 1; at + 3 <= to; at += stride) {
    // Bit n of `offsets` means that a location may start n bytes before the sample.
    for (let offsets = samples[hashSampleAt(bytes, at)]!, start = at; offsets !== 0; offsets >>= 1, start--) {
      if (offsets & 1 && startsWithLocation(bytes, start, to)) return true
    }
  }
  return isLedger(bytes, from, to) || isDdlEntry(bytes, from, to) || endsWith(bytes, from, to, SQL_SUFFIX)
}

const SLASH = 0x2f
/** The letter L. */
const LEDGER_PREFIX = 0x4c

/**
 * BookKeeper's root path is configurable, but a ledger is always named `L` plus 4 or 10 digits. Only the position of
 * "/L" is checked.
 */
function isLedger(bytes: Uint8Array, from: number, to: number): boolean {
  const shortNameAt = to - '/L0000'.length
  if (shortNameAt >= from && bytes[shortNameAt + 1] === LEDGER_PREFIX && bytes[shortNameAt] === SLASH) return true
  const longNameAt = to - '/L0000000000'.length
  return longNameAt >= from && bytes[longNameAt + 1] === LEDGER_PREFIX && bytes[longNameAt] === SLASH
}

const DDL_ENTRY_PREFIX = new Uint8Array(Buffer.from('/query-'))

/** The path of ClickHouse's DDL queue is configurable, but an entry is always named `query-` plus 10 digits. */
export function isDdlEntry(bytes: Uint8Array, from: number, to: number): boolean {
  return endsWith(bytes, from, to - 10, DDL_ENTRY_PREFIX)
}

/** ClickHouse keeps its named collections at any path, with this suffix. */
const SQL_SUFFIX = new Uint8Array(Buffer.from('.sql'))

function endsWith(bytes: Uint8Array, from: number, to: number, suffix: Uint8Array): boolean {
  const start = to - suffix.length
  if (start < from) return false
  for (let i = suffix.length - 1; i >= 0; i--) if (bytes[start + i] !== suffix[i]) return false
  return true
}

/** Whether one of the fragments begins at `start`. */
function startsWithLocation(bytes: Uint8Array, start: number, to: number): boolean {
  // A single sample often matches by chance: /state starts like /storm, and /brokers/ ends like /ledgers/. The samples
  // at offsets 0 and 6 must therefore both match before the fragments are compared byte by byte.
  const lastOffset = STRIDE - 1
  const firstSampleOffsets = SAMPLES[hashSampleAt(bytes, start)]!
  const lastSampleOffsets = SAMPLES[hashSampleAt(bytes, start + lastOffset)]!
  if ((firstSampleOffsets & (lastSampleOffsets >> lastOffset)) === 0) return false

  for (let i = 0; i < FRAGMENTS.length; i++) {
    const fragment = FRAGMENTS[i]!
    if (start + fragment.length > to) continue
    let matchedBytes = 0
    while (matchedBytes < fragment.length && bytes[start + matchedBytes] === fragment[matchedBytes]) matchedBytes++
    if (matchedBytes === fragment.length) return true
  }
  return false
}
