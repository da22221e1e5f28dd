import { basename, dirname } from 'node:path'
import { isDirectory, type LogFile, listLogs, versionDirectoryIn } from '../../../datadir/data-files.ts'
import { isLiveLogName, zxidFromName } from '../../../datadir/names.ts'
import { fileIdentity } from '../../../io/growing-file.ts'

/** A location in which logs are created and removed. */
export interface LogLocation {
  /** True if the path is a single log. That log and its successors are followed. */
  readonly isSingleLog: boolean
  /** Lists the logs in ascending zxid order. Throws `input.*` if the directory cannot be read. */
  list(): Promise<readonly LogFile[]>
  /** The zxids of the snapshots in the last listing. */
  readonly snapshots: readonly bigint[]
  /** Stores a listing for `survivingLogs`. */
  remember(logs: readonly LogFile[]): void
  /** The remembered logs that still exist, in zxid order. */
  survivingLogs(): readonly LogFile[]
}

/** Throws `input.missing` if the path does not exist. */
export async function logLocation(path: string): Promise<LogLocation> {
  const isSingleLog = !(await isDirectory(path))
  const namedLog: LogFile = { file: path, nameZxid: zxidFromName(basename(path), 'log'), stray: false }
  const snapshots: bigint[] = []
  let rememberedLogs = new Map<string, { readonly log: LogFile; readonly identity: string | undefined }>()
  return {
    isSingleLog,
    snapshots,
    async list() {
      // Resolved on every call, because version-2 may be created later.
      const listing = await listLogs(isSingleLog ? dirname(path) : await versionDirectoryIn(path))
      // The array is updated in place, because the order check keeps a reference to it.
      snapshots.splice(0, snapshots.length, ...listing.snapshots)
      const logs = listing.logs.filter(({ file }) => isLiveLogName(file))
      return isSingleLog ? [namedLog, ...logs.filter((log) => isNewer(log, namedLog))] : logs
    },
    remember(logs) {
      rememberedLogs = new Map(
        logs.map((log) => [log.file, rememberedLogs.get(log.file) ?? { log, identity: fileIdentity(log.file) }]),
      )
    },
    survivingLogs: () =>
      [...rememberedLogs.values()]
        .filter(({ log, identity }) => fileIdentity(log.file) === identity)
        .map(({ log }) => log),
  }
}

export function isNewer(log: LogFile, other: LogFile): boolean {
  return log.nameZxid !== undefined && other.nameZxid !== undefined && log.nameZxid > other.nameZxid
}
