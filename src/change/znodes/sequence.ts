/*
 * The number in a sequential name is the count of all children that were ever created under the parent. A snapshot
 * stores this counter as cversion, but clients and exports get 2 * counter - numChildren under that name.
 */
import type { ZnodeStat } from './model.ts'

/** The counter that a znode had in an export, a backup or an undo file. */
export interface SavedCounter {
  /** Null if the source does not record it. The value may increase until all children of the znode have been read. */
  readonly value: number | null
}

export const UNKNOWN_COUNTER: SavedCounter = { value: null }

/** The sum is treated as unsigned, because the cversion that clients see overflows at half the counter's range. */
export function counterOf({ cversion, numChildren }: Pick<ZnodeStat, 'cversion' | 'numChildren'>): number {
  return (cversion + numChildren) >>> 1
}

/** A longer run of digits, or a number of a billion or more, is far more likely a hash or a timestamp. */
const SEQUENTIAL_NAME = /(?<!\d)0\d{9}$/
const SEQUENCE_DIGITS = 10

/** Lower than every sequence number, so that it can be the initial value of a maximum. */
export const NO_SEQUENCE = -1

/** The sequence number at the end of a path, or `NO_SEQUENCE`. */
export function sequenceOf(path: string): number {
  if (path.at(-SEQUENCE_DIGITS) !== '0') return NO_SEQUENCE
  return Number(SEQUENTIAL_NAME.exec(path)?.[0] ?? NO_SEQUENCE)
}

/** The counter of a znode in an export that has its cversion but not its numChildren. */
export class DerivedCounter implements SavedCounter {
  private readonly cversion: number
  private children = 0
  private highest = NO_SEQUENCE

  constructor(cversion: number) {
    this.cversion = cversion
  }

  /** A live export can miss children that were deleted while it ran. The remaining child names bound that error. */
  addChild(path: string): void {
    this.children++
    const sequence = sequenceOf(path)
    if (sequence < this.cversion) this.highest = Math.max(this.highest, sequence)
  }

  get value(): number {
    // Rounding up also covers the root, whose child /zookeeper is not exported.
    return Math.max(counterOf({ cversion: this.cversion, numChildren: this.children + 1 }), this.highest + 1)
  }
}
