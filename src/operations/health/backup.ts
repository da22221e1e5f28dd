/* Reads how current the backup repository of an ensemble is. */

import type { BackupStatus } from '../../backup/status.ts'
import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import type { Overview } from '../../ensemble/overview.ts'
import { counterOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import { HOUR_MS } from '../../support/duration.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { HealthMetric } from './metrics.ts'
import type { Limits } from './rule.ts'

export interface BackupFacts {
  readonly repo: string
  /** Null if there is no backup, or if the repository cannot be read. */
  readonly latest: BackupStatus | null
  /** Why the repository cannot be read. */
  readonly problem: string | null
}

/**
 * A backup may be briefly ahead of the members: its last transaction may have been stored after they were queried, or
 * may not have reached a follower. A rollback is therefore reported only once that transaction is this old.
 */
const SETTLED_MS = 60_000

/** Throws only `usage` and the signal's abort reason: an unreachable repository must not hide the ensemble's status. */
export async function backupFacts(
  settings: InventoryBackup,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<BackupFacts> {
  const { repo } = settings
  const { readBackupStatus } = await import('./backup-reader.ts')
  const deadline = AbortSignal.timeout(timeoutMs)
  const readSignal = AbortSignal.any([signal, deadline])
  // `reading` is null if the caller or the deadline aborted the read.
  const reading = await readBackupStatus(settings, readSignal).catch((error) =>
    readSignal.aborted ? null : Promise.reject(error),
  )
  if (reading !== null && reading.failure === undefined) return { repo, latest: reading.latest, problem: null }

  signal.throwIfAborted()
  if (deadline.aborted) return { repo, latest: null, problem: `${repo} did not answer within ${timeoutMs} ms` }
  const { code, message, hint } = reading!.failure!
  if (code === 'usage') throw new ZkopsError(code, message, { hint })
  // A repository that does not exist means that there is no backup, not that reading failed.
  return { repo, latest: null, problem: code === 'input.no-repository' ? null : message }
}

export interface BackupAge {
  readonly ms: number
  /** The ensemble's last zxid, if it differs from the last zxid that was backed up. */
  readonly ensembleZxid: bigint | undefined
  /** The ensemble's zxid, if it is lower than the zxid of a transaction that was backed up over a minute ago. */
  readonly rolledBackZxid: bigint | undefined
}

/** Backups of a frozen or partitioned member keep succeeding, so the backup time counts only if the zxid is current. */
export function backupAgeOf(latest: BackupStatus, { at, members }: Pick<Overview, 'at' | 'members'>): BackupAge {
  const zxids = members.flatMap(({ answer }) => answer?.zxid ?? [])
  const highestZxid = zxids.reduce(maxOf, 0n)
  // A zxid with the counter 0 marks a new epoch and is no transaction, so it is ignored. Until the first transaction of
  // that epoch, only the followers report the last zxid of the previous one.
  const lastTxnZxid = zxids.filter((zxid) => counterOf(zxid) > 0n).reduce(maxOf, 0n)
  const hasNoTransaction = lastTxnZxid === 0n
  const isCurrent = hasNoTransaction || latest.zxid === lastTxnZxid || latest.zxid === highestZxid
  // A backup that is not current is as old as its data. If that time is unknown, 0 makes it count as very old.
  const dataTimeMs = latest.servedMs ?? latest.timeMs ?? 0
  const ageStartMs = isCurrent ? latest.confirmedMs : Math.min(latest.confirmedMs, dataTimeMs)
  const isSettled = latest.timeMs !== null && latest.timeMs < at.getTime() - SETTLED_MS
  return {
    ms: Math.max(0, at.getTime() - ageStartMs),
    ensembleZxid: isCurrent ? undefined : lastTxnZxid,
    rolledBackZxid: zxids.length > 0 && highestZxid < latest.zxid && isSettled ? highestZxid : undefined,
  }
}

/** No metric is reported if the age is unknown. */
export function backupMetrics(
  facts: BackupFacts | null | undefined,
  overview: Overview,
  { warn, critical }: Limits,
): readonly HealthMetric[] {
  if (facts?.latest == null) return []
  const hoursToMs = (hours: number | null): number | null => (hours === null ? null : Math.round(hours * HOUR_MS))
  const value = backupAgeOf(facts.latest, overview).ms
  return [
    {
      name: 'backup_age',
      member: null,
      host: null,
      value,
      unit: 'ms',
      warn: hoursToMs(warn),
      critical: hoursToMs(critical),
    },
  ]
}
