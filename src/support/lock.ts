/*
 * An inter-process lock: a directory that contains an entry named after the owner's pid and start time. If the owner
 * has exited, the lock is stale and can be taken over.
 */

import { readdir } from 'node:fs/promises'
import { basename, dirname, join } from 'node:path'
import { clock } from './clock.ts'
import { systemErrorCode } from './errors.ts'
import { makeDirectories, removeTree, rename, rmdir } from './owner/fs.ts'
import { type ProcessIdentity, processExists, processIdentity } from './process-identity.ts'

const RETRY_MS = 30
const OWNER_NAME = /^\d+-\w+$/

/**
 * Runs `work` under the lock and returns its result, or returns `busy` if another process held the lock for `waitMs`.
 * The parent directory of the lock must exist.
 */
export async function withLock<T>(
  lock: string,
  work: () => Promise<T>,
  waitMs = Number.POSITIVE_INFINITY,
): Promise<T | 'busy'> {
  const owner = ownerName(processIdentity(process.pid)!)
  const deadline = clock.now() + waitMs
  while (!(await takeLock(lock, owner))) {
    if (clock.now() >= deadline) return 'busy'
    await clock.sleep(RETRY_MS)
  }
  try {
    await removeLeftovers(lock)
    return await work()
  } finally {
    await release(lock, owner)
  }
}

/** Releases atomically. If the lock were emptied first, another process could take it just before its removal. */
async function release(lock: string, owner: string): Promise<void> {
  const releasedPath = `${lock}.${owner}.gone`
  await rename(lock, releasedPath).catch(() => undefined)
  await removeTree(releasedPath)
}

function isOwnerRunning(owner: string): boolean {
  const pid = Number(owner.split('-')[0])
  const identity = processIdentity(pid)
  return identity === undefined ? processExists(pid) : ownerName(identity) === owner
}

/** Encodes a process identity for use in a file name. */
function ownerName({ pid, startedAt }: ProcessIdentity): string {
  return `${pid}-${startedAt.replaceAll(/\W/g, '_')}`
}

/** Removes the leftovers of processes that were killed while acquiring the lock. */
async function removeLeftovers(lock: string): Promise<void> {
  const prefix = `${basename(lock)}.`
  const leftovers = (await readdir(dirname(lock))).filter(
    (name) => name.startsWith(prefix) && !isOwnerRunning(name.slice(prefix.length)),
  )
  // Leftovers of another user cannot be removed, so errors are ignored.
  for (const name of leftovers) await removeTree(join(dirname(lock), name)).catch(() => {})
}

async function takeLock(lock: string, owner: string): Promise<boolean> {
  // Renaming a directory onto a non-empty one fails, so the first process wins.
  const stagingPath = `${lock}.${owner}`
  await makeDirectories(join(stagingPath, owner)).catch(async (error) => {
    await rmdir(stagingPath).catch(() => {})
    if (systemErrorCode(error) !== 'ENOENT') throw error
    // The previous holder has just removed the empty parent directory.
    await makeDirectories(join(stagingPath, owner))
  })
  try {
    await rename(stagingPath, lock)
    return true
  } catch {
    await removeTree(stagingPath)
  }
  // Retry immediately, because on a busy machine the timeout may already have expired.
  if (await breakStaleLock(lock)) return takeLock(lock, owner)
  return false
}

/** Frees a lock whose holder has exited. Returns false if the lock stays as it is. */
async function breakStaleLock(lock: string): Promise<boolean> {
  // Remove only an empty owner directory, because the lock may be a symbolic link that another user created.
  const entries = await readdir(lock).catch(() => [])
  const holder = entries.find((name) => OWNER_NAME.test(name))
  if (holder === undefined || isOwnerRunning(holder)) return false
  try {
    await rmdir(join(lock, holder))
    return true
  } catch (error) {
    return moveStaleLock(lock, holder, error)
  }
}

/**
 * The owner of the parent directory can rename another user's stale lock, but cannot empty it. The renamed lock is
 * kept, so that a second process cannot rename the next lock in the same way. Returns false if the lock was not moved.
 */
async function moveStaleLock(lock: string, holder: string, error: unknown): Promise<boolean> {
  if (systemErrorCode(error) !== 'EACCES') return false
  return rename(lock, `${lock}.${holder}.gone`).then(
    () => true,
    () => false,
  )
}
