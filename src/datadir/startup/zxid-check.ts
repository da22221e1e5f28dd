/* Checks the sequence of zxids in a replay for gaps, duplicates, and jumps that a release rejects. */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import { type RecordBatch, recordOffset, zxidAt } from '../../formats/txnlog/scan.ts'
import { hex64 } from '../../support/bigint.ts'
import { recordIndex } from '../read/record-table.ts'
import type { NamedLog } from './listing.ts'
import { type Refusal, unknownType } from './log-refusals.ts'
import type { LoaderSettings } from './settings.ts'
import { subtractRanges } from './zxid-ranges.ts'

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

export interface ZxidSequence {
  readonly gaps: readonly ZxidGap[]
  readonly gapsOmitted: number
  /** Returns the highest zxid reached in the epoch of `zxid`. Its counter is 0 if that epoch has no records. */
  readonly reachedIn: (zxid: bigint) => bigint
  /** The number of records whose zxid is not higher than all earlier ones. */
  readonly repeated: number
}

interface RecordLocation {
  readonly file: string
  readonly offset: number
  readonly zxid: bigint
}

const MAX_GAPS = 1000
const TYPES_SINCE_3_5: readonly number[] = [
  OP.create2,
  OP.reconfig,
  OP.createContainer,
  OP.deleteContainer,
  OP.createTTL,
]

/** Compares consecutive zxids in replay order. */
export class ZxidCheck {
  private readonly settings: LoaderSettings
  private readonly gaps: ZxidGap[] = []
  private gapsOmitted = 0
  private repeated = 0
  private hasReplayed = false
  /** The highest zxid so far is kept as two numbers, so that no bigint is allocated per record. */
  private epoch: number
  private counter: number
  /** The highest counter of each epoch except the last. */
  private readonly epochEnds = new Map<number, number>()

  constructor(startZxid: bigint, settings: LoaderSettings) {
    this.settings = settings
    this.epoch = Number(startZxid >> 32n)
    this.counter = Number(startZxid & 0xffffffffn)
  }

  /**
   * Checks a batch from `row` on. The caller applies the rows [row, end). If the server would refuse a record, `end` is
   * its row and `refusal` says why.
   */
  batch(batch: RecordBatch, row: number, log: NamedLog): { end: number; refusal: Refusal | null } {
    const { view, table, count } = batch
    const { settings } = this
    const supportedRows = settings.newTypes ? count : countSupportedRows(batch)
    for (let i = row; i < supportedRows; i++) {
      const record = recordIndex(table, i)
      const epoch = view.getUint32(record + FIELD.zxid)
      const counter = view.getUint32(record + FIELD.zxid + INT_BYTES)
      if (epoch === this.epoch && counter === this.counter + 1) {
        this.counter = counter
      } else if (this.isRepeated(epoch, counter)) {
        this.repeat(epoch, counter, batch, i, log)
      } else {
        const refusal = this.jump(epoch, counter, locationOf(batch, i, log))
        if (refusal !== null) return { end: i, refusal }
      }
      this.hasReplayed = true
    }
    return {
      end: supportedRows,
      refusal: supportedRows === count ? null : unsupportedTypeRefusal(batch, supportedRows, log, settings),
    }
  }

  result(): ZxidSequence {
    const { gaps, gapsOmitted, repeated } = this
    const reachedIn = (zxid: bigint): bigint => {
      const epoch = Number(BigInt.asUintN(64, zxid) >> 32n)
      return zxidFrom(epoch, epoch === this.epoch ? this.counter : (this.epochEnds.get(epoch) ?? 0))
    }
    return { gaps, gapsOmitted, repeated, reachedIn }
  }

  private isRepeated(epoch: number, counter: number): boolean {
    return epoch === this.epoch ? counter <= this.counter : epoch < this.epoch
  }

  /** Handles a record that is not above the highest zxid. It may fill a gap, or extend an older epoch. */
  private repeat(epoch: number, counter: number, batch: RecordBatch, row: number, log: NamedLog): void {
    this.repeated++
    if (this.gaps.length > 0) this.removeFromGaps(zxidAt(batch, row))
    if (epoch === this.epoch) return

    const highestCounter = this.epochEnds.get(epoch)
    // A misordered log may continue an older epoch. If it skips counters of that epoch, they form a gap.
    if (highestCounter !== undefined && counter > highestCounter + 1) {
      this.addGap(zxidFrom(epoch, highestCounter + 1), locationOf(batch, row, log))
    }
    this.epochEnds.set(epoch, Math.max(highestCounter ?? 0, counter))
  }

  /** Handles a record that begins a new epoch, or follows a gap in the current one. */
  private jump(epoch: number, counter: number, location: RecordLocation): Refusal | null {
    if (epoch === this.epoch) {
      const previousZxid = zxidFrom(epoch, this.counter)
      // A server refuses only a gap between two replayed records, and not one directly after the snapshot.
      if (this.settings.refusesGaps && this.hasReplayed) {
        const { zxid } = location
        const message = `java.lang.IllegalStateException: Committed proposal cached out of order: ${hex64(zxid)} is not the next proposal of ${hex64(previousZxid)}`
        return { code: 'log.gap', message, ...location, after: previousZxid }
      }
      this.addGap(previousZxid + 1n, location)
    } else {
      if (counter > 1) this.addGap(zxidFrom(epoch, 1), location)
      this.epochEnds.set(this.epoch, this.counter)
    }
    this.epoch = epoch
    this.counter = counter
    return null
  }

  /** Records a gap from the zxid `first` to just before the given record. Beyond MAX_GAPS, gaps are only counted. */
  private addGap(first: bigint, { file, offset, zxid }: RecordLocation): void {
    if (this.gaps.length < MAX_GAPS) {
      this.gaps.push({ first, last: zxid - 1n, file, offset, atStart: !this.hasReplayed })
    } else {
      this.gapsOmitted++
    }
  }

  /** Splits the gap that contains `zxid` into the parts before and after it, and drops a part that is empty. */
  private removeFromGaps(zxid: bigint): void {
    const { gaps } = this
    const gapIndex = gaps.findIndex(({ first, last }) => first <= zxid && zxid <= last)
    if (gapIndex === -1) return
    const gap = gaps[gapIndex]!
    const remaining = subtractRanges(gap, [{ first: zxid, last: zxid }])
    gaps.splice(gapIndex, 1, ...remaining.map((range) => ({ ...gap, ...range })))
  }
}

function zxidFrom(epoch: number, counter: number): bigint {
  return (BigInt(epoch) << 32n) + BigInt(counter)
}

function locationOf(batch: RecordBatch, row: number, { file }: NamedLog): RecordLocation {
  return { file, offset: recordOffset(batch, row), zxid: zxidAt(batch, row) }
}

/** Counts the rows before the first transaction type that 3.4 does not support. */
function countSupportedRows({ view, table, count }: RecordBatch): number {
  for (let i = 0; i < count; i++) {
    if (TYPES_SINCE_3_5.includes(view.getInt32(recordIndex(table, i) + FIELD.type))) return i
  }
  return count
}

function unsupportedTypeRefusal(batch: RecordBatch, row: number, log: NamedLog, settings: LoaderSettings): Refusal {
  const type = batch.view.getInt32(recordIndex(batch.table, row) + FIELD.type)
  return unknownType(type, locationOf(batch, row, log), settings)
}
