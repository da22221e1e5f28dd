/*
 * How timelines are related. A timeline shares the history of its parent up to its fork zxid. Ids start at 1, and a
 * parent has a lower id than its children.
 */

import { minOf } from '../support/bigint.ts'
import type { Catalog } from './catalog.ts'
import { validSuccessions } from './live-timelines.ts'
import { StoredMarks } from './marks.ts'

const ABOVE_ALL_ZXIDS = 1n << 63n

/** The last zxid that two timelines are known to have in common. */
export function lastSharedZxid({ timelines }: Catalog, first: number, second: number): bigint {
  let commonZxid = ABOVE_ALL_ZXIDS
  let older = Math.min(first, second)
  let newer = Math.max(first, second)
  // Replaces the newer timeline by its parent, until both are the common ancestor.
  while (older !== newer) {
    const { parent, forkZxid } = timelines[newer - 1]!
    if (parent === null) return 0n
    commonZxid = minOf(commonZxid, forkZxid ?? 0n)
    newer = Math.max(older, parent)
    older = Math.min(older, parent)
  }
  return commonZxid
}

/** The other timelines that had the same history at `timeMs`, because they forked later. */
export function timelinesSharingHistory(catalog: Catalog, timeline: number, timeMs: number): number[] {
  const timeOf = (id: number, zxid: bigint): number =>
    new StoredMarks(catalog.content(id)).at(zxid)?.timeMs ?? catalog.history(id).timeOf(zxid) ?? 0
  const hadNotForkedYet = (id: number): boolean =>
    [id, timeline].some((side) => timeMs <= timeOf(side, lastSharedZxid(catalog, id, timeline)))
  return catalog.idsWithData().filter((id) => id !== timeline && hadNotForkedYet(id))
}

/** If both an `unproven` timeline (one that may be a copy) and its parent are listed, omits the superseded one. */
export function withoutCopies(catalog: Catalog, ids: readonly number[]): number[] {
  // In a succession, `by` supersedes `timeline`, and `source` names a member that moved between them. The higher id is
  // the possible copy. Ids start at 1.
  const copySuccessions = validSuccessions(catalog)
    .filter(({ by, source }) => ids.includes(by) && source === undefined)
    .filter(({ timeline, by }) => catalog.timelines[Math.max(timeline, by) - 1]!.reason === 'unproven')
  const remainingIds = ids.filter((id) => !copySuccessions.some(({ timeline }) => timeline === id))
  return remainingIds.length > 0 ? remainingIds : [...ids]
}
