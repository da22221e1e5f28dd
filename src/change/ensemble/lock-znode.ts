/*
 * /zkops/lock is an ephemeral znode that names the process that is changing the ensemble, to block changes from other
 * machines. The lock is advisory, and is released when its session ends.
 */

import { underlyingError } from '../../net/client/errors.ts'
import type { Session } from '../../net/client/session.ts'
import { clock } from '../../support/clock.ts'
import { attempt, isCode, ZkopsError } from '../../support/errors.ts'
import { isAuthorRunning, type JournalAuthor, journalAuthor } from './author.ts'
import { createOwnZnode, OWN_ROOT } from './own-znodes.ts'

export const LOCK_PATH = `${OWN_ROOT}/lock`

export interface LockHolder extends JournalAuthor {
  /** The name of the command that holds the lock. */
  readonly kind: string
  readonly since: string
}

/** Returns the holder, null if the lock is free, or `unknown` if the znode cannot be read or parsed. */
export async function lockHolder(session: Session): Promise<LockHolder | 'unknown' | null> {
  try {
    return holderOf(await session.get(LOCK_PATH))
  } catch (error) {
    if (isCode(error, 'server.no-node')) return null
    if (isCode(error, 'server.no-auth')) return 'unknown'
    throw error
  }
}

/** Describes this process as the holder of the lock, from now on. */
export const ownHolder = (kind: string): LockHolder => ({ ...journalAuthor(), kind, since: new Date().toISOString() })

/** Parses the value of the lock znode. Returns `unknown` if it does not name a user and a host. */
export function holderOf(holderJson: Buffer | null): LockHolder | 'unknown' {
  const holder = attempt(() => JSON.parse(holderJson?.toString() ?? '') as LockHolder | null)
  return typeof holder?.user === 'string' && typeof holder.host === 'string' ? holder : 'unknown'
}

/** Whether the holder was a local process that has died, and whose session has not expired yet. */
export function isStaleHolder(holder: LockHolder | 'unknown' | null): boolean {
  return holder !== null && holder !== 'unknown' && isAuthorRunning(holder) === false
}

export function holderText(holder: LockHolder | 'unknown'): string {
  if (holder === 'unknown') return `an unknown holder (${LOCK_PATH})`
  const { user, host, pid, kind, since } = holder
  return `${user} on ${host} (process ${pid}) since ${since}: ${kind}`
}

const MAX_ATTEMPTS = 5
const RETRY_MS = 100

/**
 * Takes the lock for this session. Throws `refused.locked` if it is held, and `server.no-auth` if an ACL forbids it.
 */
export async function takeLock(session: Session, kind: string): Promise<void> {
  const holderJson = Buffer.from(JSON.stringify(ownHolder(kind)))
  for (let tries = 1; ; tries++) {
    try {
      await createOwnZnode(session, LOCK_PATH, holderJson, 'ephemeral')
      return
    } catch (thrown) {
      // A create may have succeeded although its reply was lost, so the owner of the lock is checked before a retry.
      const error = underlyingError(thrown)
      if (!isCode(error, 'server.node-exists', 'server.no-node', 'server.connection-loss')) throw error
      if (await hasLock(session)) return
      await clearStaleLock(session)
      if (tries >= MAX_ATTEMPTS) throw error
      await clock.sleep(RETRY_MS)
    }
  }
}

/** Deletes a lock that a killed process has left. Throws `refused.locked` if the lock has any other holder. */
async function clearStaleLock(session: Session): Promise<void> {
  const holder = await lockHolder(session)
  if (isStaleHolder(holder)) await session.delete(LOCK_PATH).catch(() => {})
  else if (holder !== null) throw lockedError(holder)
}

/** Whether the server of `session` shows the lock as belonging to `owner`. */
export async function hasLock(session: Session, owner: Session = session): Promise<boolean> {
  const stat = await session.exists(LOCK_PATH)
  return stat !== null && BigInt.asUintN(64, stat.ephemeralOwner) === owner.id
}

function lockedError(holder: LockHolder | 'unknown'): ZkopsError {
  return new ZkopsError('refused.locked', `the ensemble is locked by ${holderText(holder)}`, {
    hint: 'Wait until that change has finished, then check the ensemble and retry.',
  })
}
