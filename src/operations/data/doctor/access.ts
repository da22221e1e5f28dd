/* Checks for data that is inspected from a rescue environment, whose user and mounts differ from the server's. */
import type { Stats } from 'node:fs'
import { join } from 'node:path'
import { isServerFileName } from '../../../datadir/file-kind.ts'
import { RESOLVER_FINDINGS } from '../../../datadir/resolve/findings.ts'
import { statOf } from '../../../datadir/resolve/stores.ts'
import { listDirectory } from '../../../datadir/startup/listing.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { isReadOnly, isReadOnlyView } from '../../../io/mounts.ts'
import type { Finding } from '../../../support/finding.ts'
import { quoted } from '../../../support/shell-words.ts'

const READ = 0o4
const READ_WRITE_SEARCH = 0o7

/** A read-only mount is an error unless there is evidence that the server uses another mount. */
export function mountFindings(serverPaths: ServerPaths, assumeWritable: boolean): readonly Finding[] {
  const file = readOnlyDirectory(serverPaths)
  if (file === undefined) return []
  const isForInspection =
    !isConfiguredHere(serverPaths) && (serverPaths.layout.relocatedFrom !== undefined || isReadOnlyView(file))
  const severity = assumeWritable ? 'info' : isForInspection ? 'warning' : 'error'
  const message = 'the mount is read-only, so a server cannot start on it; the data was checked as if it were writable'
  return [{ code: 'data.read-only', severity, message, file, remedy: RESOLVER_FINDINGS['data.read-only'].remedy }]
}

export function readOnlyDirectory({ logs, snapshots, dataDir, layout }: ServerPaths): string | undefined {
  return layout.readOnly ? [logs, snapshots, dataDir].find(isReadOnly) : undefined
}

/** Whether a configuration file refers to the data at its current path. */
export function isConfiguredHere({ layout }: ServerPaths): boolean {
  return layout.config.value !== null && layout.relocatedFrom === undefined
}

/** Root passes every access check, so permissions are also checked for the user who owns the data. */
export function ownerFindings({ dataDir, snapshots, logs }: ServerPaths): readonly Finding[] {
  const directories = [...new Set([snapshots, logs])]
  const owner = [dataDir, ...directories].map(statOf).find((stat) => stat !== undefined && stat.uid !== 0)
  if (owner === undefined || owner.uid === process.getuid?.()) return []
  const blocked = directories.flatMap((directory) => {
    if (isDenied(directory, owner, READ_WRITE_SEARCH)) return [directory]
    const names = (listDirectory(directory).names ?? []).filter(
      (name) => isServerFileName(name) || name.endsWith('Epoch'),
    )
    return names.map((name) => join(directory, name)).filter((file) => isDenied(file, owner, READ))
  })
  const [file] = blocked
  if (file === undefined) return []
  const { uid } = owner
  const message = `the data belongs to uid ${uid}, but a server running as that user cannot use this path (owner: uid ${statOf(file)?.uid})`
  const remedy = `If the server runs as uid ${uid}, run: chown -R ${uid} ${blocked.map(quoted).join(' ')}`
  return [{ code: 'data.owner-mismatch', severity: 'warning', message, file, evidence: { uid, blocked }, remedy }]
}

function isDenied(path: string, user: Stats, needed: number): boolean {
  const stat = statOf(path)
  if (stat === undefined || stat.uid === user.uid) return false
  return ((stat.gid === user.gid ? stat.mode >> 3 : stat.mode) & needed) !== needed
}
