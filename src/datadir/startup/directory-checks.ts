/* The checks that a server makes on its two directories, and the faults that older releases do not check for. */
import { dirname } from 'node:path'
import { isSince } from '../../config/release.ts'
import type { Finding } from '../../support/finding.ts'
import { DATA_FINDINGS } from './findings.ts'
import { type DirectoryListing, listDirectory, logsIn, snapshotsIn } from './listing.ts'
import type { Refusal } from './log-refusals.ts'
import type { Loss } from './loss.ts'
import type { Start } from './predict.ts'
import type { ServerPaths } from './server-paths.ts'
import type { LoaderSettings } from './settings.ts'

const EXCEPTION_PREFIX = 'org.apache.zookeeper.server.persistence.FileTxnSnapLog$'

/** FileTxnSnapLog's constructor. */
export function directoryRefusal(
  serverPaths: ServerPaths,
  { snapshots, logs }: Start['listings'],
  settings: LoaderSettings,
): Refusal | null {
  for (const [listing, what] of [
    [logs, 'data'],
    [snapshots, 'snap'],
  ] as const) {
    const refused = unusableDirectoryRefusal(listing, what, settings)
    if (refused !== null) return refused
  }
  if (serverPaths.snapshots === serverPaths.logs || !settings.checksMixed) return null
  const hint = 'Check if dataLogDir and dataDir configuration is correct.'
  if ((logs.names ?? []).some((name) => name.startsWith('snapshot.'))) {
    return {
      code: 'data.mixed',
      message: `${EXCEPTION_PREFIX}LogDirContentCheckException: Log directory has snapshot files. ${hint}`,
      file: logs.path,
    }
  }
  if ((snapshots.names ?? []).some((name) => name.startsWith('log.'))) {
    return {
      code: 'data.mixed',
      message: `${EXCEPTION_PREFIX}SnapDirContentCheckException: Snapshot directory has log files. ${hint}`,
      file: snapshots.path,
    }
  }
  return null
}

function unusableDirectoryRefusal(
  { path, state, writable }: DirectoryListing,
  what: 'data' | 'snap',
  settings: LoaderSettings,
): Refusal | null {
  const exception = isSince(settings.release, '3.5.0') ? `${EXCEPTION_PREFIX}DatadirException` : 'java.io.IOException'
  if (state === 'missing') {
    if (!settings.createsDirectories) {
      const message = `${EXCEPTION_PREFIX}DatadirException: Missing ${what} directory ${path}, automatic data directory creation is disabled (zookeeper.datadir.autocreate is false). Please create this directory manually.`
      return { code: 'data.missing', message, file: path }
    }
    if (canCreate(path)) return null
    return {
      code: 'data.missing',
      message: `${exception}: Unable to create ${what} directory ${path}`,
      file: path,
    }
  }
  if (writable || !settings.checksWritable) return null
  return {
    code: 'data.not-writable',
    message: `${exception}: Cannot write to ${what} directory ${path}`,
    file: path,
  }
}

function canCreate(path: string): boolean {
  for (let parent = dirname(path); ; parent = dirname(parent)) {
    const { state, writable } = listDirectory(parent)
    if (state === 'there') return writable
    if (state === 'no-directory' || parent === dirname(parent)) return false
  }
}

export function unwritableDirectories({ snapshots, logs }: Start['listings']): readonly string[] {
  const found = [snapshots, logs].filter(({ state, writable }) => state !== 'missing' && !writable)
  return [...new Set(found.map(({ path }) => path))]
}

/** Returns the directories with misplaced files: snapshots in the log directory, or logs in the snapshot directory. */
export function mixedDirectories({ snapshots, logs }: Start['listings']): readonly { path: string; kind: string }[] {
  if (snapshots.path === logs.path) return []
  return [
    ...(snapshotsIn(logs, true).length > 0 ? [{ path: logs.path, kind: 'snapshots' }] : []),
    ...(logsIn(snapshots, true).length > 0 ? [{ path: snapshots.path, kind: 'logs' }] : []),
  ]
}

export function uncheckedFindings({ listings, refusal }: Start, losses: readonly Loss[]): readonly Finding[] {
  if (refusal !== null) return []
  const findings = [
    ...unwritableDirectories(listings).map(
      (file): Finding => ({
        code: 'data.not-writable',
        severity: 'error',
        message: 'the directory is not writable: this release loads its data and fails when it first writes there',
        file,
      }),
    ),
    ...mixedDirectories(listings).map(
      ({ path, kind }): Finding => ({
        code: 'data.mixed',
        severity: losses.length > 0 ? 'error' : 'warning',
        message: `this release ignores the ${kind} in this directory; 3.4.12, 3.5.4 and later refuse to start`,
        file: path,
      }),
    ),
  ]
  return findings.map((finding) => ({
    ...finding,
    remedy: DATA_FINDINGS[finding.code as keyof typeof DATA_FINDINGS].remedy,
  }))
}
