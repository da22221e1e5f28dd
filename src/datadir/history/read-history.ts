/*
 * Reads the logs as one history in constant memory: every transaction once, in zxid order, with the findings of each
 * log after its records.
 *
 * Records whose zxids were already read (logs of several members, copies) are skipped and reported. Gaps are reported
 * too, because the history after a gap may lack changes made in it.
 */

import { zxidAt } from '../../formats/txnlog/scan.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { isReadable, type LogBatch, openLogs, type ReadLogsOptions } from '../read/read-logs.ts'
import { WORDS_PER_RECORD } from '../read/record-table.ts'
import { type Gap, gapWarning, orderCheck } from '../read/zxid-order.ts'

/** The range to show, with inclusive bounds. Earlier records still update the state. */
export interface HistoryWindow {
  readonly fromZxid?: bigint | undefined
  readonly toZxid?: bigint | undefined
  readonly since?: Date | undefined
  readonly until?: Date | undefined
}

export interface HistoryBatch extends LogBatch {
  /** The rows that follow a gap. */
  readonly gapRows: readonly number[]
}

/** Marks the end of one log. */
export interface HistoryLogEnd {
  readonly kind: 'end'
  readonly findings: readonly Finding[]
  /** False if the log has any damage other than a torn tail in the last log. The command then exits with 3. */
  readonly readable: boolean
}

/** The zxid range of the logs; null if they have no records. */
export interface HistoryRange {
  /** @description The first zxid in the logs. */
  readonly fromZxid: bigint | null
  /** @description The last zxid that was read. */
  readonly toZxid: bigint | null
}

/** Reads no further than `toZxid`. Throws `input.*` if a path is missing or has no logs. */
export async function* readLogHistory(
  options: ReadLogsOptions,
  { toZxid }: HistoryWindow = {},
): AsyncGenerator<HistoryBatch | HistoryLogEnd, HistoryRange> {
  const { logs, snapshots, read } = await openLogs(options)
  const order = orderCheck(snapshots)
  let fromZxid: bigint | null = null
  let highestZxid: bigint | null = null
  let highestZxidFile = ''
  let repeatedRecords = 0
  /** Returns the findings about gaps and repeated records since the last call, and resets them. */
  const takeFindings = (file: string): Finding[] => {
    const repeatFindings = repeatedRecords === 0 ? [] : [repeatedFinding(file, repeatedRecords)]
    repeatedRecords = 0
    return [...order.endOfFile().flatMap(gapWarning), ...repeatFindings]
  }

  for await (const part of read()) {
    const { file } = part.log
    if (part.kind === 'end') {
      const readable = isReadable(part, part.log === logs.at(-1))
      yield { kind: 'end', findings: [...takeFindings(file), ...part.findings], readable }
      continue
    }
    if (toZxid !== undefined && zxidAt(part, 0) > toZxid) {
      yield { kind: 'end', findings: takeFindings(file), readable: true }
      break
    }

    // Skip the leading records whose zxids were already read.
    const isSameLog = file === highestZxidFile
    const skippedRows = highestZxid === null ? 0 : firstNewRow(part, highestZxid, isSameLog)
    repeatedRecords += skippedRows
    if (skippedRows === part.count) continue
    // Move the remaining rows to the front, because the output writer counts rows from there.
    part.table.copyWithin(0, WORDS_PER_RECORD * skippedRows, WORDS_PER_RECORD * part.count)
    const batch = { ...part, count: part.count - skippedRows }

    // The check appends to `order.gaps`, so the new entries are the gaps of this batch.
    const earlierGapCount = order.gaps.length
    order.batch(batch)
    const gapRows = rowsAfterGaps(order.gaps.slice(earlierGapCount), batch)
    fromZxid ??= zxidAt(batch, 0)
    highestZxid = zxidAt(batch, batch.count - 1)
    highestZxidFile = file
    yield { ...batch, gapRows }
  }
  return { fromZxid, toZxid: highestZxid }
}

/** Finds the first row with the zxid that ends each gap. The regular start of an epoch is not counted as a gap. */
function rowsAfterGaps(gaps: readonly Gap[], batch: LogBatch): readonly number[] {
  const gapRows: number[] = []
  let row = 0
  // A gap comes just before the zxid `before`, so that is the zxid of the row to find.
  for (const { before, expectedNormal } of gaps) {
    while (zxidAt(batch, row) !== before) row++
    if (!expectedNormal) gapRows.push(row)
    row++
  }
  return gapRows
}

/** Creates a predicate for the transactions within the window. */
export function inWindow({ fromZxid, toZxid, since, until }: HistoryWindow): (zxid: bigint, timeMs: bigint) => boolean {
  return (zxid, timeMs) => {
    if (fromZxid !== undefined && zxid < fromZxid) return false
    if (toZxid !== undefined && zxid > toZxid) return false
    const hasBegun = since === undefined || Number(timeMs) >= since.getTime()
    return hasBegun && (until === undefined || Number(timeMs) <= until.getTime())
  }
}

/** The finding for an empty result. */
export function emptyResultFinding(what: string, { fromZxid, toZxid }: HistoryRange): Finding {
  const coverage =
    fromZxid === null || toZxid === null ? 'they have no records' : `they cover ${hex64(fromZxid)} to ${hex64(toZxid)}`
  return { code: 'story.nothing', severity: 'info', message: `the logs contain ${what}: ${coverage}` }
}

/** The finding for a result that the limit has truncated. */
export function omittedFinding(omitted: number, what: string): Finding[] {
  if (omitted === 0) return []
  const message = `${omitted} more ${what} are omitted`
  const remedy = 'Use --format jsonl, or raise --limit.'
  return [makeFinding('story.omitted', 'warning', message, { evidence: { omitted }, remedy })]
}

/**
 * Returns the first row that has not been read yet, or the row count if there is none. Within one log, a repeat of the
 * highest zxid counts as new, because a request that could not be written gets an error record with the same zxid.
 */
function firstNewRow(batch: LogBatch, highestZxid: bigint, isSameLog: boolean): number {
  const lowestNewZxid = isSameLog ? highestZxid : highestZxid + 1n
  let row = 0
  while (row < batch.count && zxidAt(batch, row) < lowestNewZxid) row++
  return row
}

function repeatedFinding(file: string, records: number): Finding {
  const message = `${records} records with zxids that were already read are skipped`
  return makeFinding('story.repeated', 'info', message, { file, evidence: { records } })
}
