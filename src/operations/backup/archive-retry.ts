/* Decides which errors `backup archive` outlasts, and retries its startup while they persist. */

import { setTimeout as sleep } from 'node:timers/promises'
import { backupFinding } from '../../backup/findings.ts'
import { isCode, isKind, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { type ArchiverOptions, REPEAT_FINDING_MS } from './archiver.ts'
import { EmptySourceError } from './ship/timeline-matcher.ts'

/** Retries startup on the errors that a running archiver retries, because an exiting sidecar makes its pod unready. */
export async function retryUntilAvailable<T>(
  attempt: () => Promise<T>,
  { signal, intervalMs, onFinding }: ArchiverOptions & { readonly signal: AbortSignal },
): Promise<T> {
  let lastReportedMs = 0
  while (true) {
    try {
      return await attempt()
    } catch (error) {
      if (signal.aborted || !isTransient(error)) throw error
      if (Date.now() - lastReportedMs >= REPEAT_FINDING_MS) {
        lastReportedMs = Date.now()
        onFinding(retryFinding(error))
      }
      // If the stop signal ends the wait, the last attempt's error is thrown instead of the abort.
      await sleep(intervalMs, undefined, { signal }).catch(() => Promise.reject(error))
    }
  }
}

export function isTransient(error: unknown): error is ZkopsError {
  if (error instanceof EmptySourceError || isCode(error, 'refused.unmounted')) return true
  if (!(error instanceof ZkopsError) || isCode(error, 'input.repository-version')) return false
  return (['input', 'server', 'stopped', 'environment'] as const).some((kind) => isKind(error, kind))
}

export function retryFinding(error: ZkopsError): Finding {
  return backupFinding('backup.retrying', 'error', `${error.message}; retrying`)
}
