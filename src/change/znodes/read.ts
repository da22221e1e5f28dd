/* Pipelined reads of many znodes. Memory use depends on the child lists, not on the values. */

import type { ReadResult, Session } from '../../net/client/types.ts'
import { type ErrorCode, isCode, ZkopsError } from '../../support/errors.ts'
import { isWithin } from '../../support/znode-path.ts'
import type { Connection } from './connection.ts'
import { isFound, type LiveZnode, pathsOf } from './model.ts'

/** The number of requests in flight. */
export const WINDOW = 500
/** Limits the reply to one request for values. */
export const REPLY_BYTES = 2 << 20
/** Limits one request for values, well below the default jute.maxbuffer. */
const REQUEST_BYTES = 32 << 10
/** An upper bound for the size of one read in a request, without its path. */
const READ_OVERHEAD_BYTES = 16

/** With this many paths in memory, the uncollected garbage that V8 allows becomes significant. */
export const MANY_PATHS = 1 << 18

/**
 * The errors with which a server reports its own failure to read a znode. A marshalling error is among them, because
 * that is the reply if a request throws, as it does for a znode whose ACL the server has lost.
 */
export const FAULTS: readonly ErrorCode[] = [
  'server.marshalling-error',
  'server.system-error',
  'server.runtime-inconsistency',
  'server.data-inconsistency',
]

/**
 * Converts a failed read to the state of its znode. A server fault counts as `denied` if the connection has
 * `keepsFaults` set. All other errors are rethrown.
 */
export function znodeFromError({ keepsFaults }: Connection, path: string, error: unknown): LiveZnode {
  if (isCode(error, 'server.no-node')) return { path, state: 'missing' }
  if (isCode(error, 'server.no-auth')) return { path, state: 'denied', unreadable: true }
  if (keepsFaults && isCode(error, ...FAULTS)) return { path, state: 'denied', fault: error.code }
  throw error
}

/** One getACL request returns both the ACL and the stat. */
function readStat(session: Session, connection: Connection, path: string): Promise<LiveZnode> {
  return session.acl(connection.real(path)).then(
    ({ acl, stat }) => ({ path, state: 'found', stat, acl }),
    (error) => znodeFromError(connection, path, error),
  )
}

/** The ACL and stat of each path. */
export function readStats(connection: Connection, paths: readonly string[]): Promise<LiveZnode[]> {
  return connection.read((session) => Promise.all(paths.map((path) => readStat(session, connection, path))))
}

/** The value and stat of each path. The caller limits the total size of the values. */
export function readValues(connection: Connection, paths: readonly string[]): Promise<LiveZnode[]> {
  const requests: { type: 'getData'; path: string }[][] = []
  let bytes = 0
  for (const path of paths.map(connection.real)) {
    if (requests.length === 0 || bytes >= REQUEST_BYTES) {
      requests.push([])
      bytes = 0
    }
    requests.at(-1)!.push({ type: 'getData', path })
    bytes += Buffer.byteLength(path) + READ_OVERHEAD_BYTES
  }

  const znodeFromResult = (result: ReadResult, index: number): LiveZnode => {
    const path = paths[index]!
    if (result.type === 'getData') return { path, state: 'found', stat: result.stat, data: result.data }
    const code = result.type === 'error' ? result.code : 'server.answer'
    if (code === 'server.no-node') return { path, state: 'missing' }
    return znodeFromError(connection, path, new ZkopsError(code, `cannot read ${path} (${code})`))
  }
  return connection.read(async (session) =>
    (await Promise.all(requests.map((ops) => session.multiRead(ops)))).flat().map(znodeFromResult),
  )
}

/** Adds the values to znodes that have their ACL and stat. */
async function addValues(connection: Connection, znodes: readonly LiveZnode[]): Promise<LiveZnode[]> {
  const values = await readValues(connection, pathsOf(znodes.filter(isFound)))
  let valueIndex = 0
  return znodes.map((znode) => {
    if (!isFound(znode)) return znode
    const { state, stat, fault, data = null } = values[valueIndex++]!
    if (fault !== undefined) return { path: znode.path, state, fault }
    if (state === 'denied') return { ...znode, unreadable: true }
    // A znode that was replaced between the two reads counts as deleted.
    if (stat?.czxid !== znode.stat.czxid) return { path: znode.path, state: 'missing' }
    // These fields are kept from the earlier stat, because they must match the ACL and the child list that were read
    // then.
    const { aversion, cversion, numChildren } = znode.stat
    return { ...znode, data, stat: { ...stat, aversion, cversion, numChildren } }
  })
}

/**
 * Adds the values to a stream in tree order. The descendants of a znode that has been deleted are dropped, unless
 * `keepOrphans` is set.
 */
export async function* withValues(
  connection: Connection,
  znodes: AsyncIterable<LiveZnode> | Iterable<LiveZnode>,
  { keepOrphans = false } = {},
): AsyncGenerator<LiveZnode> {
  let deletedSubtree: string | undefined
  for await (const batch of batchesOf(znodes, ({ stat }) => stat?.dataLength ?? 0)) {
    for (const znode of await addValues(connection, batch)) {
      if (!keepOrphans && deletedSubtree !== undefined && isWithin(znode.path, deletedSubtree)) continue
      if (znode.state === 'missing') deletedSubtree = znode.path
      yield znode
    }
  }
}

/** Groups items into batches. A batch ends once it has `WINDOW` items, or their sizes reach `REPLY_BYTES`. */
export async function* batchesOf<T>(
  items: AsyncIterable<T> | Iterable<T>,
  bytesOf: (item: T) => number = () => 0,
): AsyncGenerator<T[]> {
  let batch: T[] = []
  let bytes = 0
  for await (const item of items) {
    bytes += bytesOf(item)
    batch.push(item)
    if (batch.length < WINDOW && bytes < REPLY_BYTES) continue
    yield batch
    batch = []
    bytes = 0
  }
  if (batch.length > 0) yield batch
}

/** Pairs each item of a stream in tree order with the live znode at its path, including the value. */
export async function* lookUp<T extends { readonly path: string }>(
  connection: Connection,
  items: AsyncIterable<T> | Iterable<T>,
  bytesOf: (item: T) => number,
): AsyncGenerator<readonly [T, LiveZnode]> {
  let missingSubtree: string | undefined
  const isInMissingSubtree = (path: string) => missingSubtree !== undefined && isWithin(path, missingSubtree)
  for await (const batch of batchesOf(items, bytesOf)) {
    // Tree order puts the paths below a missing znode first, and they need no request.
    let index = 0
    for (; index < batch.length && isInMissingSubtree(batch[index]!.path); index++) {
      yield [batch[index]!, { path: batch[index]!.path, state: 'missing' }]
    }
    const stats = await readStats(connection, pathsOf(batch.slice(index)))
    // `keepOrphans` gives one result for each path, which keeps `index` aligned with the batch.
    for await (const znode of withValues(connection, stats, { keepOrphans: true })) {
      if (znode.state === 'missing' && !isInMissingSubtree(znode.path)) missingSubtree = znode.path
      yield [batch[index++]!, znode]
    }
  }
}

export async function readZnode(connection: Connection, path: string): Promise<LiveZnode> {
  return (await addValues(connection, await readStats(connection, [path])))[0]!
}
