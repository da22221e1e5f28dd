import type { KeyCounts } from './tally.ts'

export interface KeyCount {
  readonly key: Uint8Array
  readonly count: number
  readonly bytes: number
  /** The maximum amount by which `count` may be too low. */
  readonly missed: number
}

interface Row {
  readonly count: number
  readonly bytes: number
  readonly ref: number
}

/** The top `limit` keys, ordered by count, then bytes, then key. Memory use is proportional to `limit`. */
export function topKeys(counts: KeyCounts, limit: number): KeyCount[] {
  const order = (a: Row, b: Row): number =>
    b.count - a.count || b.bytes - a.bytes || Buffer.compare(counts.keyAt(a.ref), counts.keyAt(b.ref))
  let rows: Row[] = []
  let last: Row | undefined
  const trim = () => {
    rows = rows.sort(order).slice(0, limit)
    last = rows[limit - 1]
  }
  counts.each((count, bytes, ref) => {
    const row = { count, bytes, ref }
    if (last === undefined || order(row, last) < 0) rows.push(row)
    if (rows.length >= 2 * limit + 256) trim()
    return last?.count ?? 0
  })
  trim()
  return rows.map(({ count, bytes, ref }) => ({
    key: counts.keyAt(ref).slice(),
    count,
    bytes,
    missed: counts.missedAt(ref),
  }))
}
