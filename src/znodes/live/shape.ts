/* Batched reads of selected znodes in a live tree: the shape of a pruned subtree, and values by path. */

import type { LazyStat } from '../../net/client/session.ts'
import { pipelined } from '../../support/pipelined.ts'
import { baseName, childPath } from '../../support/znode-path.ts'
import {
  type Absent,
  childCreateCount,
  isAbsent,
  type PathValue,
  type Skip,
  type TreeShape,
  type Znode,
  znodeOf,
} from '../source.ts'
import { BATCH_OPS } from './batches.ts'
import type { VisitedZnode, WalkParts } from './sorted-walk.ts'

const BATCHES_IN_FLIGHT = 4
/** A parent with more children is listed in a separate request, which keeps replies small. */
const MAX_BATCHED_CHILDREN = 16

export interface ShapeParts extends WalkParts {
  readonly unknownAcl: bigint
  /** Called for each znode, with the number read so far. */
  readonly onZnode: (znode: Pick<VisitedZnode, 'path' | 'stat'>, count: number) => void
}

/** A znode that its parent has listed, and that has not been read yet. */
interface Pending {
  readonly path: string
  /** The number of the parent. Znodes are numbered in the order in which they are added. */
  readonly parent: number
  /** If true, the stat is not requested, and the znode appears as an empty leaf. */
  readonly isNameOnly: boolean
}

/** Null if the znode is unreadable, and undefined if its stat was skipped. */
type ShapeZnode = Znode | null | undefined

/** Undefined if the stat was skipped. */
type BatchStat = LazyStat | Absent | undefined

function* batchesOf<T>(items: readonly T[], size: number): Generator<{ from: number; batch: readonly T[] }> {
  for (let from = 0; from < items.length; from += size) yield { from, batch: items.slice(from, from + size) }
}

/** Reads level by level. Znodes that are deleted in the meantime are omitted. */
export async function liveShape(parts: ShapeParts, start: string, skip: Skip): Promise<TreeShape | 'missing'> {
  const { limiter, unknownAcl, onZnode } = parts
  const paths: string[] = []
  const znodes: ShapeZnode[] = []
  // The number of the first child of each znode. The root is 0, so its children begin at 1.
  const firsts = [1]
  let nextLevel: Pending[] = [{ path: start, parent: 0, isNameOnly: false }]

  function addZnode({ path, parent }: Pending, lazyStat: BatchStat, names: readonly string[]): void {
    if (lazyStat === 'missing') return
    // Children arrive in the order of their parents. If this is the first child of `parent`, its range starts here, and
    // the childless znodes before `parent` get empty ranges.
    while (firsts.length <= parent) firsts.push(paths.length)
    const znodeNumber = paths.length
    paths.push(path)
    if (lazyStat === undefined) {
      znodes.push(undefined)
      return
    }

    if (lazyStat === 'unreadable') {
      znodes.push(null)
      onZnode({ path, stat: null }, paths.length)
    } else {
      const stat = lazyStat.full()
      znodes.push(znodeOf(path, stat, stat.dataLength, stat.numChildren, unknownAcl))
      onZnode({ path, stat: lazyStat }, paths.length)
    }
    queueChildren(znodeNumber, names)
  }

  function queueChildren(parent: number, names: readonly string[]): void {
    for (const name of names) {
      const path = childPath(paths[parent]!, name)
      // `skip` returns true to omit a subtree, 'stat' to keep only the name, and false to read the znode.
      const skipMode = skip(path, names)
      if (skipMode !== true) nextLevel.push({ path, parent, isNameOnly: skipMode === 'stat' })
    }
  }

  while (nextLevel.length > 0) {
    const batches = batchesOf(nextLevel, Math.min(BATCH_OPS, limiter.batchSize))
    nextLevel = []
    const results = pipelined(batches, ({ batch }) => readBatch(parts, batch), BATCHES_IN_FLIGHT)
    for await (const [{ batch }, { stats, lists }] of results) {
      for (const [i, pending] of batch.entries()) addZnode(pending, stats[i], lists.get(i) ?? [])
    }
  }

  if (paths.length === 0) return 'missing'
  // The remaining znodes have no children. One extra entry ends the range of the last znode.
  while (firsts.length <= paths.length) firsts.push(paths.length)
  return createShape(paths, znodes, firsts)
}

function createShape(paths: readonly string[], znodes: readonly ShapeZnode[], firsts: readonly number[]): TreeShape {
  return {
    root: 0,
    firsts,
    path: (znodeNumber) => paths[znodeNumber]!,
    name: (znodeNumber) => Buffer.from(baseName(paths[znodeNumber]!)),
    dataBytes: (znodeNumber) => znodes[znodeNumber]?.dataBytes ?? 0,
    // The owner of an unreadable znode is unknown (null). A znode whose stat was skipped counts as persistent (0).
    owner: (znodeNumber) => (znodes[znodeNumber] === null ? null : (znodes[znodeNumber]?.stat.ephemeralOwner ?? 0n)),
    znode: (znodeNumber) => znodes[znodeNumber] ?? null,
    creates: (znodeNumber) => (znodes[znodeNumber] ? childCreateCount(znodes[znodeNumber]) : null),
  }
}

/** Reads the stats and the child lists of a batch. Both are indexed by position in the batch. */
async function readBatch(parts: WalkParts, batch: readonly Pending[]) {
  const { reader, real: toServerPath, limiter } = parts
  const pathsToRead = batch.filter(({ isNameOnly }) => !isNameOnly).map(({ path }) => toServerPath(path))
  await limiter.take(pathsToRead.length)
  const replies = pathsToRead.length === 0 ? [] : await reader.stats(pathsToRead)
  let nextReply = 0
  const stats = batch.map(({ isNameOnly }): BatchStat => (isNameOnly ? undefined : replies[nextReply++]!))
  const childCounts = stats.map((stat) => (stat === undefined || isAbsent(stat) ? 0 : stat.numChildren))
  return { stats, lists: await listChildren(parts, batch, childCounts) }
}

/** The sorted names of the children, by index in the batch. */
async function listChildren(
  { reader, real: toServerPath }: WalkParts,
  batch: readonly Pending[],
  childCounts: readonly number[],
): Promise<ReadonlyMap<number, readonly string[]>> {
  const parents = [...childCounts.keys()].filter((i) => childCounts[i]! > 0)
  const wideParents = parents.filter((i) => childCounts[i]! > MAX_BATCHED_CHILDREN)
  const groups = [parents.filter((i) => childCounts[i]! <= MAX_BATCHED_CHILDREN), ...wideParents.map((i) => [i])]
  const lists = new Map<number, readonly string[]>()
  await Promise.all(
    groups.map(async (group) => {
      const results = await reader.children(group.map((i) => toServerPath(batch[i]!.path)))
      for (const [indexInGroup, names] of results.entries()) {
        if (!isAbsent(names)) lists.set(group[indexInGroup]!, names.toSorted())
      }
    }),
  )
  return lists
}

/** Reads the values in batches, and yields each with the index of its path. */
export async function* liveValues(
  { reader, real: toServerPath, limiter }: WalkParts,
  paths: readonly string[],
): AsyncGenerator<PathValue> {
  const read = async ({ batch }: { readonly batch: readonly string[] }) => {
    await limiter.take(batch.length)
    return reader.valuesOfAnySize(batch.map((path) => toServerPath(path)))
  }
  const batches = batchesOf(paths, Math.min(BATCH_OPS, limiter.batchSize))
  for await (const [{ from }, values] of pipelined(batches, read, BATCHES_IN_FLIGHT)) {
    for (const [i, bytes] of values.entries()) yield { index: from + i, bytes }
  }
}
