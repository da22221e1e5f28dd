/* Chooses the timeline, and the branch within it, that a point in time refers to. */

import { ZkopsError } from '../support/errors.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { Catalog } from './catalog.ts'
import { historyOf } from './history.ts'
import { type Branch, branchAt } from './legacy/branches.ts'
import { beforeLink, discardsZxid } from './links.ts'
import { liveTimelines, timelinesText, validSuccessions } from './live-timelines.ts'
import { contains } from './spans.ts'
import { lastSharedZxid, withoutCopies } from './timeline-ancestry.ts'
import { periodOf } from './timeline-period.ts'

/** Throws `usage` for a timeline that does not exist, `refused.timeline` and `refused.not-restorable`. */
export function selectTimeline(catalog: Catalog, pointInTime: PointInTime, requestedId: number | undefined): number {
  const { location } = catalog.repository.store
  const idsWithData = catalog.idsWithData()
  if (idsWithData.length === 0) {
    const [damageError] = catalog.damaged.values()
    const hint = 'Run "zkops backup create" first.'
    throw damageError ?? new ZkopsError('refused.not-restorable', `${location} contains no completed backup`, { hint })
  }
  if (requestedId !== undefined && !idsWithData.includes(requestedId)) {
    throw new ZkopsError('usage', `${location} has no backup of timeline ${requestedId}`, {
      hint: `Pass one of these timelines: ${idsWithData.join(', ')}.`,
    })
  }
  if (requestedId !== undefined) return requestedId
  if (idsWithData.length === 1) return idsWithData[0]!

  const ids = findCandidateTimelines(catalog, idsWithData, pointInTime)
  if (ids.length === 1) return ids[0]!
  throw new ZkopsError('refused.timeline', `the point in time exists on timelines ${timelinesText(catalog, ids)}`, {
    hint: `Compare them with "zkops backup ls", then pass --timeline ${ids.join(' or --timeline ')}.`,
  })
}

function findCandidateTimelines(catalog: Catalog, idsWithData: readonly number[], pointInTime: PointInTime): number[] {
  const { zxid = pointInTime.beforeZxid, timeMs } = pointInTime
  if (zxid !== undefined) return timelinesForZxid(catalog, idsWithData, zxid)
  if (timeMs !== undefined) return timelinesForTime(catalog, idsWithData, timeMs)
  return liveTimelines(catalog)
}

/** With `allowDiscarded`, a zxid may select proposals that a later leader did not keep. */
export function selectBranch(
  catalog: Catalog,
  timeline: number,
  pointInTime: PointInTime,
  allowDiscarded: boolean,
): Branch {
  const branch = branchAt(catalog.branches(timeline), pointInTime, { undecided: allowDiscarded })
  const zxid = pointInTime.zxid ?? pointInTime.beforeZxid
  if (zxid === undefined || !allowDiscarded) return branch
  const history = historyOf(branch.content)
  if (!contains(history.discarded, zxid)) return branch
  // Cutting the branch before the epoch that discarded the zxid makes that proposal part of the history again.
  const link = history.links.find((candidate) => discardsZxid(candidate, zxid))
  return link === undefined ? branch : { ...branch, content: beforeLink(branch.content, link), forkZxid: link.after }
}

/** The newest timeline that contains the zxid, and those on which the zxid may denote a different transaction. */
function timelinesForZxid(catalog: Catalog, idsWithData: readonly number[], zxid: bigint): number[] {
  const containingIds = idsWithData.filter((id) =>
    catalog.branches(id).some(({ content }) => historyOf(content).baseOf(zxid)),
  )
  const matchingIds = withoutCopies(catalog, containingIds)
  const newestId = matchingIds.at(-1)
  if (newestId !== undefined) {
    return matchingIds.filter((id) => id === newestId || zxid > lastSharedZxid(catalog, id, newestId))
  }

  // No timeline can restore the zxid, so the one that best explains the refusal is chosen.
  const idWithProposal = idsWithData.findLast((id) => {
    const { discarded, undecided } = catalog.history(id)
    return contains(discarded, zxid) || contains(undecided, zxid)
  })
  if (idWithProposal !== undefined) return [idWithProposal]
  return [idsWithData.findLast((id) => catalog.history(id).isDiscarded(zxid)) ?? idsWithData.at(-1)!]
}

/** The timelines that had begun by `timeMs`, except those that had ended and whose successor had begun. */
function timelinesForTime(catalog: Catalog, idsWithData: readonly number[], timeMs: number): number[] {
  const periods = new Map(idsWithData.map((id) => [id, periodOf(catalog, catalog.timelines[id - 1]!)]))
  const hasStarted = (id: number): boolean => (periods.get(id)?.startMs ?? -Infinity) <= timeMs
  const pastSuccessions = validSuccessions(catalog).filter(
    ({ timeline, by }) => hasStarted(by) && (periods.get(timeline)?.endMs ?? 0) < timeMs,
  )
  const originalIds = withoutCopies(catalog, idsWithData.filter(hasStarted))
  // An omitted copy is still a candidate if all the remaining timelines ended before it began.
  const beganAfterOthers = (id: number): boolean =>
    originalIds.every((other) => periods.get(other)!.endMs < periods.get(id)!.startMs)
  const startedIds = idsWithData.filter((id) => hasStarted(id) && (originalIds.includes(id) || beganAfterOthers(id)))
  const currentIds = startedIds.filter((id) => !pastSuccessions.some(({ timeline }) => timeline === id))
  if (currentIds.length > 0) return currentIds
  // If every started timeline was superseded, all are candidates. If none had started, the oldest is used.
  return startedIds.length > 0 ? startedIds : idsWithData.slice(0, 1)
}
