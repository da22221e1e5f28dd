/* Checks that the file systems of dataDir and dataLogDir have enough space for the files written at startup. */
import { existsSync, statfsSync, statSync } from 'node:fs'
import { dirname } from 'node:path'
import { dataFinding } from '../../../datadir/startup/findings.ts'
import { isReadOnlyMount } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import type { LoaderSettings } from '../../../datadir/startup/settings.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'

/** Space for the first records of a new log. Its preallocation is sparse and needs none. */
const LOG_BYTES = 32 * 1024

interface Write {
  readonly directory: string
  readonly what: string
  readonly bytes: number
}

export function spaceFindings(start: Start, serverPaths: ServerPaths, settings: LoaderSettings): readonly Finding[] {
  if (start.refusal !== null) return []
  const byDevice = new Map<number, readonly Write[]>()
  for (const write of writesOf(start, settings)) {
    // The server creates a missing version-2 in the configured directory.
    const directory = [write.directory, dirname(write.directory)].find((path) => existsSync(path))
    if (directory === undefined || isReadOnlyMount(directory)) continue
    const { dev } = statSync(directory)
    byDevice.set(dev, [...(byDevice.get(dev) ?? []), { ...write, directory }])
  }
  return [...byDevice.values()].flatMap((writes) => shortage(writes, serverPaths))
}

function writesOf({ picked, listings }: Start, { release, role }: LoaderSettings): readonly Write[] {
  const log = { directory: listings.logs.path, what: 'a transaction log', bytes: LOG_BYTES }
  if (release.line === '3.4' && role === 'standalone') return [log]
  const bytes = picked?.snapshot ? statSync(picked.snapshot.file).size : 0
  return [{ directory: listings.snapshots.path, what: `a snapshot of about ${bytes} bytes`, bytes: bytes || 1 }, log]
}

/** All `writes` must be on the same file system. */
function shortage(writes: readonly Write[], { dataDir, snapshots, logs }: ServerPaths): readonly Finding[] {
  const file = writes[0]!.directory
  const { bavail, bsize, files, ffree } = statfsSync(file)
  const [free, needed] = [bavail * bsize, writes.reduce((sum, { bytes }) => sum + bytes, 0)]
  // File systems that allocate inodes on demand report a total of 0.
  const lacksInodes = files > 0 && ffree < writes.length
  if (free >= needed && !lacksInodes) return []
  const available = lacksInodes ? `${ffree} inodes` : `${free} bytes`
  const message = `${available} are free, but the server writes ${writes.map(({ what }) => what).join(' and ')}: it exits with "Severe unrecoverable error"`
  const purge = `zkops data purge ${quoted(dataDir)}${logs === snapshots ? '' : ` --log-dir ${quoted(logs)}`} --keep 3`
  const remedy = `Free space outside version-2, and never delete individual logs. To delete old snapshots and their logs, run: ${purge}`
  return [{ ...dataFinding('data.disk-full', 'error', message, { file, evidence: { free, needed } }), remedy }]
}
