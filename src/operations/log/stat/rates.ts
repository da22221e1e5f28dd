/*
 * Transaction rates, based on the header timestamps (the leader's clock).
 *
 * Records are counted per second. If that needs more than MAX_BUCKETS buckets, they are widened to 10 seconds, and so
 * on. Only non-empty buckets are stored, so a clock jump or a bogus timestamp adds one bucket without reducing the
 * resolution. Outliers are excluded from the series and counted separately.
 */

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
const WIDTHS = [1, 10, 60, 600, 3600, 21_600, 86_400]
/** Widths to show, in seconds. */
const DISPLAY_WIDTHS = [1, 2, 5, 10, 20, 30, 60, 120, 300, 600, 1200, 1800, 3600, 7200, 10_800, 21_600, 43_200, 86_400]
/** The largest timestamp that a Date can represent. */
const MAX_DATE_MS = 8_640_000_000_000_000
const DAY = 86_400

/** Formats ISO 8601 with milliseconds. Returns null for 0 and for values outside the range of a Date. */
export function isoTime(ms: number): string | null {
  return ms === 0 || Math.abs(ms) > MAX_DATE_MS ? null : new Date(ms).toISOString()
}

interface Counts {
  txns: number
  bytes: number
}

export function rateMeter(): RateMeter {
  let step = 0
  let buckets = new Map<number, Counts>()
  let untimed = 0
  const seconds = peakMeter(1)
  const minutes = peakMeter(60)
  // The second that is being counted.
  let current = Number.NaN
  let txns = 0
  let bytes = 0

  const put = (into: Map<number, Counts>, key: number, counts: Counts) => {
    const found = into.get(key)
    if (found === undefined) {
      into.set(key, counts)
    } else {
      found.txns += counts.txns
      found.bytes += counts.bytes
    }
  }
  const endSecond = () => {
    if (txns === 0) return
    seconds.add(current, txns)
    minutes.add(Math.floor(current / 60), txns)
    put(buckets, Math.floor(current / widthOf(step)), { txns, bytes })
    txns = 0
    bytes = 0
    while (buckets.size > MAX_BUCKETS) {
      const factor = widthOf(step + 1) / widthOf(step)
      const wider = new Map<number, Counts>()
      for (const [key, counts] of buckets) put(wider, Math.floor(key / factor), counts)
      buckets = wider
      step++
    }
  }

  return {
    add({ view, table, count }) {
      let begin = current * 1000
      for (let row = 0; row < count; row++) {
        const at = table[2 * row]! + FIELD.timeMs
        const ms = view.getInt32(at) * 2 ** 32 + view.getUint32(at + 4)
        if (!(ms >= begin && ms < begin + 1000)) {
          if (ms === 0 || Math.abs(ms) > MAX_DATE_MS) {
            untimed++
            continue
          }
          endSecond()
          current = Math.floor(ms / 1000)
          begin = current * 1000
        }
        txns++
        bytes += table[2 * row + 1]! + RECORD_OVERHEAD
      }
    },
    result() {
      endSecond()
      const { mean, ...rest } = series(buckets, widthOf(step), untimed)
      return { mean, peakSecond: seconds.peak(), peakMinute: minutes.peak(), ...rest }
    },
  }
}

function widthOf(step: number): number {
  return WIDTHS[step] ?? DAY * 10 ** (step - WIDTHS.length + 1)
}

/** Exact unless the clock goes back by more than PEAK_SLOTS units. */
function peakMeter(unitSeconds: number): { add(unit: number, txns: number): void; peak(): Peak | null } {
  const units = new Float64Array(PEAK_SLOTS).fill(Number.NaN)
  const counts = new Float64Array(PEAK_SLOTS)
  let best = 0
  let bestUnit = 0
  return {
    add(unit, txns) {
      const slot = ((unit % PEAK_SLOTS) + PEAK_SLOTS) % PEAK_SLOTS
      counts[slot] = (units[slot] === unit ? counts[slot]! : 0) + txns
      units[slot] = unit
      if (counts[slot]! > best) {
        best = counts[slot]!
        bestUnit = unit
      }
    },
    peak: () => (best === 0 ? null : { time: secondText(bestUnit * unitSeconds), txns: best }),
  }
}

function series(buckets: ReadonlyMap<number, Counts>, width: number, untimed: number): Omit<Rates, `peak${string}`> {
  const sorted = [...buckets].sort(([a], [b]) => a - b)
  const totalTxns = sorted.reduce((sum, [, { txns }]) => sum + txns, 0)
  if (totalTxns === 0) return { mean: null, bucketSeconds: 1, buckets: [], outside: untimed }
  const inside = withoutOutliers(sorted, totalTxns)
  const first = inside[0]![0] * width
  const end = (inside.at(-1)![0] + 1) * width
  const displayWidth = widthFor(first, end, width)
  const start = Math.floor(first / displayWidth)
  const shown = Array.from({ length: Math.ceil(end / displayWidth) - start }, (_, i) => ({
    time: secondText((start + i) * displayWidth),
    txns: 0,
    bytes: 0,
  }))
  let displayedTxns = 0
  for (const [key, { txns, bytes }] of inside) {
    const bucket = shown[Math.floor((key * width) / displayWidth) - start]!
    bucket.txns += txns
    bucket.bytes += bytes
    displayedTxns += txns
  }
  const mean = Math.round((displayedTxns / (end - first)) * 1000) / 1000
  const outside = untimed + totalTxns - displayedTxns
  return { mean, bucketSeconds: displayWidth, buckets: shown, outside }
}

/** Keeps the buckets of the middle 98% of the records, plus a margin of the same span on each side. */
function withoutOutliers(
  sorted: readonly (readonly [number, Counts])[],
  totalTxns: number,
): readonly (readonly [number, Counts])[] {
  const low = quantile(sorted, totalTxns * 0.01)
  const high = quantile(sorted, totalTxns * 0.99)
  const margin = Math.max(high - low, MAX_SHOWN)
  return sorted.filter(([key]) => key >= low - margin && key <= high + margin)
}

function quantile(sorted: readonly (readonly [number, Counts])[], rank: number): number {
  let sum = 0
  for (const [key, { txns }] of sorted) {
    sum += txns
    if (sum >= rank) return key
  }
  return sorted.at(-1)![0]
}

/** The smallest display width that is a multiple of `width` and needs at most MAX_SHOWN buckets. */
function widthFor(first: number, end: number, width: number): number {
  const fits = (shown: number) => shown % width === 0 && Math.ceil(end / shown) - Math.floor(first / shown) <= MAX_SHOWN
  const found = DISPLAY_WIDTHS.find(fits)
  if (found !== undefined) return found
  for (let shown = Math.max(DAY, width); ; shown *= 2) if (fits(shown)) return shown
}

/** Clamps the time to the range of a Date. */
function secondText(seconds: number): string {
  return new Date(Math.max(-MAX_DATE_MS, Math.min(MAX_DATE_MS, seconds * 1000))).toISOString()
}
