/* Serializes the changes that a user makes to an ensemble from this machine, with a lock beside the journals. */

import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import { createAppDirectory } from '../../support/app-directory.ts'
import { ZkopsError } from '../../support/errors.ts'
import { withLock } from '../../support/lock.ts'
import { sha256 } from '../../support/sha256.ts'
import { journalsDirectory } from './journal.ts'

/** How long to wait for a lock holder that is about to exit. */
const LOCK_WAIT_MS = 200

/**
 * The local lock, which lets one process at a time change an ensemble. The lock znode blocks other machines.
 * `name` is the ensemble's name in `inventory`. Throws `refused.locked` if another process is changing it.
 */
export async function withEnsembleLock<T>(name: string, work: () => Promise<T>, inventory: string = ''): Promise<T> {
  const directory = journalsDirectory()
  await createAppDirectory(directory)
  const lock = join(directory, `.lock-${sha256(name + inventory).slice(0, 16)}`)
  // The value is wrapped so that it cannot be mistaken for 'busy'.
  const result = await withLock(lock, async () => ({ value: await work() }), LOCK_WAIT_MS)
  if (result !== 'busy') return result.value

  // The lock is a directory, and the name of its entry begins with the pid of the holder.
  const [holder = ''] = await readdir(lock).catch(() => [])
  const holderPid = /^\d+/.exec(holder)?.[0]
  const byProcess = holderPid === undefined ? '' : ` by process ${holderPid}`
  throw new ZkopsError('refused.locked', `${name} is being changed${byProcess}`, {
    hint: 'Wait until that change has finished, then run the command again.',
  })
}
