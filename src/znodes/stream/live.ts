import type { Connection } from '../../change/znodes/connection.ts'
import { isEphemeral, isFound, type LiveZnode } from '../../change/znodes/model.ts'
import { walk, withValues } from '../../change/znodes/read.ts'
import type { RateLimiter } from '../../support/rate-limit.ts'
import { mergeByPath, type ZnodeRecord } from './record.ts'

/** A walk from the root leaves out /zookeeper, or /keeper. Below a chroot, that name is an ordinary znode. */
export function walkSubtree(connection: Connection, path: string, rate?: RateLimiter): AsyncGenerator<LiveZnode> {
  return walk(connection, path, { skip: connection.chroot === null ? connection.systemPath : undefined, rate })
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
    if (live === undefined) {
      if (old!.type !== 'ephemeral') return false
      unexplained--
    } else if (!isFound(live) || live.unreadable) {
      return false
    } else if (old === undefined) {
      if (!isEphemeral(live) && live.stat.ctime <= timeMs) return false
      unexplained += live.stat.cversion - 1
    } else {
      const before = old.stat!
      const now = live.stat
      const hadValue = now.mzxid === before.mzxid || (now.version === before.version + 1 && now.mtime > timeMs)
      if (!hadValue || now.czxid !== before.czxid || now.aversion !== before.aversion) return false
      unexplained += now.cversion - before.cversion
    }
  }
  return unexplained === 0
}
