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

const IN_FLIGHT = 4
/** A parent with more children is listed in a separate request, which keeps replies small. */
const MAX_BATCHED_CHILDREN = 16

export interface ShapeParts extends WalkParts {
  readonly unknownAcl: bigint
  /** Called for each znode, with the number read so far. */
  readonly onZnode: (znode: Pick<VisitedZnode, 'path' | 'stat'>, count: number) => void
}

interface Pending {
  readonly path: string
  readonly parent: number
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

  function add({ path, parent }: Pending, lazyStat: BatchStat, names: readonly string[]): void {
    if (lazyStat === 'missing') return
    // Children arrive in the order of their parents, so the child ranges of all parents up to this one have begun.
    while (firsts.length <= parent) firsts.push(paths.length)
    const number = paths.length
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
    queueChildren(number, names)
  }

  function queueChildren(parent: number, names: readonly string[]): void {
    for (const name of names) {
      const path = childPath(paths[parent]!, name)
      const skipped = skip(path, names)
      if (skipped !== true) nextLevel.push({ path, parent, isNameOnly: skipped === 'stat' })
    }
  }

  while (nextLevel.length > 0) {
    const batches = batchesOf(nextLevel, Math.min(BATCH_OPS, limiter.batchSize))
    nextLevel = []
    const results = pipelined(batches, ({ batch }) => readBatch(parts, batch), IN_FLIGHT)
    for await (const [{ batch }, { stats, lists }] of results) {
      for (const [i, pending] of batch.entries()) add(pending, stats[i], lists.get(i) ?? [])
    }
  }

  if (paths.length === 0) return 'missing'
  while (firsts.length <= paths.length) firsts.push(paths.length)
  return shapeOf(paths, znodes, firsts)
}

function shapeOf(paths: readonly string[], znodes: readonly ShapeZnode[], firsts: readonly number[]): TreeShape {
  return {
    root: 0,
    firsts,
    path: (number) => paths[number]!,
    name: (number) => Buffer.from(baseName(paths[number]!)),
    dataBytes: (number) => znodes[number]?.dataBytes ?? 0,
    owner: (number) => (znodes[number] === null ? null : (znodes[number]?.stat.ephemeralOwner ?? 0n)),
    znode: (number) => znodes[number] ?? null,
    creates: (number) => (znodes[number] ? childCreateCount(znodes[number]) : null),
  }
}

async function readBatch(parts: WalkParts, batch: readonly Pending[]) {
  const { reader, real, limiter } = parts
  const pathsToRead = batch.filter(({ isNameOnly }) => !isNameOnly).map(({ path }) => real(path))
  await limiter.take(pathsToRead.length)
  const replies = pathsToRead.length === 0 ? [] : await reader.stats(pathsToRead)
  let at = 0
  const stats = batch.map(({ isNameOnly }): BatchStat => (isNameOnly ? undefined : replies[at++]!))
  const childCounts = stats.map((stat) => (stat === undefined || isAbsent(stat) ? 0 : stat.numChildren))
  return { stats, lists: await listChildren(parts, batch, childCounts) }
}

/** The sorted names of the children, by index in the batch. */
async function listChildren(
  { reader, real }: WalkParts,
  batch: readonly Pending[],
  childCounts: readonly number[],
): Promise<ReadonlyMap<number, readonly string[]>> {
  const parents = [...childCounts.keys()].filter((i) => childCounts[i]! > 0)
  const wideParents = parents.filter((i) => childCounts[i]! > MAX_BATCHED_CHILDREN)
  const groups = [parents.filter((i) => childCounts[i]! <= MAX_BATCHED_CHILDREN), ...wideParents.map((i) => [i])]
  const lists = new Map<number, readonly string[]>()
  await Promise.all(
    groups.map(async (group) => {
      const results = await reader.children(group.map((i) => real(batch[i]!.path)))
      for (const [at, names] of results.entries()) {
        if (!isAbsent(names)) lists.set(group[at]!, names.toSorted())
      }
    }),
  )
  return lists
}

export async function* liveValues(
  { reader, real, limiter }: WalkParts,
  paths: readonly string[],
): AsyncGenerator<PathValue> {
  const read = async ({ batch }: { readonly batch: readonly string[] }) => {
    await limiter.take(batch.length)
    return reader.valuesOfAnySize(batch.map((path) => real(path)))
  }
  const batches = batchesOf(paths, Math.min(BATCH_OPS, limiter.batchSize))
  for await (const [{ from }, values] of pipelined(batches, read, IN_FLIGHT)) {
    for (const [i, bytes] of values.entries()) yield { index: from + i, bytes }
  }
}
