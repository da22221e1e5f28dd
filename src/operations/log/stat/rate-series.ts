/*
 * Turns counted buckets into the time series that log stat shows. The key of a bucket is its start time in seconds,
 * divided by its width. Outliers are left out, so that one wrong timestamp does not stretch the series.
 */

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

export const MAX_SHOWN = 60
/** Widths to show, in seconds. */
const DISPLAY_WIDTHS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400]
/** The largest timestamp that a Date can represent. */
export const MAX_DATE_MS = 8_640_000_000_000_000
const LOW_QUANTILE = 0.01
const HIGH_QUANTILE = 0.99
export const DAY_SECONDS = 86_400

export interface Counts {
  txns: number
  bytes: number
}

type KeyedBucket = readonly [key: number, counts: Counts]

/** Merges the stored buckets of `width` seconds, without outliers, into at most MAX_SHOWN contiguous ones. */
export function buildSeries(
  buckets: ReadonlyMap<number, Counts>,
  width: number,
  untimedTxns: number,
): Omit<Rates, 'peakSecond' | 'peakMinute'> {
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
function withoutOutliers(sortedBuckets: readonly KeyedBucket[], totalTxns: number): readonly KeyedBucket[] {
  const low = keyAtRank(sortedBuckets, totalTxns * LOW_QUANTILE)
  const high = keyAtRank(sortedBuckets, totalTxns * HIGH_QUANTILE)
  const margin = Math.max(high - low, MAX_SHOWN)
  return sortedBuckets.filter(([key]) => key >= low - margin && key <= high + margin)
}

/** Returns the key of the bucket in which the running total of transactions reaches `rank`. */
function keyAtRank(sortedBuckets: readonly KeyedBucket[], rank: number): number {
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
export function secondText(seconds: number): string {
  return new Date(Math.max(-MAX_DATE_MS, Math.min(MAX_DATE_MS, seconds * 1000))).toISOString()
}
