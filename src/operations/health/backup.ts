/* Reads how current the backup repository of an ensemble is. */

import type { BackupStatus } from '../../backup/status.ts'
import type { InventoryBackup } from '../../config/inventory/inventory.ts'
import { HOUR_MS } from '../../support/duration.ts'
import { contained, ZkopsError } from '../../support/errors.ts'
import { backupAgeOf } from './backup-age.ts'
import type { HealthMetric } from './metrics.ts'
import type { Limits } from './rule.ts'
import type { HealthView } from './view.ts'

export interface BackupFacts {
  readonly repo: string
  /** Null if there is no backup, or if the repository cannot be read. */
  readonly latest: BackupStatus | null
  /** Why the repository cannot be read. */
  readonly problem: string | null
}

/** Throws only `usage` and the signal's abort reason: an unreachable repository must not hide the ensemble's status. */
export async function backupFacts(
  settings: InventoryBackup,
  timeoutMs: number,
  signal: AbortSignal,
): Promise<BackupFacts> {
  const { repo } = settings
  const { backupStatus } = await import('../../backup/status.ts')
  const deadline = AbortSignal.timeout(timeoutMs)
  try {
    const latest = await backupStatus(settings, AbortSignal.any([signal, deadline]))
    return { repo, latest: latest ?? null, problem: null }
  } catch (error) {
    signal.throwIfAborted()
    if (deadline.aborted) return { repo, latest: null, problem: `${repo} did not answer within ${timeoutMs} ms` }
    const { code, message, hint } = contained(error, signal)
    if (code === 'usage') throw new ZkopsError(code, message, { hint })
    // A repository that does not exist means that there is no backup, not that reading failed.
    return { repo, latest: null, problem: code === 'input.no-repository' ? null : message }
  }
}

/** No metric is reported if the age is unknown. */
export function backupMetrics(
  facts: BackupFacts | null | undefined,
  view: HealthView,
  { warn, critical }: Limits,
): readonly HealthMetric[] {
  if (facts?.latest == null) return []
  const hoursToMs = (hours: number | null): number | null => (hours === null ? null : Math.round(hours * HOUR_MS))
  const { ms: value, observedMs, doubt } = backupAgeOf(facts.repo, facts.latest, view)
  if (doubt !== undefined && observedMs === 0) return []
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
