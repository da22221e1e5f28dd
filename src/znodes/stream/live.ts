import { OWN_ROOT } from '../../change/ensemble/own-znodes.ts'
import type { Connection } from '../../change/znodes/connection.ts'
import { isEphemeral, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { withValues } from '../../change/znodes/read.ts'
import { walk } from '../../change/znodes/walk.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import { mergeByPath, type ZnodeRecord } from './record.ts'

/**
 * A walk from the root leaves out /zookeeper, or /keeper, and /zkops: a copy or a restore must not bring along a maintenance
 * window. Below a chroot, those names are ordinary znodes.
 */
export function walkSubtree(connection: Connection, path: string, rate?: RateLimiter): AsyncGenerator<LiveZnode> {
  return walk(connection, path, { skip: connection.chroot === null ? [connection.systemPath, OWN_ROOT] : [], rate })
}

/** Servers report containers and TTL znodes as persistent. The stream is empty if the path does not exist. */
export async function* liveRecords(
  connection: Connection,
  root: string,
  rate: RateLimiter,
): AsyncGenerator<ZnodeRecord> {
  for await (const znode of withValues(connection, walkSubtree(connection, root, rate))) {
    const { path, state, data, acl, stat, unreadable } = znode
    if (state === 'missing') continue
    yield { path, type: isFound(znode) && isEphemeral(znode) ? 'ephemeral' : 'persistent', data, acl, stat, unreadable }
  }
}

/**
 * Whether the stats of a live subtree prove that it was still equal to the stored one at `timeMs`. A stat dates only the
 * creation and the last value, so any other change may have been earlier.
 */
export async function wasUnchangedAt(
  timeMs: number,
  stored: AsyncIterable<ZnodeRecord>,
  current: AsyncIterable<LiveZnode>,
): Promise<boolean> {
  // Each creation and deletion raises the parent's cversion, which reveals znodes that are in neither tree.
  let unexplained = 0
  for await (const [old, live] of mergeByPath(stored, current)) {
    const balance = childChangeBalance(old, live, timeMs)
    if (balance === null) return false
    unexplained += balance
  }
  return unexplained === 0
}

/**
 * The growth of a znode's cversion, minus one if its own creation or deletion explains a change of its parent's.
 * Null if the znode may have changed by `timeMs`.
 */
function childChangeBalance(old: ZnodeRecord | undefined, live: LiveZnode | undefined, timeMs: number): number | null {
  if (live === undefined) return old!.type === 'ephemeral' ? -1 : null
  if (!isFound(live) || live.unreadable) return null

  const now = live.stat
  if (old === undefined) {
    const alreadyExisted = !isEphemeral(live) && now.ctime <= timeMs
    return alreadyExisted ? null : now.cversion - 1
  }

  const before = old.stat!
  const hadValue = now.mzxid === before.mzxid || (now.version === before.version + 1 && now.mtime > timeMs)
  if (!hadValue || now.czxid !== before.czxid || now.aversion !== before.aversion) return null
  return now.cversion - before.cversion
}
