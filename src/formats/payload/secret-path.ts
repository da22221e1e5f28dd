/* A fast test of whether a path may have a secret. It runs for every znode, before any value is decoded. */

import { LOCATIONS } from './secret-locations.ts'

/**
 * Every path of a dump is searched, so only three bytes at every seventh position are sampled. The first nine bytes of
 * a `part` always contain one such sample. SAMPLES maps a sample's hash to one bit for each offset at which it occurs
 * in a `part`.
 */
const STRIDE = 7
const SAMPLES = new Uint8Array(1 << 13)
const PARTS = LOCATIONS.map(([part]) => new Uint8Array(Buffer.from(part)))
for (const part of PARTS) {
  for (let offset = 0; offset < STRIDE; offset++) SAMPLES[sampleAt(part, offset)]! |= 1 << offset
}

/** Hashes three bytes to the 13 bits of an index in SAMPLES. */
function sampleAt(bytes: Uint8Array, at: number): number {
  return Math.imul(bytes[at]! | (bytes[at + 1]! << 8) | (bytes[at + 2]! << 16), 0x1e3779b1) >>> 19
}

/** Whether the path in [from, to) is a known location of secrets, regardless of its value. Allocates nothing. */
export function isSecretPath(bytes: Uint8Array, from: number, to: number): boolean {
  // Locals are faster than module constants, which the bundler turns into variables.
  const samples = SAMPLES
  const stride = STRIDE
  for (let at = from + stride - 1; at + 3 <= to; at += stride) {
    // Bit n of `offsets` means that a location may start n bytes before the sample.
    for (let offsets = samples[sampleAt(bytes, at)]!, start = at; offsets !== 0; offsets >>= 1, start--) {
      if (offsets & 1 && startsWithLocation(bytes, start, to)) return true
    }
  }
  return isLedger(bytes, from, to) || isDdlEntry(bytes, from, to) || endsWith(bytes, from, to, SQL)
}

const SLASH = 0x2f
const LEDGER_PREFIX = 0x4c

/** BookKeeper's root path is configurable, but a ledger is always named `L` plus 4 or 10 digits. */
function isLedger(bytes: Uint8Array, from: number, to: number): boolean {
  const shortNameAt = to - '/L0000'.length
  if (shortNameAt >= from && bytes[shortNameAt + 1] === LEDGER_PREFIX && bytes[shortNameAt] === SLASH) return true
  const longNameAt = to - '/L0000000000'.length
  return longNameAt >= from && bytes[longNameAt + 1] === LEDGER_PREFIX && bytes[longNameAt] === SLASH
}

const QUERY = new Uint8Array(Buffer.from('/query-'))

/** The path of ClickHouse's DDL queue is configurable, but an entry is always named `query-` plus 10 digits. */
export function isDdlEntry(bytes: Uint8Array, from: number, to: number): boolean {
  return endsWith(bytes, from, to - 10, QUERY)
}

/** ClickHouse keeps its named collections at any path, with this suffix. */
const SQL = new Uint8Array(Buffer.from('.sql'))

function endsWith(bytes: Uint8Array, from: number, to: number, suffix: Uint8Array): boolean {
  const start = to - suffix.length
  if (start < from) return false
  for (let i = suffix.length - 1; i >= 0; i--) if (bytes[start + i] !== suffix[i]) return false
  return true
}

function startsWithLocation(bytes: Uint8Array, start: number, to: number): boolean {
  // Check both ends of the nine bytes first: /state starts like /storm, and /brokers/ ends like /ledgers/.
  const lastOffset = STRIDE - 1
  const firstSampleOffsets = SAMPLES[sampleAt(bytes, start)]!
  const lastSampleOffsets = SAMPLES[sampleAt(bytes, start + lastOffset)]!
  if ((firstSampleOffsets & (lastSampleOffsets >> lastOffset)) === 0) return false

  for (let i = 0; i < PARTS.length; i++) {
    const part = PARTS[i]!
    if (start + part.length > to) continue
    let matchedBytes = 0
    while (matchedBytes < part.length && bytes[start + matchedBytes] === part[matchedBytes]) matchedBytes++
    if (matchedBytes === part.length) return true
  }
  return false
}
