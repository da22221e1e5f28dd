/* Batched reads of selected znodes in a live tree: the shape of a pruned subtree, and values by path. */

import { pipelined } from '../../support/pipelined.ts'
import { baseName, childPath } from '../../support/znode-path.ts'
import { childCreateCount, type PathValue, type Skip, type TreeShape, type Znode, znodeOf } from '../source.ts'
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

function* batchesOf<T>(items: readonly T[], size: number): Generator<{ from: number; batch: readonly T[] }> {
  for (let from = 0; from < items.length; from += size) yield { from, batch: items.slice(from, from + size) }
}

/** Reads level by level. Znodes that are deleted in the meantime are omitted. */
export async function liveShape(parts: ShapeParts, start: string, skip: Skip): Promise<TreeShape | 'missing'> {
  const { reader, real, limiter, unknownAcl, onZnode } = parts
  const paths: string[] = []
  // An unreadable znode is null, and one without a stat is undefined.
  const znodes: (Znode | null | undefined)[] = []
  const firsts = [1]
  const read = async ({ batch }: { readonly batch: readonly Pending[] }) => {
    const wanted = batch.filter(({ isNameOnly }) => !isNameOnly).map(({ path }) => real(path))
    await limiter.take(wanted.length)
    const found = wanted.length === 0 ? [] : await reader.stats(wanted)
    let at = 0
    const stats = batch.map(({ isNameOnly }) => (isNameOnly ? undefined : found[at++]!))
    const counts = stats.map((stat) => (typeof stat === 'object' ? stat.numChildren : 0))
    return { stats, lists: await listChildren(parts, batch, counts) }
  }
  for (let level: Pending[] = [{ path: start, parent: 0, isNameOnly: false }]; level.length > 0; ) {
    const next: Pending[] = []
    const batches = batchesOf(level, Math.min(BATCH_OPS, limiter.batchSize))
    for await (const [{ batch }, { stats, lists }] of pipelined(batches, read, IN_FLIGHT)) {
      for (const [i, { path, parent }] of batch.entries()) {
        const lazy = stats[i]
        if (lazy === 'missing') continue
        while (firsts.length <= parent) firsts.push(paths.length)
        const stat = lazy === 'unreadable' ? null : lazy?.full()
        const number = paths.push(path) - 1
        znodes.push(stat && znodeOf(path, stat, stat.dataLength, stat.numChildren, unknownAcl))
        if (lazy === undefined) continue
        onZnode({ path, stat: lazy === 'unreadable' ? null : lazy }, paths.length)
        const names = lists.get(i) ?? []
        for (const name of names) {
          const child = childPath(path, name)
          const skipped = skip(child, names)
          if (skipped !== true) next.push({ path: child, parent: number, isNameOnly: skipped === 'stat' })
        }
      }
    }
    level = next
  }
  if (paths.length === 0) return 'missing'
  while (firsts.length <= paths.length) firsts.push(paths.length)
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

/** The sorted names of the children, by index in the batch. */
async function listChildren(
  { reader, real }: WalkParts,
  batch: readonly Pending[],
  counts: readonly number[],
): Promise<ReadonlyMap<number, readonly string[]>> {
  const parents = [...counts.keys()].filter((i) => counts[i]! > 0)
  const wide = parents.filter((i) => counts[i]! > MAX_BATCHED_CHILDREN)
  const groups = [parents.filter((i) => counts[i]! <= MAX_BATCHED_CHILDREN), ...wide.map((i) => [i])]
  const lists = new Map<number, readonly string[]>()
  await Promise.all(
    groups.map(async (group) => {
      const results = await reader.children(group.map((i) => real(batch[i]!.path)))
      for (const [at, names] of results.entries()) {
        if (typeof names !== 'string') lists.set(group[at]!, names.toSorted())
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
