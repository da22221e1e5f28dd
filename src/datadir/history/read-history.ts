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
  let highest: bigint | null = null
  let highestZxidFile = ''
  let repeated = 0
  const takeFindings = (file: string): Finding[] => {
    const repeatFindings = repeated === 0 ? [] : [repeatedFinding(file, repeated)]
    repeated = 0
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
    const first = highest === null ? 0 : firstAbove(part, highest, file === highestZxidFile)
    repeated += first
    if (first === part.count) continue
    // Move the remaining rows to the front, because the output writer counts rows from there.
    part.table.copyWithin(0, 2 * first, 2 * part.count)
    const batch = { ...part, count: part.count - first }
    const gaps = order.gaps.length
    order.batch(batch)
    const gapRows = rowsAfterGaps(order.gaps.slice(gaps), batch)
    fromZxid ??= zxidAt(batch, 0)
    highest = zxidAt(batch, batch.count - 1)
    highestZxidFile = file
    yield { ...batch, gapRows }
  }
  return { fromZxid, toZxid: highest }
}

/** If records are out of order, an earlier row may have the zxid after a gap. Rows in between count as unknown too. */
function rowsAfterGaps(gaps: readonly Gap[], batch: LogBatch): readonly number[] {
  let row = -1
  return gaps.flatMap(({ before, expectedNormal }) => {
    do row++
    while (zxidAt(batch, row) !== before)
    return expectedNormal ? [] : [row]
  })
}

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

/** A zxid may occur twice in one log: a request that could not be written gets an error record with the same zxid. */
function firstAbove(batch: LogBatch, highest: bigint, sameLog: boolean): number {
  let row = 0
  while (row < batch.count && (sameLog ? zxidAt(batch, row) < highest : zxidAt(batch, row) <= highest)) row++
  return row
}

function repeatedFinding(file: string, records: number): Finding {
  const message = `${records} records with zxids that were already read are skipped`
  return makeFinding('story.repeated', 'info', message, { file, evidence: { records } })
}
