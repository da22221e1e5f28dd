/* Advice for a change that fails because the data volume is full. */
import { TemporaryDirectoryError } from '../io/temporary-directory.ts'
import { isCode, systemErrorCode, ZkopsError } from '../support/errors.ts'
import { quoted } from '../support/shell-words.ts'

export function isDiskFull(error: unknown): boolean {
  const code = systemErrorCode(error)
  if (code === 'ENOSPC' || code === 'EDQUOT') return true
  return error instanceof Error && isDiskFull(error.cause)
}

/** Adds the purge command to an out-of-space error of the data directory `root`. Other errors are returned unchanged. */
export function withPurgeHint(error: unknown, root: string, [snapshots, logs]: readonly string[]): unknown {
  // The temporary directory is usually on another file system, and its error has its own hint.
  if (error instanceof TemporaryDirectoryError) return error
  if (!isCode(error, 'stopped.output') || !isDiskFull(error) || logs === undefined) return error
  return new ZkopsError(error.code, error.message, {
    file: error.file,
    cause: error.cause,
    hint: `No changes were made. Enlarge the volume or free space, then retry. ${purgeAdvice(root, snapshots!, logs)}`,
  })
}

export function purgeAdvice(root: string, snapshots: string, logs: string): string {
  return `To delete old snapshots and logs safely, run: zkops data purge ${directoryArguments(root, snapshots, logs)} --keep 2 --execute`
}

/** The arguments that select a server's directories in a printed command. */
export function directoryArguments(root: string, snapshots: string, logs: string): string {
  return `${quoted(root)}${logs === snapshots ? '' : ` --log-dir ${quoted(logs)}`}`
}
