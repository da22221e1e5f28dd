/* Tracks the range and the gaps of the logs while a command searches them. */

import type { TxnFilter } from '../../formats/txnlog/filter.ts'
import { timeAt, zxidAt } from '../../formats/txnlog/scan.ts'
import type { Finding } from '../../support/finding.ts'
import { coverageText, extendSpan, type LogSpan } from './log-coverage.ts'
import { copyRecord, type LogBatch, type LogDone } from './read-logs.ts'
import { gapWarning, orderCheck } from './zxid-order.ts'

export interface CoverageTracker {
  /**
   * Passes the parts through, and adds to the end of each log a warning for every gap that the filter's range touches.
   *
   * Pass either all logs in one call, or one log per call from the newest to the oldest, as `log tail` does.
   */
  track(parts: AsyncIterable<LogBatch | LogDone>): AsyncGenerator<LogBatch | LogDone>
  /** Returns the findings for an empty result, or none if no filter is set. */
  noMatch(): readonly Finding[]
}

/** Lets a command report what it has searched, without reading the logs again. */
export function coverageTracker(filter: TxnFilter, snapshots: readonly bigint[]): CoverageTracker {
  let span: LogSpan | null = null
  let oldestRecord: LogBatch | undefined
  let hasGaps = false
  return {
    async *track(parts) {
      const gaps = gapWatcher(filter, snapshots)
      const firstRecordOfNextLog = oldestRecord
      let isFirstBatch = true
      for await (const part of parts) {
        if (part.kind === 'records') {
          span = extendSpan(span, part)
          if (isFirstBatch) oldestRecord = copyRecord(part, 0)
          isFirstBatch = false
          gaps.add(part)
          yield part
          continue
        }
        // When logs are read backwards, this record reveals a gap between this log and the next one.
        if (firstRecordOfNextLog !== undefined) gaps.add(firstRecordOfNextLog)
        const warnings = gaps.takeWarnings()
        hasGaps ||= warnings.length > 0
        yield { ...part, findings: [...warnings, ...part.findings] }
      }
    },
    noMatch() {
      if (Object.values(filter).every((condition) => condition === undefined)) return []
      const message = `no transaction matches: ${coverageText(span)}${hasGaps ? ', except for the gaps' : ''}`
      return [{ code: 'story.nothing', severity: 'info', message }]
    },
  }
}

/** Collects the gaps in which a transaction could have the zxid and the time that the filter selects. */
function gapWatcher(
  { fromZxid, toZxid, sinceMs = -Infinity, untilMs = Infinity }: TxnFilter,
  snapshots: readonly bigint[],
): { add(batch: LogBatch): void; takeWarnings(): readonly Finding[] } {
  const order = orderCheck(snapshots)
  // The finding for a gap has the zxid of the record after it.
  const relevantGapEnds = new Set<bigint | undefined>()
  const touchesZxidRange = (after: bigint, before: bigint): boolean => {
    if (fromZxid !== undefined && fromZxid >= before) return false
    return toZxid === undefined || toZxid > after
  }
  let previousMs = 0
  return {
    add(batch) {
      const earlierGapCount = order.gaps.length
      order.batch(batch)
      let row = 0
      for (const { after, before } of order.gaps.slice(earlierGapCount)) {
        while (zxidAt(batch, row) !== before) row++
        const gapStartMs = row === 0 ? previousMs : timeAt(batch, row - 1)
        const touchesTimeRange = sinceMs <= timeAt(batch, row) && untilMs >= gapStartMs
        if (touchesZxidRange(after, before) && touchesTimeRange) relevantGapEnds.add(before)
      }
      previousMs = timeAt(batch, batch.count - 1)
    },
    takeWarnings: () =>
      order
        .endOfFile()
        .filter(({ zxid }) => relevantGapEnds.has(zxid))
        .flatMap(gapWarning),
  }
}
