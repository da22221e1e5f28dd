/* Collects the directory, snapshot and log findings for a predicted start. */

import { uncheckedFindings } from '../../../../datadir/startup/directory-checks.ts'
import { type DATA_FINDINGS, dataFinding } from '../../../../datadir/startup/findings.ts'
import { oversizedFindings } from '../../../../datadir/startup/length-limit.ts'
import { isUnlistable } from '../../../../datadir/startup/listing.ts'
import type { Loss } from '../../../../datadir/startup/loss.ts'
import { distinctListings } from '../../../../datadir/startup/loss.ts'
import { rootQuotaFindings } from '../../../../datadir/startup/path-refusal.ts'
import type { UnloadedSnapshot } from '../../../../datadir/startup/pick-snapshot.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import type { LoaderSettings } from '../../../../datadir/startup/settings.ts'
import { riskFindings } from '../../../../datadir/startup/tree-risks.ts'
import type { Finding } from '../../../../support/finding.ts'
import { makeFinding } from '../../../../support/finding.ts'
import { plural } from '../../../../support/plural.ts'
import { elsewhereFindings } from './ignored-data.ts'
import { logFileFindings, replayFindings } from './log-findings.ts'

export function findingsOf(
  start: Start,
  losses: readonly Loss[],
  serverPaths: ServerPaths,
  settings: LoaderSettings,
): readonly Finding[] {
  const txnLogFindings = logFileFindings(start, serverPaths, settings)
  return [
    ...refusalFindings(start, txnLogFindings),
    ...directoryListingFindings(start),
    ...uncheckedFindings(start, losses),
    ...elsewhereFindings(start, serverPaths),
    ...(start.picked?.unloaded ?? []).filter(({ how }) => how !== 'refuses').map(unloadedSnapshotFinding),
    // A finding that prevents this start is an error, whatever its usual severity.
    ...txnLogFindings.map(
      (finding): Finding => (describesRefusal(finding, start) ? { ...finding, severity: 'error' } : finding),
    ),
    ...oversizedFindings(start.oversized, settings),
    ...riskFindings(start, settings),
    ...rootQuotaFindings(start, settings),
    ...replayFindings(start, losses),
    ...deletedFindings(start, serverPaths),
    ...backUpFirstFindings(start, losses, serverPaths),
  ]
}

const describesRefusal = ({ code, file }: Finding, { refusal }: Start): boolean =>
  code === refusal?.code && file === refusal.file

/** Reports why the server does not start, unless a log finding already does. */
function refusalFindings(start: Start, txnLogFindings: readonly Finding[]): readonly Finding[] {
  const { refusal } = start
  if (refusal === null || txnLogFindings.some((finding) => describesRefusal(finding, start))) return []
  const { code, message, file, offset, zxid } = refusal
  // heapFindings reports this refusal with the sizes.
  if (code === 'data.heap') return []
  const details = { evidence: { reason: message }, file, offset, zxid }
  // Only the data.* codes are in the catalogue of dataFinding.
  if (code.startsWith('data.')) {
    return [dataFinding(code as keyof typeof DATA_FINDINGS, 'error', `the server does not start: ${message}`, details)]
  }
  return [makeFinding(code, 'error', `the server does not start: ${message}`, details)]
}

function directoryListingFindings({ listings, empty }: Start): readonly Finding[] {
  const unlistableDirectories = distinctListings(listings).filter(isUnlistable)
  if (unlistableDirectories.length > 0) {
    const message = 'the directory cannot be listed: a server starts empty and overwrites its contents'
    return unlistableDirectories.map(({ path }) => dataFinding('data.unlistable', 'error', message, { file: path }))
  }
  const location = { file: listings.snapshots.path }
  return empty ? [dataFinding('data.empty-start', 'warning', 'the server starts with an empty database', location)] : []
}

const OUTCOME_MESSAGES = {
  skips: 'a server silently skips this snapshot and uses an older one',
  fails: 'a server fails to load this snapshot and uses an older one, with stale ephemeral state left in memory',
  unreadable: 'a server skips this snapshot and uses an older one',
  refuses: 'a server does not start with this snapshot',
} as const

function unloadedSnapshotFinding({ file, nameZxid, how, why, nodes, requiredLength }: UnloadedSnapshot): Finding {
  const location = { file, zxid: nameZxid }
  const failure = `${OUTCOME_MESSAGES[how]}: ${why}`
  if (how === 'unreadable') return dataFinding('data.unreadable', 'error', failure, location)
  if (requiredLength !== undefined) {
    const message = `the snapshot is intact, but a znode of ${requiredLength} bytes exceeds jute.maxbuffer: ${OUTCOME_MESSAGES[how]}`
    return dataFinding('data.snapshot-oversized', 'error', message, {
      ...location,
      evidence: { longest: requiredLength },
    })
  }
  const evidence = { server: how, nodesRead: nodes }
  return dataFinding('data.snapshot-failed', how === 'fails' ? 'error' : 'warning', failure, { ...location, evidence })
}

function deletedFindings({ deleted }: Start, { snapshots }: ServerPaths): readonly Finding[] {
  const { ephemerals, leaked, ttls } = deleted
  const deletion = (code: keyof typeof DATA_FINDINGS, severity: Finding['severity'], count: number, why: string) =>
    count > 0
      ? [dataFinding(code, severity, `startup deletes ${plural(count, 'znode')} ${why}`, { file: snapshots })]
      : []
  return [
    ...deletion('data.dead-ephemerals', 'info', ephemerals, 'of sessions that no longer exist'),
    ...deletion('data.ttl-lost', 'error', ttls, 'with a TTL'),
    ...deletion('data.leaked-ephemerals', 'error', leaked, 'because a snapshot failed to load'),
  ]
}

function backUpFirstFindings(
  start: Start,
  losses: readonly Loss[],
  { snapshots, logs }: ServerPaths,
): readonly Finding[] {
  const hasDigestMismatch = start.refusal === null && start.replayed?.digests.firstMismatch != null
  if (losses.length === 0 && !hasDigestMismatch && start.deleted.leaked === 0) return []
  const directories = snapshots === logs ? [snapshots] : [snapshots, logs]
  const message = 'the next start overwrites the evidence with a new snapshot and log: back up the files first'
  return [dataFinding('data.save-first', 'warning', message, { file: snapshots, evidence: { folders: directories } })]
}
