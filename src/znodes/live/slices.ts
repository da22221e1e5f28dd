/* Splits a list of reads into consecutive batches, of which several are requested at a time. */

import type { Znode } from '../source.ts'
import { BATCH_BYTES, BATCH_OPS } from './batches.ts'

export const BATCHES_IN_FLIGHT = 4

export interface Slice<T> {
  /** The index of the first item of `batch` in the complete list. */
  readonly from: number
  readonly batch: readonly T[]
}

export function* batchesOf<T>(items: readonly T[], size: number): Generator<Slice<T>> {
  for (let from = 0; from < items.length; from += size) yield { from, batch: items.slice(from, from + size) }
}

/** Groups consecutive znodes whose values fit in one reply. A larger value gets a batch of its own. */
export function* batchesByValueSize(znodes: readonly Znode[]): Generator<Slice<Znode>> {
  let from = 0
  let batch: Znode[] = []
  let batchBytes = 0
  for (const znode of znodes) {
    const valueBytes = znode.dataBytes ?? 0
    const fits = batch.length < BATCH_OPS && batchBytes + valueBytes <= BATCH_BYTES
    if (!fits && batch.length > 0) {
      yield { from, batch }
      from += batch.length
      batch = []
      batchBytes = 0
    }
    batch.push(znode)
    batchBytes += valueBytes
  }
  if (batch.length > 0) yield { from, batch }
}
