/* The TreeSource of a live server. Reads are not atomic, so concurrent changes may or may not be visible. */

import { withConnection } from '../../change/znodes/connection.ts'
import { FAULTS } from '../../change/znodes/read.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import type { LiveContext, LiveSession } from '../../ensemble/session.ts'
import type { ZnodeStat } from '../../net/client/session.ts'
import { ignoreCodes } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { limitHeapGrowth, limitOldSpaceGrowth } from '../../support/heap-growth.ts'
import { pipelined } from '../../support/pipelined.ts'
import { noProgress, type Progress, startPhase } from '../../support/progress.ts'
import { type RateLimiter, rateLimiter } from '../../support/rate-limit.ts'
import { checkPath, checkStoredPath, childPath } from '../../support/znode-path.ts'
import {
  type Absent,
  type AclOption,
  isAbsent,
  requireFound,
  type TreeSource,
  unreadableZnode,
  type Znode,
  znodeOf,
} from '../source.ts'
import { absentFor, BATCH_OPS, batchReader } from './batches.ts'
import { type TreeReads, treeReads } from './reads.ts'
import { liveScan } from './scan.ts'
import { liveShape, type ShapeParts } from './shape.ts'
import { liveSizes } from './sizes.ts'
import { BATCHES_IN_FLIGHT, batchesOf } from './slices.ts'
import { sortedWalk, type VisitedZnode } from './sorted-walk.ts'
import { liveValues, znodeValues } from './values.ts'
import {
  cannotSync,
  liveAcls,
  noAccess,
  notReadable,
  noZnode,
  readOnlyFinding,
  sortedByBytes,
  wideFinding,
} from './znode.ts'

/** At or above this number of znodes, a walk trades some speed for memory. */
const LARGE_WALK_ZNODES = 50_000
/** Each ACL takes a request, and more than the client keeps in flight would only wait in memory. */
const ACLS_PER_BATCH = 32

export interface LiveTreeOptions {
  /** The subtree of interest, which is validated before connecting. */
  readonly path: string
  /** Makes the server catch up with the leader first. */
  readonly sync: boolean
  /** Reports the progress of walks. */
  readonly progress?: Progress
  /** The maximum number of znodes that a walk reads per second (default: no limit). */
  readonly rate?: number | undefined
}

/** Runs `work` on the tree of a new session. Throws `usage` for an invalid path, and the errors of withLiveSession. */
export async function withLiveTree<T>(
  found: FoundTarget,
  context: LiveContext,
  { path, sync, progress = noProgress, rate }: LiveTreeOptions,
  work: (source: TreeSource) => Promise<T>,
): Promise<T> {
  checkPath(path)
  return withConnection(found, { ...context, readOnly: true, sync }, async (connection) => {
    if (sync && connection.isStale()) throw cannotSync()
    const limiter = rateLimiter(rate, context.signal)
    return work(liveTree({ ...connection, session: treeReads(connection) }, progress, limiter))
  })
}

/** Creates the source for an open session. Its findings grow as reads meet wide or unreadable znodes. */
export function liveTree(
  live: Pick<LiveSession, 'findings' | 'real'> & { readonly session: TreeReads },
  progress: Progress,
  limiter: RateLimiter = rateLimiter(undefined),
): TreeSource {
  const { session, real: toServerPath } = live
  const acls = liveAcls()
  const unknownAcl = acls.ref(null)
  const wideFindings = new Map<string, Finding>()
  const unreadablePaths = new Set<string>()

  /** Validates a path, adds the chroot and sends a request. A missing or unreadable znode is a result, not an error. */
  const request = async <T>(path: string, send: (serverPath: string) => Promise<T>): Promise<T | Absent> => {
    checkStoredPath(path)
    return send(toServerPath(path)).catch(absentFor)
  }

  const znodeAt = (path: string, stat: ZnodeStat, aclRef = unknownAcl): Znode =>
    znodeOf(path, stat, stat.dataLength, stat.numChildren, aclRef)
  const readZnode: TreeSource['stat'] = async (path, { acl } = {}) => {
    if (acl) {
      const reply = await request(path, session.acl)
      if (reply === 'missing') return reply
      if (reply !== 'unreadable') return znodeAt(path, reply.stat, acls.ref(reply.acl))
      // Some releases that deny getACL still allow exists.
    }
    const result = (await request(path, session.exists)) ?? 'missing'
    return isAbsent(result) ? result : znodeAt(path, result)
  }

  const readAclRef = async (path: string): Promise<bigint> => {
    const reply = await request(path, session.acl)
    return isAbsent(reply) ? unknownAcl : acls.ref(reply.acl)
  }

  /**
   * Lists the paths of the children in sorted batches. One string takes far less memory than many, so the names of a
   * batch are kept joined with slashes, which no name can contain.
   */
  const listChildPaths = async (path: string, batchSize: number): Promise<Iterable<readonly string[]>> => {
    await limiter.take()
    const listing = requireFound(source, path, await request(path, session.children))
    recordFindings({ path, stat: listing.stat })
    const names = sortedByBytes(listing.names)
    const nameChunks: string[] = []
    for (const { batch } of batchesOf(names, batchSize)) nameChunks.push(batch.join('/'))
    return drainChildPaths(path, nameChunks)
  }

  const walkParts = { reader: batchReader(session), real: toServerPath, limiter }

  /**
   * Gives the results of `readZnode` with fewer requests. A batch reads values, which a server may deny or fail to
   * authorize where it still answers exists, so those znodes are read again singly. No batch returns ACLs.
   */
  const readZnodes = async (paths: readonly string[], options: AclOption = {}): Promise<(Znode | Absent)[]> => {
    await limiter.take(paths.length)
    const stats = options.acl
      ? undefined
      : await walkParts.reader.statsIfCheaper(paths.map(toServerPath)).catch(ignoreCodes(...FAULTS))
    const znodes = paths.map((path, i) => {
      const stat = stats?.[i]
      if (stat === undefined || stat === 'unreadable') return readZnode(path, options)
      return stat === 'missing' ? stat : znodeAt(path, stat.full())
    })
    return Promise.all(znodes)
  }

  /** Notes a znode that has very many children, or that is unreadable, in which case `stat` is null. */
  const recordFindings = ({ path, stat }: { path: string; stat: Pick<ZnodeStat, 'numChildren'> | null }): void => {
    if (stat === null) unreadablePaths.add(path)
    const finding = stat === null ? undefined : wideFinding(path, stat.numChildren)
    if (finding !== undefined) wideFindings.set(path, finding)
  }

  const recordUnreadable = (path: string): Znode => {
    unreadablePaths.add(path)
    return unreadableZnode(path, unknownAcl)
  }

  async function* walkSorted(start: string): AsyncGenerator<readonly VisitedZnode[]> {
    checkStoredPath(start)
    using _phase = startPhase(progress, `znodes below ${start}`)
    for await (const batch of sortedWalk(walkParts, start)) {
      batch.forEach(recordFindings)
      if (batch.some(({ index }) => index === LARGE_WALK_ZNODES)) limitHeapGrowth()
      if (batch.some(({ stat }) => (stat?.numChildren ?? 0) > LARGE_WALK_ZNODES)) limitOldSpaceGrowth()
      progress.update(batch.at(-1)!.index + 1)
      yield batch
    }
  }

  const source: TreeSource = {
    zxid: null,
    get timeMs() {
      return Date.now()
    },
    get findings() {
      return [
        ...live.findings,
        ...(session.readOnly ? [readOnlyFinding()] : []),
        ...wideFindings.values(),
        ...notReadable([...unreadablePaths]),
      ]
    },
    acls,
    stat: readZnode,
    children: (path) => request(path, async (realPath) => sortedByBytes((await session.children(realPath)).names)),
    data: (path) => request(path, session.get),
    values: (paths) => liveValues(walkParts, paths),
    async shape(start, skip) {
      checkStoredPath(start)
      progress.start(`znodes below ${start}`)
      const onZnode: ShapeParts['onZnode'] = (znode, count) => {
        recordFindings(znode)
        progress.update(count)
      }
      return liveShape({ ...walkParts, unknownAcl, onZnode }, start, skip).finally(() => progress.finish())
    },
    async *list(parent, options) {
      const batchSize = Math.min(options?.acl ? ACLS_PER_BATCH : BATCH_OPS, limiter.batchSize)
      const batches = await listChildPaths(parent, batchSize)
      for await (const [paths, znodes] of pipelined(
        batches,
        (paths) => readZnodes(paths, options),
        BATCHES_IN_FLIGHT,
      )) {
        for (const [i, znode] of znodes.entries()) {
          if (znode === 'unreadable') yield recordUnreadable(paths[i]!)
          else if (znode !== 'missing') yield znode
        }
      }
    },
    sizes: (path) => liveSizes(walkSorted(path), path),
    scan: (path, { acl } = {}) =>
      liveScan({
        walk: () => walkSorted(path),
        readValues: (znodes) => znodeValues(walkParts, znodes),
        readAclRef: acl ? readAclRef : null,
        unknownAcl,
      }),
    serverPath: toServerPath,
    error: (path, why) => (why === 'missing' ? noZnode(path) : noAccess(path)),
  }
  return source
}

/** Yields the paths of each chunk of names. The chunk is removed from the array, so that it can be freed. */
function* drainChildPaths(parent: string, nameChunks: string[]): Generator<readonly string[]> {
  while (nameChunks.length > 0) {
    const names = nameChunks.shift()!.split('/')
    yield names.map((name) => childPath(parent, name))
  }
}
