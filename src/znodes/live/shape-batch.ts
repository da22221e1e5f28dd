/* Reads one batch of a level of a live subtree: first the stats, then the child lists of the parents. */

import type { LazyStat } from '../../net/client/session.ts'
import { type Absent, isAbsent } from '../source.ts'
import type { WalkParts } from './sorted-walk.ts'

/** A parent with more children is listed in a separate request, which keeps replies small. */
const MAX_BATCHED_CHILDREN = 16

/** A znode that its parent has listed, and that has not been read yet. */
export interface Pending {
  readonly path: string
  /** The number of the parent. Znodes are numbered in the order in which they are added. */
  readonly parent: number
  /** If true, the stat is not requested, and the znode appears as an empty leaf. */
  readonly isNameOnly: boolean
}

/** Undefined if the stat was skipped. */
export type BatchStat = LazyStat | Absent | undefined

/** Reads the stats and the child lists of a batch. Both are indexed by position in the batch. */
export async function readBatch(parts: WalkParts, batch: readonly Pending[]) {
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
