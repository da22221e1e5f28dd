/*
 * The parent of the canary znodes.
 *
 * A parent that a canary created contains a marker. From 3.5 on it is a container, so the leader deletes it after a
 * killed run. Otherwise the last run deletes it if it is empty. A parent without the marker is never deleted.
 * A child is deleted only if a canary wrote it and that process is known to have exited.
 */

import { nearestRelease } from '../../../config/release.ts'
import type { Session } from '../../../net/client/session.ts'
import { isKeeper } from '../../../net/observe/keeper.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { ignoreCodes, isCode } from '../../../support/errors.ts'
import { childPath } from '../../../support/znode-path.ts'
import { isFromDeadCanary, PARENT_MARK } from './note.ts'

export interface CanaryParent {
  readonly path: string
  /** False on 3.4, which has no container znodes. */
  readonly container: boolean
}

export function canaryParent(members: readonly ObservedMember[], path: string): CanaryParent {
  return { path, container: members.every(supportsContainers) }
}

/** An unknown release is treated as an old one, because an unsupported request might hang. */
function supportsContainers({ answer }: ObservedMember): boolean {
  if (isKeeper({ answer })) return false
  // Only the members that respond decide whether a container is used.
  if (answer === null) return true
  const release = nearestRelease(answer.version ?? '')
  return release !== undefined && release.minor >= 5
}

/** A concurrent run may delete the empty parent before the child exists, so the creation is retried. */
const MAX_CREATE_ATTEMPTS = 5

/** Creates an ephemeral child, and recreates the parent if another run has deleted it. Throws `server.*`. */
export async function createCanary(session: Session, parent: CanaryParent, path: string, data: Buffer): Promise<void> {
  for (let attempt = 1; ; attempt++) {
    try {
      await session.create(path, data, 'ephemeral')
      return
    } catch (error) {
      if (!isCode(error, 'server.no-node') || attempt === MAX_CREATE_ATTEMPTS) throw error
      const mode = parent.container ? 'container' : 'persistent'
      await session.create(parent.path, PARENT_MARK, mode).catch(ignoreCodes('server.node-exists'))
    }
  }
}

/** `left`: the parent still has children. `not-ours`: it has no marker, or access is denied. */
export type ParentCleanup = 'gone' | 'left' | 'not-ours'

/** Deletes the parent if it has the marker and no children. Throws `server.*`. */
export async function removeParent(session: Session, { path }: CanaryParent): Promise<ParentCleanup> {
  try {
    await session.sync(path)
    const { data, stat } = await session.read(path)
    if (data === null || !data.equals(PARENT_MARK)) return 'not-ours'
    await session.delete(path, stat.version)
    return 'gone'
  } catch (error) {
    if (isCode(error, 'server.no-node')) return 'gone'
    if (isCode(error, 'server.not-empty')) return 'left'
    if (isCode(error, 'server.no-auth', 'server.session-closed-require-sasl')) return 'not-ours'
    throw error
  }
}

/** A parent with more children than this is not searched for leftovers. */
const MAX_CHILDREN = 1000

/** Returns the number of deleted znodes of dead canaries. Throws `server.*`, except when access is denied. */
export async function removeLeftOvers(session: Session, { path }: CanaryParent): Promise<number> {
  try {
    await session.sync(path)
    const stat = await session.exists(path)
    if (stat === null || stat.numChildren > MAX_CHILDREN) return 0
    const { names } = await session.children(path)
    const removed = await Promise.all(
      names.filter(isCanaryName).map((name) => removeIfDead(session, childPath(path, name))),
    )
    return removed.filter(Boolean).length
  } catch (error) {
    if (isCode(error, 'server.no-auth', 'server.no-node')) return 0
    throw error
  }
}

async function removeIfDead(session: Session, path: string): Promise<boolean> {
  try {
    const { data, stat } = await session.read(path)
    if (!isFromDeadCanary(data)) return false
    await session.delete(path, stat.version)
    return true
  } catch (error) {
    if (isCode(error, 'server.no-node', 'server.no-auth', 'server.bad-version')) return false
    throw error
  }
}

export const canaryName = (run: string, member: string): string => `canary-${run}-${member}`

const isCanaryName = (name: string): boolean => /^canary-[0-9a-f]{12}-/.test(name)
