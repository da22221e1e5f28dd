/* Emulates the requests added in 3.6 using older requests. */
import { type LazyStat, lazyStat } from '../../formats/wire/multi-stat.ts'
import { type ErrorCode, isCode } from '../../support/errors.ts'
import { childPath } from '../../support/znode-path.ts'
import type { OnEvent, PersistentWatch, ReadOp, ReadResult, Session, WatchEvent } from './types.ts'

type Reads = Pick<Session, 'read' | 'exists' | 'children'>

/** Runs `fallback` if the server lacks the request. */
export async function orElse<T>(request: Promise<T>, fallback: () => Promise<T>): Promise<T> {
  try {
    return await request
  } catch (error) {
    if (isCode(error, 'server.unimplemented')) return fallback()
    throw error
  }
}

export function readSingly(session: Reads, ops: readonly ReadOp[]): Promise<ReadResult[]> {
  const read = async ({ type, path }: ReadOp): Promise<ReadResult> => {
    try {
      if (type === 'getChildren') return { type, names: (await session.children(path)).names }
      const { data, stat } = await session.read(path)
      return { type, data, stat }
    } catch (error) {
      if (isCode(error, 'server.no-node', 'server.no-auth')) return { type: 'error', code: error.code }
      throw error
    }
  }
  return Promise.all(ops.map(read))
}

export function statSingly(session: Reads, paths: readonly string[]): Promise<(LazyStat | ErrorCode)[]> {
  const denied = (error: unknown) =>
    isCode(error, 'server.no-node', 'server.no-auth') ? error.code : Promise.reject(error)
  const read = (path: string) =>
    session.read(path).catch((error) => {
      // The value may be too large for the client or for a proxy. The child list also has the stat.
      if (isCode(error, 'server.reply-too-large', 'server.connection-loss')) return session.children(path)
      throw error
    })
  return Promise.all(paths.map((path) => read(path).then(({ stat }) => lazyStat(stat), denied)))
}

const WALK_BATCH = 500

/** Unlike a server's own count, this needs permission to read every descendant. Throws `server.no-auth` otherwise. */
export async function countByWalking(session: Reads, path: string): Promise<number> {
  const list = async (parent: string): Promise<string[]> => {
    try {
      return (await session.children(parent)).names.map((name) => childPath(parent, name))
    } catch (error) {
      if (parent !== path && isCode(error, 'server.no-node')) return []
      throw error
    }
  }
  let count = 0
  for (const pending = [path]; pending.length > 0; ) {
    const found = (await Promise.all(pending.splice(-WALK_BATCH).map(list))).flat()
    count += found.length
    for (const child of found) pending.push(child)
  }
  return count
}

/** Renews one-time watches. `onGap` is called if one cannot be renewed; changes to that znode are missed from then on. */
export async function watchByRenewing(
  session: Reads,
  root: string,
  onEvent: OnEvent,
  { recursive = false, onGap }: { readonly recursive?: boolean; readonly onGap?: () => void },
): Promise<PersistentWatch> {
  let removed = false
  const watched = new Set<string>()
  const listed = new Set<string>()
  const report = (type: WatchEvent['type'], path: string): void => {
    if (!removed) onEvent({ type, path })
  }
  const inBackground = (work: () => Promise<void>): void => {
    if (!removed) work().catch(() => removed || onGap?.())
  }

  /** `existedBefore`: the znode has been reported as existing, or existed when the watch began. */
  const watchZnode = async (path: string, existedBefore: boolean, initial = false): Promise<void> => {
    watched.add(path)
    const fired = ({ type }: WatchEvent): void => {
      report(type, path)
      if (type === 'deleted' && path !== root) watched.delete(path)
      inBackground(() => (path === root || type !== 'deleted' ? watchZnode(path, type !== 'deleted') : relist(path)))
    }
    const exists = (await session.exists(path, fired)) !== null
    // The znode was created or deleted while no watch was set.
    if (!initial && exists !== existedBefore) report(exists ? 'created' : 'deleted', path)
    if (exists && !listed.has(path)) await watchChildren(path, initial)
  }

  /** A znode may be created again before the watch on its parent's children has been renewed. */
  const relist = async (path: string): Promise<void> => {
    if ((await session.exists(path)) !== null && !watched.has(path)) await watchZnode(path, false)
  }

  const watchChildren = async (path: string, initial = false): Promise<void> => {
    listed.add(path)
    const fired = ({ type }: WatchEvent): void => {
      listed.delete(path)
      if (type !== 'child') return
      if (!recursive) report(type, path)
      inBackground(() => watchChildren(path))
    }
    try {
      const { names } = await session.children(path, fired)
      const added = recursive ? names.map((name) => childPath(path, name)).filter((child) => !watched.has(child)) : []
      await Promise.all(added.map((child) => watchZnode(child, false, initial)))
    } catch (error) {
      listed.delete(path)
      if (!isCode(error, 'server.no-node', 'server.no-auth')) throw error
    }
  }

  await watchZnode(root, false, true)
  return {
    async remove() {
      removed = true
    },
  }
}
