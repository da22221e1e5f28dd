/*
 * Counts the records of logs by type, path, path prefix, session and error code, as well as multi operations and data
 * bytes. The values are those that `log dump` shows.
 *
 * A record counts once, with its full size, for each distinct path and prefix that it writes.
 */
import type { RecordBatch } from '../scan.ts'

/** The counters, in the order of their indexes in assembly/tally.ts. */
export const COUNTERS = ['paths', 'prefixes', 'sessions', 'errors', 'failedOps'] as const

/** The offsets in an entry of assembly/counter.ts. */
export const COUNTER_ENTRY = { count: 0, bytes: 8, missed: 16, keyLength: 36, key: 40 } as const

/** The key limit and memory limit of each counter. */
export type Bounds = Readonly<Record<(typeof COUNTERS)[number], readonly [keys: number, bytes: number]>>

/** Key limits are three quarters of a power of two, to use the hash tables fully. The total is 10 MiB. */
export const BOUNDS: Bounds = {
  paths: [49_152, 6 << 20],
  prefixes: [12_288, 1536 << 10],
  sessions: [24_576, 1536 << 10],
  errors: [768, 48 << 10],
  failedOps: [768, 48 << 10],
}

export interface TallyOptions {
  /** Null counts every key, without a memory bound. */
  readonly bounds: Bounds | null
  /** The number of path components in a prefix, at least 1. */
  readonly depth: number
}

export interface Tally {
  /** Throws `input.too-large` if exact counts exceed the available memory. */
  add(batch: RecordBatch): void
  result(): TallyResult
}

export interface TypeCount {
  /** The op code, or null for all unknown types. */
  readonly type: number | null
  readonly count: number
  /** The total size of the records. */
  readonly bytes: number
  /** Operations of this type inside multis. */
  readonly ops: number
}

export interface TallyResult {
  /** Only the types that occur. */
  readonly types: readonly TypeCount[]
  /** The total size of the written znode data. */
  readonly dataBytes: number
  readonly paths: KeyCounts
  readonly prefixes: KeyCounts
  /** Keyed by the 8 bytes of the session id. */
  readonly sessions: KeyCounts
  /** Error records, keyed by the 4 bytes of the code. */
  readonly errors: KeyCounts
  /** Failed operations in multis. The key is empty for an operation without a code. */
  readonly failedOps: KeyCounts
}

/** Counts by key, unordered. */
export interface KeyCounts {
  /** The number of retained keys, which includes all keys if `missed` is 0. */
  readonly keys: number
  /** An upper bound on the count of a key that was not retained. If it is 0, all counts are exact. */
  readonly missed: number
  /** `visit` returns the minimum count of the entries that it still needs. */
  each(visit: (count: number, bytes: number, ref: number) => number): void
  /** Returns the key for a `ref` from `each`. */
  keyAt(ref: number): Uint8Array
  /** The maximum amount by which the count of this key may be too low. */
  missedAt(ref: number): number
}

export interface KeyCount {
  readonly key: Uint8Array
  readonly count: number
  readonly bytes: number
  /** The maximum amount by which `count` may be too low. */
  readonly missed: number
}

const SPARE_CANDIDATES = 256

interface Row {
  readonly count: number
  readonly bytes: number
  readonly ref: number
}

/** The top `limit` keys, ordered by count, then bytes, then key. Memory use is proportional to `limit`. */
export function topKeys(counts: KeyCounts, limit: number): KeyCount[] {
  const order = (a: Row, b: Row): number =>
    b.count - a.count || b.bytes - a.bytes || Buffer.compare(counts.keyAt(a.ref), counts.keyAt(b.ref))
  // Candidates accumulate well beyond the limit, so that they are sorted only rarely.
  const maxCandidates = 2 * limit + SPARE_CANDIDATES
  let rows: Row[] = []
  let lowestTopRow: Row | undefined
  const trim = () => {
    rows = rows.sort(order).slice(0, limit)
    lowestTopRow = rows[limit - 1]
  }
  counts.each((count, bytes, ref) => {
    const row = { count, bytes, ref }
    if (lowestTopRow === undefined || order(row, lowestTopRow) < 0) rows.push(row)
    if (rows.length >= maxCandidates) trim()
    return lowestTopRow?.count ?? 0
  })
  trim()
  return rows.map(({ count, bytes, ref }) => ({
    key: counts.keyAt(ref).slice(),
    count,
    bytes,
    missed: counts.missedAt(ref),
  }))
}
