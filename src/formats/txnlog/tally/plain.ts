/* The tally in plain JavaScript, for runtimes without SIMD and as the reference in tests. */

import { getOrInsert } from '../../../support/group.ts'
import { INT_BYTES, LONG_BYTES } from '../../jute/reader.ts'
import { SLASH } from '../../snapshot/node.ts'
import { txnAt } from '../decode.ts'
import { writtenPaths } from '../filter.ts'
import { FIELD, isRecordType, OP } from '../ops.ts'
import { type RecordBatch, recordBytes } from '../scan.ts'
import type { SubTxn, TxnBody } from '../types.ts'
import { COUNTER_ENTRY, type KeyCounts, type Tally, type TallyOptions } from './tally.ts'

export function plainTally({ bounds, depth }: TallyOptions): Tally {
  const types = new Map<number | null, { count: number; bytes: number; ops: number }>()
  const paths = counter(bounds?.paths)
  const prefixes = counter(bounds?.prefixes)
  const sessions = counter(bounds?.sessions)
  const errors = counter(bounds?.errors)
  const failedOps = counter(bounds?.failedOps)
  let stamps = 0
  let dataBytes = 0

  const typeOf = (type: number | null) => getOrInsert(types, type, () => ({ count: 0, bytes: 0, ops: 0 }))

  function addOperation(op: SubTxn, size: number): void {
    const known = op.type === OP.error || op.body.kind !== 'unknown'
    typeOf(known ? op.type : null).ops++
    dataBytes += dataBytesOf(op.body)
    // A new stamp makes each failed operation count separately.
    if (op.type === OP.error) failedOps.add(op.body.kind === 'error' ? op.data! : NO_CODE, size, ++stamps)
  }

  function addRecord(batch: RecordBatch, row: number): void {
    const { bytes, view, table } = batch
    const at = table[2 * row]!
    const size = recordBytes(batch, row)
    const type = view.getInt32(at + FIELD.type)
    const { body } = txnAt(batch, row)
    const ofType = typeOf(isRecordType(type) ? type : null)
    ofType.count++
    ofType.bytes += size
    dataBytes += dataBytesOf(body)
    const stamp = ++stamps
    sessions.add(bytes.subarray(at + FIELD.session, at + FIELD.session + LONG_BYTES), size, stamp)
    if (type === OP.error) errors.add(bytes.subarray(at + FIELD.body, at + FIELD.body + INT_BYTES), size, stamp)
    if (body.kind === 'multi') {
      for (const op of body.ops ?? []) addOperation(op, size)
    }
    for (const path of writtenPaths(body)) {
      if (path === null) continue
      paths.add(path, size, stamp)
      prefixes.add(prefixOf(path, depth), size, stamp)
    }
  }

  return {
    add(batch) {
      for (let row = 0; row < batch.count; row++) addRecord(batch, row)
    },
    result: () => ({
      types: [...types].map(([type, counts]) => ({ type, ...counts })),
      dataBytes,
      paths: paths.counts(),
      prefixes: prefixes.counts(),
      sessions: sessions.counts(),
      errors: errors.counts(),
      failedOps: failedOps.counts(),
    }),
  }
}

const NO_CODE = new Uint8Array()

function dataBytesOf(body: TxnBody): number {
  return 'data' in body ? (body.data?.length ?? 0) : 0
}

/** Cuts the path after `depth` components. */
function prefixOf(path: Uint8Array, depth: number): Uint8Array {
  let slashes = 0
  const end = path.findIndex((byte) => byte === SLASH && ++slashes > depth)
  return end < 0 ? path : path.subarray(0, end)
}

function keyOf(bytes: Uint8Array): string {
  return Buffer.from(bytes.buffer, bytes.byteOffset, bytes.byteLength).toString('latin1')
}

interface Counter {
  /** Counts a record of size `bytes` for the key, at most once per `stamp`. */
  add(key: Uint8Array, bytes: number, stamp: number): void
  counts(): KeyCounts
}

/** Uses the algorithm of assembly/counter.ts, with at most `maxKeys` keys in `arenaBytes`. */
function counter([maxKeys, arenaBytes] = UNBOUNDED): Counter {
  let entries = new Map<string, { count: number; bytes: number; missed: number; stamp: number }>()
  let used = 0
  let missed = 0

  const purge = () => {
    const weights = Float64Array.from(entries.values(), (entry) => entry.count + entry.missed).sort()
    missed = Math.max(missed, weights[(weights.length - 1) >> 1]!)
    entries = new Map([...entries].filter(([, entry]) => entry.count + entry.missed > missed))
    used = 0
    for (const key of entries.keys()) used += entryBytes(key.length)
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
      while (entries.size === maxKeys || used + size > arenaBytes) purge()
      entries.set(key, { count: 1, bytes, missed, stamp })
      used += size
    },
    counts() {
      const list = [...entries]
      return {
        keys: list.length,
        missed,
        each(visit) {
          let minCount = 0
          for (const [i, [, { count, bytes }]] of list.entries()) {
            if (count >= minCount) minCount = visit(count, bytes, i)
          }
        },
        keyAt: (i) => Buffer.from(list[i]![0], 'latin1'),
        missedAt: (i) => list[i]![1].missed,
      }
    },
  }
}

const UNBOUNDED: readonly [number, number] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY]

/** The size of an entry in assembly/counter.ts, which is a multiple of 8. */
function entryBytes(keyBytes: number): number {
  return (COUNTER_ENTRY.key + keyBytes + 7) & ~7
}
