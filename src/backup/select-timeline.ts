/* Chooses the timeline, and the branch within it, that a point in time refers to. */
import { minOf } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { Catalog } from './catalog.ts'
import type { Mark, TimelineDocument } from './format.ts'
import { contains, historyOf } from './history.ts'
import { type Branch, branchAt } from './legacy/branches.ts'
import { isRollback } from './legacy/successions.ts'
import { beforeLink, discardsZxid } from './links.ts'
import { liveTimelines, timelinesText, validSuccessions } from './live-timelines.ts'
import { marksOf, StoredMarks } from './marks.ts'

/** Throws `usage` for a timeline that does not exist, `refused.timeline` and `refused.not-restorable`. */
export function selectTimeline(catalog: Catalog, pointInTime: PointInTime, requested: number | undefined): number {
  const { location } = catalog.repository.store
  const all = catalog.timelines.map(({ id }) => id).filter((id) => catalog.history(id).headZxid !== undefined)
  if (all.length === 0) {
    const [damaged] = catalog.damaged.values()
    const hint = 'Run "zkops backup create" first.'
    throw damaged ?? new ZkopsError('refused.not-restorable', `${location} contains no completed backup`, { hint })
  }
  if (requested !== undefined && !all.includes(requested)) {
    throw new ZkopsError('usage', `${location} has no backup of timeline ${requested}`, {
      hint: `Pass one of these timelines: ${all.join(', ')}.`,
    })
  }
  if (requested !== undefined || all.length === 1) return requested ?? all[0]!

  const ids = candidatesFor(catalog, all, pointInTime)
  if (ids.length === 1) return ids[0]!
  throw new ZkopsError('refused.timeline', `the point in time exists on timelines ${timelinesText(catalog, ids)}`, {
    hint: `Compare them with "zkops backup ls", then pass --timeline ${ids.join(' or --timeline ')}.`,
  })
}

function candidatesFor(catalog: Catalog, all: readonly number[], pointInTime: PointInTime): number[] {
  const { zxid = pointInTime.beforeZxid, timeMs } = pointInTime
  if (zxid !== undefined) return byZxid(catalog, all, zxid)
  if (timeMs !== undefined) return byTime(catalog, all, timeMs)
  return liveTimelines(catalog)
}

/** The other timelines that had the same history at `timeMs`, because they forked later. */
export function timelinesSharingHistory(catalog: Catalog, timeline: number, timeMs: number): number[] {
  const timeOf = (id: number, zxid: bigint): number =>
    new StoredMarks(catalog.content(id)).at(zxid)?.timeMs ?? catalog.history(id).timeOf(zxid) ?? 0
  const shares = (id: number): boolean =>
    [id, timeline].some((side) => timeMs <= timeOf(side, sharedUpTo(catalog, id, timeline)))
  return catalog.timelines
    .map(({ id }) => id)
    .filter((id) => id !== timeline && catalog.history(id).headZxid !== undefined && shares(id))
}

/** With `discarded`, a zxid may select proposals that a later leader did not keep. */
export function selectBranch(catalog: Catalog, timeline: number, pointInTime: PointInTime, discarded: boolean): Branch {
  const branch = branchAt(catalog.branches(timeline), pointInTime, discarded)
  const zxid = pointInTime.zxid ?? pointInTime.beforeZxid
  if (zxid === undefined || !discarded) return branch
  const history = historyOf(branch.content)
  const link = contains(history.discarded, zxid)
    ? history.links.find((candidate) => discardsZxid(candidate, zxid))
    : undefined
  return link === undefined ? branch : { ...branch, content: beforeLink(branch.content, link), forkZxid: link.after }
}

/** The newest timeline that contains the zxid, and those on which the zxid may denote a different transaction. */
function byZxid(catalog: Catalog, all: readonly number[], zxid: bigint): number[] {
  const containing = all.filter((id) => catalog.branches(id).some(({ content }) => historyOf(content).baseOf(zxid)))
  const matching = withoutCopies(catalog, containing)
  const newest = matching.at(-1)
  if (newest !== undefined) return matching.filter((id) => id === newest || zxid > sharedUpTo(catalog, id, newest))
  const stored = all.findLast((id) =>
    contains([...catalog.history(id).discarded, ...catalog.history(id).undecided], zxid),
  )
  return [stored ?? all.findLast((id) => catalog.history(id).isDiscarded(zxid)) ?? all.at(-1)!]
}

/** If both an `unproven` timeline (one that may be a copy) and its parent are listed, omits the superseded one. */
function withoutCopies(catalog: Catalog, ids: readonly number[]): number[] {
  const copies = validSuccessions(catalog)
    .filter(({ by, source }) => ids.includes(by) && source === undefined)
    .filter(({ timeline, by }) => catalog.timelines[Math.max(timeline, by) - 1]!.reason === 'unproven')
  const rest = ids.filter((id) => !copies.some(({ timeline }) => timeline === id))
  return rest.length > 0 ? rest : [...ids]
}

/** The last zxid that two timelines are known to have in common. */
function sharedUpTo({ timelines }: Catalog, first: number, second: number): bigint {
  let shared = 1n << 63n
  let older = Math.min(first, second)
  let newer = Math.max(first, second)
  // Replaces the newer timeline by its parent, until both are the common ancestor.
  while (older !== newer) {
    const { parent, forkZxid } = timelines[newer - 1]!
    if (parent === null) return 0n
    shared = minOf(shared, forkZxid ?? 0n)
    newer = Math.max(older, parent)
    older = Math.min(older, parent)
  }
  return shared
}

/** The timelines that had begun by `timeMs`, except those that had ended and whose successor had begun. */
function byTime(catalog: Catalog, all: readonly number[], timeMs: number): number[] {
  const periods = new Map(all.map((id) => [id, periodOf(catalog, catalog.timelines[id - 1]!)]))
  const hasStarted = (id: number): boolean => (periods.get(id)?.startMs ?? -Infinity) <= timeMs
  const superseded = validSuccessions(catalog).filter(
    ({ timeline, by }) => hasStarted(by) && (periods.get(timeline)?.endMs ?? 0) < timeMs,
  )
  const kept = withoutCopies(catalog, all.filter(hasStarted))
  // An omitted copy is still a candidate if all the remaining timelines ended before it began.
  const beganAfterOthers = (id: number): boolean =>
    kept.every((other) => periods.get(other)!.endMs < periods.get(id)!.startMs)
  const started = all.filter((id) => hasStarted(id) && (kept.includes(id) || beganAfterOthers(id)))
  const current = started.filter((id) => !superseded.some(({ timeline }) => timeline === id))
  if (current.length > 0) return current
  return started.length > 0 ? started : all.slice(0, 1)
}

/** The earliest and the latest time of the transactions that a timeline does not share with its parent. */
export function periodOf(catalog: Catalog, timeline: TimelineDocument): { startMs: number; endMs: number } {
  const { id, parent, forkZxid, createdMs } = timeline
  const { logs, snapshots } = catalog.content(id)
  const inherited = parent === null ? undefined : new StoredMarks(catalog.content(parent))
  const isInherited = (mark: Mark): boolean =>
    ['same', 'fits'].includes(inherited!.compare(mark)) && !catalog.history(parent!).isDiscarded(mark.zxid)
  let startMs = parent === null ? -Infinity : Infinity
  let endMs = 0
  for (const entry of [...snapshots, ...logs]) {
    endMs = Math.max(endMs, 'last' in entry ? entry.maxMs : entry.timeMs)
    const ownMarks = marksOf(entry).filter(
      (mark) => parent !== null && mark.zxid > (forkZxid ?? 0n) && !isInherited(mark),
    )
    // If the fork is inside a log, the next transaction may follow it immediately.
    const isForked = 'last' in entry && ownMarks.length === 1
    const forkMs = isForked ? Math.max(entry.minMs, inherited!.at(forkZxid ?? 0n)?.timeMs ?? 0) + 1 : Infinity
    startMs = Math.min(startMs, forkMs, ...ownMarks.map(({ timeMs }) => timeMs))
  }
  const isDated = startMs < Infinity && isRollback(timeline, catalog.timelines)
  return { startMs: isDated ? startMs : Math.min(startMs, createdMs), endMs }
}
