/* The checks that a server makes on its two directories, and the faults that older releases do not check for. */
import { isSince, type Release } from '../../config/release.ts'
import type { Finding } from '../../support/finding.ts'
import { dataFinding } from './findings.ts'
import { type DirectoryListing, logsIn, snapshotsIn } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import type { Loss } from './loss.ts'
import type { Start } from './predict.ts'
import type { ServerPaths } from './server-paths.ts'
import type { LoaderSettings } from './settings.ts'

const EXCEPTION_PREFIX = 'org.apache.zookeeper.server.persistence.FileTxnSnapLog$'

/** FileTxnSnapLog's constructor. Permissions depend on the server's user, and are judged in access/. */
export function directoryRefusal(
  serverPaths: ServerPaths,
  { snapshots, logs }: Start['listings'],
  settings: LoaderSettings,
): Refusal | null {
  const refused =
    unusableDirectoryRefusal(logs, 'data', settings) ?? unusableDirectoryRefusal(snapshots, 'snap', settings)
  if (refused !== null) return refused
  if (serverPaths.snapshots === serverPaths.logs || !settings.checksMixed) return null
  return (
    mixedRefusal(logs, 'snapshot', 'LogDirContentCheckException: Log') ??
    mixedRefusal(snapshots, 'log', 'SnapDirContentCheckException: Snapshot')
  )
}

function mixedRefusal({ path, names }: DirectoryListing, kind: string, subject: string): Refusal | null {
  const message = `${EXCEPTION_PREFIX}${subject} directory has ${kind} files. Check if dataLogDir and dataDir configuration is correct.`
  return names?.some((name) => name.startsWith(`${kind}.`)) ? { code: 'data.mixed', message, file: path } : null
}

function unusableDirectoryRefusal(
  { path, state }: DirectoryListing,
  what: 'data' | 'snap',
  settings: LoaderSettings,
): Refusal | null {
  if (state === 'no-directory') return unwritableRefusal('data.not-writable', path, what, settings.release)
  if (state === 'there' || settings.createsDirectories) return null
  const message = `${EXCEPTION_PREFIX}DatadirException: Missing ${what} directory ${path}, automatic data directory creation is disabled (zookeeper.datadir.autocreate is false). Please create this directory manually.`
  return { code: 'data.missing', message, file: path }
}

/** The refusal of a server that cannot create a directory (`data.missing`) or write to it. */
export function unwritableRefusal(code: string, path: string, what: 'data' | 'snap', release: Release): Refusal {
  const exception = isSince(release, '3.5.0') ? `${EXCEPTION_PREFIX}DatadirException` : 'java.io.IOException'
  const failure = code === 'data.missing' ? 'Unable to create' : 'Cannot write to'
  return { code, message: `${exception}: ${failure} ${what} directory ${path}`, file: path }
}

/** Returns the directories with misplaced files: snapshots in the log directory, or logs in the snapshot directory. */
export function mixedDirectories({ snapshots, logs }: Start['listings']): readonly { path: string; kind: string }[] {
  if (snapshots.path === logs.path) return []
  const mixed: { path: string; kind: string }[] = []
  if (snapshotsIn(logs, true).length > 0) mixed.push({ path: logs.path, kind: 'snapshots' })
  if (logsIn(snapshots, true).length > 0) mixed.push({ path: snapshots.path, kind: 'logs' })
  return mixed
}

export function uncheckedFindings({ listings, refusal }: Start, losses: readonly Loss[]): readonly Finding[] {
  if (refusal !== null) return []
  return mixedDirectories(listings).map(({ path, kind }) => {
    const message = `this release ignores the ${kind} in this directory; 3.4.12, 3.5.4 and later refuse to start`
    return dataFinding('data.mixed', losses.length > 0 ? 'error' : 'warning', message, { file: path })
  })
}
