/* Counts keys in bounded memory. When it is full, the rarer half of the keys is dropped. */

import { COUNTER_ENTRY, type KeyCounts } from '../../../../src/formats/txnlog/tally/tally.ts'

function keyOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

interface Entry {
  count: number
  bytes: number
  /** How often the key may have been counted and dropped before this entry was created. */
  missed: number
  /** Identifies the last record that was counted. */
  stamp: number
}

interface Counter {
  /** Counts a record of size `bytes` for the key, at most once per `stamp`. */
  add(key: Uint8Array, bytes: number, stamp: number): void
  counts(): KeyCounts
}

/** Uses the algorithm of assembly/counter.ts, with at most `maxKeys` keys in `arenaBytes`. */
export function plainCounter([maxKeys, arenaBytes] = UNBOUNDED): Counter {
  let entries = new Map<string, Entry>()
  let usedBytes = 0
  /** The highest count that a dropped key may have had. */
  let missed = 0

  const dropRareKeys = () => {
    const weights = Float64Array.from(entries.values(), (entry) => entry.count + entry.missed).sort()
    const medianWeight = weights[Math.floor((weights.length - 1) / 2)]!
    missed = Math.max(missed, medianWeight)
    entries = new Map([...entries].filter(([, entry]) => entry.count + entry.missed > missed))
    usedBytes = 0
    for (const key of entries.keys()) usedBytes += entryBytes(key.length)
  }

  return {
    add(bytesOfKey, bytes, stamp) {
      const key = keyOf(bytesOfKey)
      const entry = entries.get(key)
      if (entry !== undefined) {
        if (entry.stamp === stamp) return
        entry.stamp = stamp
        entry.count++
        entry.bytes += bytes
        return
      }
      const size = entryBytes(key.length)
      if (size > arenaBytes) {
        missed++
        return
      }
      while (entries.size === maxKeys || usedBytes + size > arenaBytes) dropRareKeys()
      entries.set(key, { count: 1, bytes, missed, stamp })
      usedBytes += size
    },
    counts() {
      const keys = [...entries.keys()]
      const retainedEntries = [...entries.values()]
      return {
        keys: retainedEntries.length,
        missed,
        each(visit) {
          let minCount = 0
          for (const [i, { count, bytes }] of retainedEntries.entries()) {
            if (count >= minCount) minCount = visit(count, bytes, i)
          }
        },
        keyAt: (i) => Buffer.from(keys[i]!, 'latin1'),
        missedAt: (i) => retainedEntries[i]!.missed,
      }
    },
  }
}

const UNBOUNDED: readonly [number, number] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]

/** The size of an entry in assembly/counter.ts, which is a multiple of 8. */
function entryBytes(keyBytes: number): number {
  return (COUNTER_ENTRY.key + keyBytes + 7) & ~7
}
