/*
 * Examines a table's replication log. ClickHouse removes old entries once no replica needs them, so a long log means
 * that a replica holds back the cleanup, or that the cleanup does not run.
 */

import { ageAt, type Context } from '../application.ts'
import { readEntries } from './backlog.ts'
import { sequenceName } from './formats.ts'
import { MAX_CLEANUP_DELAY_MS, MAX_CONSUMED_ENTRIES } from './limits.ts'
import type { Logs, QueueEntry, Replica } from './replica.ts'

const LOG_TAIL_ENTRIES = 100

export function isLongLog(log: Logs['log']): boolean {
  return log !== null && log.length > MAX_CONSUMED_ENTRIES
}

/** ReplicatedMergeTreeCleanupThread fails if a replica lacks one of these znodes. */
export function blocksCleanup({ missing }: Replica): boolean {
  return missing.includes('host') || missing.includes('log_pointer')
}

/**
 * The replica that keeps old entries in the log: one that blocks the cleanup, or else the slowest one that is not both
 * lost and inactive.
 */
export function findLogHolder(replicas: readonly Replica[]): Replica | undefined {
  const blocker = replicas.find(blocksCleanup)
  const laggingReplicas = replicas.filter(({ lag, lost, active }) => (lag ?? 0) > 0 && (!lost || active))
  return blocker ?? laggingReplicas.sort((a, b) => b.lag! - a.lag!)[0]
}

/** Whether the log has many old entries that no replica needs. */
export async function hasOldEntries(
  { root, log }: Logs,
  replicas: readonly Replica[],
  context: Context,
): Promise<boolean> {
  const firstNeededEntry = findLogHolder(replicas)?.logPointer ?? Number.POSITIVE_INFINITY
  const consumedEntries = log?.filter((entry) => entry < firstNeededEntry) ?? []
  const excessCount = consumedEntries.length - MAX_CONSUMED_ENTRIES
  if (excessCount <= 0) return false
  const newestExcessEntry = consumedEntries[excessCount - 1]!
  const ageMs = await ageAt(root.below(sequenceName('log/log-', newestExcessEntry)), context)
  return ageMs !== null && ageMs > MAX_CLEANUP_DELAY_MS
}

export function readLogTail({ root, log }: Logs, context: Context): Promise<readonly QueueEntry[]> {
  const paths = (log ?? []).slice(-LOG_TAIL_ENTRIES).map((number) => root.below(sequenceName('log/log-', number)))
  return readEntries(paths, context)
}
