/* Tracks the range and the gaps of the logs while a command searches them. */

import type { TxnFilter } from '../../formats/txnlog/filter.ts'
import { timeAt, zxidAt } from '../../formats/txnlog/scan.ts'
import type { Finding } from '../../support/finding.ts'
import { coverageText, extendSpan, type LogSpan } from './log-coverage.ts'
import { gapWarning } from './order-findings.ts'
import { copyRecord, type LogBatch, type LogDone } from './read-logs.ts'
import { type Gap, OrderCheck } from './zxid-order.ts'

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
      const gaps = new GapWatcher(filter, snapshots)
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
class GapWatcher {
  private readonly filter: TxnFilter
  private readonly order: OrderCheck
  /** The zxid of the record after each relevant gap, which is also the zxid of its finding. */
  private readonly relevantGapEnds = new Set<bigint>()
  private previousBatchEndMs = 0

  constructor(filter: TxnFilter, snapshots: readonly bigint[]) {
    this.filter = filter
    this.order = new OrderCheck(snapshots)
  }

  add(batch: LogBatch): void {
    let row = 0
    for (const gap of this.order.checkForGaps(batch)) {
      while (zxidAt(batch, row) !== gap.before) row++
      const startMs = row === 0 ? this.previousBatchEndMs : timeAt(batch, row - 1)
      const isRelevant =
        touchesZxidRange(this.filter, gap) && touchesTimeRange(this.filter, startMs, timeAt(batch, row))
      if (isRelevant) this.relevantGapEnds.add(gap.before)
    }
    this.previousBatchEndMs = timeAt(batch, batch.count - 1)
  }

  takeWarnings(): readonly Finding[] {
    const findings = this.order.endOfFile()
    return findings.filter(({ zxid }) => zxid !== undefined && this.relevantGapEnds.has(zxid)).flatMap(gapWarning)
  }
}

function touchesZxidRange({ fromZxid, toZxid }: TxnFilter, { after, before }: Gap): boolean {
  if (fromZxid !== undefined && fromZxid >= before) return false
  return toZxid === undefined || toZxid > after
}

function touchesTimeRange(
  { sinceMs = -Infinity, untilMs = Infinity }: TxnFilter,
  startMs: number,
  endMs: number,
): boolean {
  return sinceMs <= endMs && untilMs >= startMs
}
