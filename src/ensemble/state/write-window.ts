/*
 * Writes and ends maintenance windows. A shared window records the client addresses that it applies to. A private one
 * has no addresses, and records its ensemble as the owner.
 */

import { dirname } from 'node:path'
import { putOwnFile } from '../../io/replace-file.ts'
import { systemErrorCode, ZkopsError } from '../../support/errors.ts'
import { makeDirectories, removeFile, setAttributes } from '../../support/owner/fs.ts'
import type { Target } from '../inventory/target.ts'
import { ownerOf } from './state-owner.ts'
import { type MaintenanceWindow, type StoredWindow, windowScopes } from './window-files.ts'

export async function writeWindow(
  file: string,
  silence: MaintenanceWindow,
  addresses: readonly string[],
  target: Target,
): Promise<void> {
  const shared = addresses.length > 0
  const scope = shared ? { addresses, scopes: windowScopes(target) } : { owner: ownerOf(target) }
  const bytes = Buffer.from(`${JSON.stringify({ ...silence, ...scope }, null, 1)}\n`)
  try {
    const created = await makeDirectories(dirname(file), shared ? 0o755 : 0o700)
    // The umask must not hide a shared window from other users.
    if (shared) for (const path of created) await setAttributes(path, { mode: 0o755 })
    // Checks may run as another user.
    await putOwnFile(file, bytes, 0o644)
  } catch (error) {
    throw notWritable('write', file, error)
  }
}

/**
 * An ended window stays stored, because it explains the restarts that the next check finds. A damaged `ownFile` is
 * removed.
 */
export async function endWindows(windows: readonly StoredWindow[], target: Target, ownFile?: string): Promise<void> {
  for (const { file, silence, expired, addresses } of windows) {
    if (silence !== null) {
      await writeWindow(file, { ...silence, until: new Date().toISOString() }, addresses, target)
    } else if (file === ownFile && expired === undefined) {
      // The file holds neither an active nor an expired window.
      await removeFile(file).catch((error) => Promise.reject(notWritable('remove', file, error)))
    }
  }
}

function notWritable(verb: string, file: string, cause: unknown): ZkopsError {
  const code = systemErrorCode(cause instanceof ZkopsError ? cause.cause : cause)
  return new ZkopsError('stopped.output', `cannot ${verb} the maintenance window ${file}: ${code ?? cause}`, {
    file,
    cause,
    hint: `Run the command as root, or make ${dirname(file)} a directory that you can write and all users can read.`,
  })
}
