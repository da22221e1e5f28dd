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
import { RecordSequence } from './record-sequence.ts'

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
  const sequence = new RecordSequence(snapshots)
  for await (const part of read()) {
    const { file } = part.log
    if (part.kind === 'end') {
      const readable = isReadable(part, part.log === logs.at(-1))
      yield { kind: 'end', findings: [...sequence.takeFindings(file), ...part.findings], readable }
      continue
    }
    if (toZxid !== undefined && zxidAt(part, 0) > toZxid) {
      yield { kind: 'end', findings: sequence.takeFindings(file), readable: true }
      break
    }
    const newRecords = sequence.append(part)
    if (newRecords !== undefined) yield newRecords
  }
  return sequence.range()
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
