/*
 * Checks the effect of a file operation that has reported success. The checks use paths, not descriptors, because that is
 * how a server or a later command finds the file. Each throws `stopped.no-effect`.
 */

import type { Stats } from 'node:fs'
import { lstat } from 'node:fs/promises'
import { ignoreMissing, ZkopsError } from '../support/errors.ts'
import { rename } from '../support/owner/fs.ts'

export const lstatOf = (path: string): Promise<Stats | undefined> => lstat(path).catch(ignoreMissing(path))

function noEffect(file: string, problem: string): ZkopsError {
  return new ZkopsError('stopped.no-effect', `${file} ${problem}, although the file system reported no error`, {
    file,
    hint: 'Check the file system, and that no other process changes the directory. Then run the command again.',
  })
}

/** Without `bytes`, the file only has to exist. */
export async function confirmWritten(file: string, bytes?: number): Promise<void> {
  const entry = await lstatOf(file)
  if (entry === undefined) throw noEffect(file, 'was not created')
  if (bytes !== undefined && entry.size !== bytes) throw noEffect(file, `has ${entry.size} of ${bytes} bytes`)
}

export async function confirmRemoved(file: string): Promise<void> {
  if ((await lstatOf(file)) !== undefined) throw noEffect(file, 'was not removed')
}

/** Another process may replace the target or reuse the source's name at once, so this checks that the entry has left. */
export async function confirmedRename(source: string, target: string): Promise<void> {
  const { ino } = await lstat(source)
  await rename(source, target)
  if ((await lstatOf(source))?.ino === ino) throw noEffect(source, `was not renamed to ${target}`)
}
