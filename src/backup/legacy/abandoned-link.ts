/* Detects the link of an idle epoch that was rolled back. Earlier zkops releases kept storing writes after it. */
import { startOfEpoch } from '../../formats/zxid.ts'
import type { EpochLink, LogEntry } from '../format.ts'

const CLOCK_SKEW_MS = 60_000

/** Whether an earlier release stored a log that continued long after this idle epoch began. */
export function isAbandoned({ epoch, afterZxid, firm, seenMs }: EpochLink, logs: readonly LogEntry[]): boolean {
  if (firm || seenMs === undefined) return false
  const start = startOfEpoch(BigInt(epoch))
  // Only the marks of earlier releases have no hash.
  const isDiscarded = ({ last }: LogEntry): boolean =>
    afterZxid < last.zxid && last.zxid < start && last.hash === undefined
  return logs.some((log) => log.maxMs > seenMs + CLOCK_SKEW_MS && isDiscarded(log))
}
