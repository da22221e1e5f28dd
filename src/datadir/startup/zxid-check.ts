/* Checks the sequence of zxids in a replay for gaps, duplicates, and jumps that a release rejects. */

import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, zxidAt } from '../../formats/txnlog/scan.ts'
import { hex64 } from '../../support/bigint.ts'
import type { NamedLog } from './listing.ts'
import { type Refusal, unknownType } from './log-refusals.ts'
import type { LoaderSettings } from './settings.ts'

/** The transactions [first, last] that are missing before a record. */
export interface ZxidGap {
  readonly first: bigint
  readonly last: bigint
  /** The location of the record after the gap. */
  readonly file: string
  readonly offset: number
  /** The gap directly follows the snapshot. */
  readonly atStart: boolean
}

const MAX_GAPS = 1000
const NEW_TYPES: readonly number[] = [OP.create2, OP.reconfig, OP.createContainer, OP.deleteContainer, OP.createTTL]

/** Compares consecutive zxids in replay order. */
export function zxidCheck(start: bigint, settings: LoaderSettings) {
  const gaps: ZxidGap[] = []
  let gapsOmitted = 0
  let repeated = 0
  let hasReplayed = false
  // The two words of the highest zxid so far.
  let high = Number(start >> 32n)
  let low = Number(start & 0xffffffffn)
  // The highest counter of each epoch except the last.
  const ends = new Map<number, number>()
  const addGap = (first: bigint, last: bigint, file: string, offset: number) => {
    if (gaps.length < MAX_GAPS) gaps.push({ first, last, file, offset, atStart: !hasReplayed })
    else gapsOmitted++
  }
  const removeFromGaps = (zxid: bigint) => {
    const at = gaps.findIndex(({ first, last }) => first <= zxid && zxid <= last)
    if (at === -1) return
    const { first, last, ...rest } = gaps[at]!
    const left = [
      { first, last: zxid - 1n, ...rest },
      { first: zxid + 1n, last, ...rest },
    ]
    gaps.splice(at, 1, ...left.filter((one) => one.first <= one.last))
  }
  return {
    /** Checks a batch from `row` on. The caller applies the rows [row, end). */
    batch(batch: RecordBatch, row: number, log: NamedLog): { end: number; refusal: Refusal | null } {
      const { view, table, base, count } = batch
      const known = settings.newTypes ? count : knownRows(batch)
      for (let i = row; i < known; i++) {
        const record = table[2 * i]!
        const zxidHigh = view.getUint32(record + FIELD.zxid)
        const zxidLow = view.getUint32(record + FIELD.zxid + 4)
        const sameEpoch = zxidHigh === high
        if (sameEpoch ? zxidLow <= low : zxidHigh < high) {
          repeated++
          if (gaps.length > 0) removeFromGaps(zxidAt(batch, i))
          const end = sameEpoch ? undefined : ends.get(zxidHigh)
          if (end !== undefined && zxidLow > end + 1) {
            // A misordered log continues an older epoch, but not from where that epoch ended.
            addGap((BigInt(zxidHigh) << 32n) + BigInt(end + 1), zxidAt(batch, i) - 1n, log.file, base + record)
          }
          if (!sameEpoch) ends.set(zxidHigh, Math.max(end ?? 0, zxidLow))
        } else {
          if (sameEpoch ? zxidLow > low + 1 : zxidLow > 1) {
            const zxid = zxidAt(batch, i)
            const before = sameEpoch ? (BigInt(high) << 32n) + BigInt(low) : BigInt(zxidHigh) << 32n
            if (settings.refusesGaps && hasReplayed && sameEpoch) {
              const at = { file: log.file, offset: base + record, zxid }
              const message = `java.lang.IllegalStateException: Committed proposal cached out of order: ${hex64(zxid)} is not the next proposal of ${hex64(before)}`
              return { end: i, refusal: { code: 'log.gap', message, ...at, after: before } }
            }
            addGap(before + 1n, zxid - 1n, log.file, base + record)
          }
          if (!sameEpoch) ends.set(high, low)
          high = zxidHigh
          low = zxidLow
        }
        hasReplayed = true
      }
      return { end: known, refusal: known === count ? null : unknownAt(batch, known, log, settings) }
    },
    result: () => ({
      gaps,
      gapsOmitted,
      repeated,
      reachedIn: (zxid: bigint) => {
        const epoch = Number(BigInt.asUintN(64, zxid) >> 32n)
        return (BigInt(epoch) << 32n) + BigInt(epoch === high ? low : (ends.get(epoch) ?? 0))
      },
    }),
  }
}

/** Counts the rows before the first transaction type that 3.4 does not support. */
function knownRows({ view, table, count }: RecordBatch): number {
  for (let i = 0; i < count; i++) if (NEW_TYPES.includes(view.getInt32(table[2 * i]! + FIELD.type))) return i
  return count
}

function unknownAt(batch: RecordBatch, row: number, { file }: NamedLog, settings: LoaderSettings): Refusal {
  const { view, table, base } = batch
  const at = table[2 * row]!
  const location = { file, offset: base + at, zxid: zxidAt(batch, row) }
  return unknownType(view.getInt32(at + FIELD.type), location, settings)
}
