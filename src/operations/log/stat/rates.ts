/*
 * Transaction rates, based on the header timestamps (the leader's clock).
 *
 * Records are counted per second. If that needs more than MAX_BUCKETS buckets, they are widened to 10 seconds, and so
 * on. Only non-empty buckets are stored, so a clock jump or a bogus timestamp adds one bucket without reducing the
 * resolution. Outliers are excluded from the series and counted separately.
 */

import { payloadLength, recordIndex } from '../../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { FIELD, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../../formats/txnlog/scan.ts'
import type { Count, IsoTime, NonNegative } from '../../../support/json-types.ts'

export interface RateBucket {
  /** The start of the interval. */
  readonly time: IsoTime
  readonly txns: Count
  readonly bytes: Count
}

export interface Peak {
  readonly time: IsoTime
  readonly txns: Count
}

export interface Rates {
  /** @description Transactions per second over all buckets; null if there are none. */
  readonly mean: NonNegative | null
  /**
   * @description The busiest second. Exact unless the clock was set back by more than 1024 seconds, so that the same
   * seconds occur twice in the logs.
   */
  readonly peakSecond: Peak | null
  /**
   * @description The busiest minute. Exact unless the clock was set back by more than 1024 minutes, so that the same
   * minutes occur twice in the logs.
   */
  readonly peakMinute: Peak | null
  readonly bucketSeconds: Count
  /** @description Contiguous intervals, at most 60. */
  readonly buckets: readonly RateBucket[]
  /** @description Transactions whose time is missing or far outside the buckets. */
  readonly outside: Count
}

export interface RateMeter {
  add(batch: RecordBatch): void
  result(): Rates
}

const PEAK_SLOTS = 1024
const MAX_BUCKETS = 4096
export const MAX_SHOWN = 60
/** Bucket widths in seconds. Each is a divisor of the next. */
const STORED_WIDTHS = [1, 10, 60, 600, 3600, 21_600, 86_400]
/** Widths to show, in seconds. */
const DISPLAY_WIDTHS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400]
/** The largest timestamp that a Date can represent. */
const MAX_DATE_MS = 8_640_000_000_000_000
const LOW_QUANTILE = 0.01
const HIGH_QUANTILE = 0.99
const DAY_SECONDS = 86_400

/** Formats ISO 8601 with milliseconds. Returns null for 0 and for values outside the range of a Date. */
export function isoTime(ms: number): string | null {
  return ms === 0 || Math.abs(ms) > MAX_DATE_MS ? null : new Date(ms).toISOString()
}

interface Counts {
  txns: number
  bytes: number
}

export function rateMeter(): RateMeter {
  let widthIndex = 0
  // The key of a bucket is its start time in seconds, divided by the current width.
  let buckets = new Map<number, Counts>()
  let untimedTxns = 0
  const secondPeaks = peakMeter(1)
  const minutePeaks = peakMeter(60)
  // The second that is being counted. No time falls into NaN, so the first record starts a new one.
  let currentSecond = Number.NaN
  let txns = 0
  let bytes = 0

  const addToBucket = (into: Map<number, Counts>, key: number, counts: Counts) => {
    const bucket = into.get(key)
    if (bucket === undefined) {
      into.set(key, counts)
    } else {
      bucket.txns += counts.txns
      bucket.bytes += counts.bytes
    }
  }
  const flushSecond = () => {
    if (txns === 0) return
    secondPeaks.add(currentSecond, txns)
    minutePeaks.add(Math.floor(currentSecond / 60), txns)
    addToBucket(buckets, Math.floor(currentSecond / storedWidthAt(widthIndex)), { txns, bytes })
    txns = 0
    bytes = 0
    while (buckets.size > MAX_BUCKETS) {
      const factor = storedWidthAt(widthIndex + 1) / storedWidthAt(widthIndex)
      const wider = new Map<number, Counts>()
      for (const [key, counts] of buckets) addToBucket(wider, Math.floor(key / factor), counts)
      buckets = wider
      widthIndex++
    }
  }

  return {
    add({ view, table, count }) {
      let secondStartMs = currentSecond * 1000
      for (let row = 0; row < count; row++) {
        const at = recordIndex(table, row) + FIELD.timeMs
        // Reading the two halves avoids a bigint per record.
        const ms = view.getInt32(at) * 2 ** 32 + view.getUint32(at + INT_BYTES)
        const isSameSecond = ms >= secondStartMs && ms < secondStartMs + 1000
        if (!isSameSecond) {
          if (ms === 0 || Math.abs(ms) > MAX_DATE_MS) {
            untimedTxns++
            continue
          }
          flushSecond()
          currentSecond = Math.floor(ms / 1000)
          secondStartMs = currentSecond * 1000
        }
        txns++
        bytes += payloadLength(table, row) + RECORD_OVERHEAD
      }
    },
    result() {
      flushSecond()
      const { mean, ...rest } = buildSeries(buckets, storedWidthAt(widthIndex), untimedTxns)
      return { mean, peakSecond: secondPeaks.peak(), peakMinute: minutePeaks.peak(), ...rest }
    },
  }
}

function storedWidthAt(widthIndex: number): number {
  if (widthIndex < STORED_WIDTHS.length) return STORED_WIDTHS[widthIndex]!
  // Beyond one day, each width is ten times the previous one.
  return DAY_SECONDS * 10 ** (widthIndex - STORED_WIDTHS.length + 1)
}

/** Finds the busiest unit of time. The result is exact unless the clock goes back by more than PEAK_SLOTS units. */
function peakMeter(unitSeconds: number): { add(unit: number, txns: number): void; peak(): Peak | null } {
  const units = new Float64Array(PEAK_SLOTS).fill(Number.NaN)
  const counts = new Float64Array(PEAK_SLOTS)
  let peakTxns = 0
  let peakUnit = 0
  return {
    add(unit, txns) {
      // The slots form a ring of recent units. The second modulo handles times before 1970.
      const slot = ((unit % PEAK_SLOTS) + PEAK_SLOTS) % PEAK_SLOTS
      counts[slot] = (units[slot] === unit ? counts[slot]! : 0) + txns
      units[slot] = unit
      if (counts[slot]! > peakTxns) {
        peakTxns = counts[slot]!
        peakUnit = unit
      }
    },
    peak: () => (peakTxns === 0 ? null : { time: secondText(peakUnit * unitSeconds), txns: peakTxns }),
  }
}

/** Merges the stored buckets of `width` seconds, without outliers, into at most MAX_SHOWN contiguous ones. */
function buildSeries(
  buckets: ReadonlyMap<number, Counts>,
  width: number,
  untimedTxns: number,
): Omit<Rates, `peak${string}`> {
  const sortedBuckets = [...buckets].sort(([a], [b]) => a - b)
  const totalTxns = sortedBuckets.reduce((sum, [, { txns }]) => sum + txns, 0)
  if (totalTxns === 0) return { mean: null, bucketSeconds: 1, buckets: [], outside: untimedTxns }
  const keptBuckets = withoutOutliers(sortedBuckets, totalTxns)
  const [firstKey] = keptBuckets[0]!
  const [lastKey] = keptBuckets.at(-1)!
  const fromSecond = firstKey * width
  const toSecond = (lastKey + 1) * width
  const displayWidth = chooseDisplayWidth(fromSecond, toSecond, width)
  const firstShownKey = Math.floor(fromSecond / displayWidth)
  const shownBuckets = Array.from({ length: Math.ceil(toSecond / displayWidth) - firstShownKey }, (_, i) => ({
    time: secondText((firstShownKey + i) * displayWidth),
    txns: 0,
    bytes: 0,
  }))
  let displayedTxns = 0
  for (const [key, { txns, bytes }] of keptBuckets) {
    const bucket = shownBuckets[Math.floor((key * width) / displayWidth) - firstShownKey]!
    bucket.txns += txns
    bucket.bytes += bytes
    displayedTxns += txns
  }
  const mean = Math.round((displayedTxns / (toSecond - fromSecond)) * 1000) / 1000
  const outside = untimedTxns + totalTxns - displayedTxns
  return { mean, bucketSeconds: displayWidth, buckets: shownBuckets, outside }
}

/** Keeps the buckets of the middle 98% of the records, plus a margin of the same span on each side. */
function withoutOutliers(
  sortedBuckets: readonly (readonly [number, Counts])[],
  totalTxns: number,
): readonly (readonly [number, Counts])[] {
  const low = keyAtRank(sortedBuckets, totalTxns * LOW_QUANTILE)
  const high = keyAtRank(sortedBuckets, totalTxns * HIGH_QUANTILE)
  const margin = Math.max(high - low, MAX_SHOWN)
  return sortedBuckets.filter(([key]) => key >= low - margin && key <= high + margin)
}

/** Returns the key of the bucket in which the running total of transactions reaches `rank`. */
function keyAtRank(sortedBuckets: readonly (readonly [number, Counts])[], rank: number): number {
  let sum = 0
  for (const [key, { txns }] of sortedBuckets) {
    sum += txns
    if (sum >= rank) return key
  }
  return sortedBuckets.at(-1)![0]
}

/** The smallest display width that is a multiple of `width` and needs at most MAX_SHOWN buckets. */
function chooseDisplayWidth(fromSecond: number, toSecond: number, width: number): number {
  const fits = (candidate: number) =>
    candidate % width === 0 && Math.ceil(toSecond / candidate) - Math.floor(fromSecond / candidate) <= MAX_SHOWN
  const standardWidth = DISPLAY_WIDTHS.find(fits)
  if (standardWidth !== undefined) return standardWidth
  let displayWidth = Math.max(DAY_SECONDS, width)
  while (!fits(displayWidth)) displayWidth *= 2
  return displayWidth
}

/** Clamps the time to the range of a Date. */
function secondText(seconds: number): string {
  return new Date(Math.max(-MAX_DATE_MS, Math.min(MAX_DATE_MS, seconds * 1000))).toISOString()
}
