/*
 * Transaction rates, based on the header timestamps (the leader's clock).
 *
 * Records are counted per second. If that needs more than MAX_BUCKETS buckets, they are widened to 10 seconds, and so
 * on. Only non-empty buckets are stored, so a clock jump or a bogus timestamp adds one bucket without reducing the
 * resolution. Outliers are excluded from the series and counted separately.
 */

import { WORDS_PER_RECORD } from '../../../datadir/read/record-table.ts'
import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { FIELD, RECORD_OVERHEAD } from '../../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../../formats/txnlog/scan.ts'
import { buildSeries, type Counts, DAY_SECONDS, MAX_DATE_MS, type Peak, type Rates, secondText } from './rate-series.ts'

export interface RateMeter {
  add(batch: RecordBatch): void
  result(): Rates
}

const PEAK_SLOTS = 1024
const MAX_BUCKETS = 4096
/** Bucket widths in seconds. Each is a divisor of the next. */
const STORED_WIDTHS = [1, 10, 60, 600, 3600, 21_600, 86_400]

/** Formats ISO 8601 with milliseconds. Returns null for 0 and for values outside the range of a Date. */
export function isoTime(ms: number): string | null {
  return ms === 0 || Math.abs(ms) > MAX_DATE_MS ? null : new Date(ms).toISOString()
}

export function rateMeter(): RateMeter {
  const buckets = new WideningBuckets()
  let untimedTxns = 0
  const secondPeaks = peakMeter(1)
  const minutePeaks = peakMeter(60)
  // The second that is being counted. No time falls into NaN, so the first record starts a new one.
  let currentSecond = Number.NaN
  let txns = 0
  let payloadBytes = 0

  const flushSecond = () => {
    if (txns === 0) return
    secondPeaks.add(currentSecond, txns)
    minutePeaks.add(Math.floor(currentSecond / 60), txns)
    buckets.add(currentSecond, { txns, bytes: payloadBytes + txns * RECORD_OVERHEAD })
    txns = 0
    payloadBytes = 0
  }

  return {
    add({ view, table, count }) {
      let secondStartMs = currentSecond * 1000
      // This loop runs for every record, so it reads the table directly and keeps imported constants in locals.
      const rowWords = WORDS_PER_RECORD
      const highTimeOffset = FIELD.timeMs
      const lowTimeOffset = FIELD.timeMs + INT_BYTES
      for (let word = 0; word < count * rowWords; word += rowWords) {
        const recordAt = table[word]!
        // Reading the two halves avoids a bigint per record.
        const ms = view.getInt32(recordAt + highTimeOffset) * 2 ** 32 + view.getUint32(recordAt + lowTimeOffset)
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
        payloadBytes += table[word + 1]!
      }
    },
    result() {
      flushSecond()
      const { mean, ...rest } = buildSeries(buckets.counts, buckets.widthSeconds, untimedTxns)
      return { mean, peakSecond: secondPeaks.peak(), peakMinute: minutePeaks.peak(), ...rest }
    },
  }
}

/** Counts by interval of time. The intervals become wider whenever there are more than MAX_BUCKETS. */
class WideningBuckets {
  /** The key of a bucket is its start time in seconds, divided by the current width. */
  counts = new Map<number, Counts>()
  #widthIndex = 0

  get widthSeconds(): number {
    return storedWidthAt(this.#widthIndex)
  }

  add(second: number, counts: Counts): void {
    addToBucket(this.counts, Math.floor(second / this.widthSeconds), counts)
    while (this.counts.size > MAX_BUCKETS) this.#widen()
  }

  #widen(): void {
    const factor = storedWidthAt(this.#widthIndex + 1) / this.widthSeconds
    const wider = new Map<number, Counts>()
    for (const [key, counts] of this.counts) addToBucket(wider, Math.floor(key / factor), counts)
    this.counts = wider
    this.#widthIndex++
  }
}

function addToBucket(into: Map<number, Counts>, key: number, counts: Counts): void {
  const bucket = into.getOrInsert(key, { txns: 0, bytes: 0 })
  bucket.txns += counts.txns
  bucket.bytes += counts.bytes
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
