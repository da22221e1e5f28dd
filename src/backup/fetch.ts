/*
 * Fetches a point in time into a temporary data directory, which the offline commands can read. The directory
 * contains only the committed history of one timeline, and only the objects that the request needs.
 */

import type { LoggedDeletion } from '../datadir/history/last-deletion.ts'
import { counterOf } from '../formats/zxid.ts'
import { isCode, isKind, ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import { abandonedBefore, abandonedTimelineFindings } from './abandoned-timelines.ts'
import type { Catalog } from './catalog.ts'
import { retryWithoutDamaged } from './damage-retry.ts'
import { type Base, type History, historyOf } from './history.ts'
import { damagedFindings, unconfirmedFinding, unrestorableFinding } from './history-findings.ts'
import { interpretPointInTime } from './interpret-point.ts'
import { laterDeletion, laterDeletionFindings } from './later-deletion.ts'
import { endOf, liveTimelines } from './live-timelines.ts'
import { type EarlyReader, type Materialized, materialize, type Selection } from './materialize.ts'
import { branchFindings, endFindings, skippedTimelineFindings } from './point-findings.ts'
import { rangesHint, requireRestorable } from './restorable.ts'
import { selectPoint } from './select-point.ts'
import { selectBranch, selectTimeline } from './select-timeline.ts'
import { timelinesSharingHistory } from './timeline-ancestry.ts'

export interface PointInTimeRequest extends TaskContext {
  readonly at: PointInTime
  readonly timeline?: number | undefined
  /** Also restores undecided and discarded proposals, and a fuzzy snapshot without its logs. */
  readonly acceptLoss?: boolean
  /** The keys of objects that must not be used. */
  readonly without?: readonly string[]
  /** Called again whenever other objects replace a damaged one. */
  readonly readEarly?: EarlyReader
}

export interface FetchedPointInTime extends Materialized {
  readonly timeline: number
  readonly history: History
  readonly base: Base
  /** The files end at this zxid, so the latest tree in the directory is the requested one. */
  readonly zxid: bigint
  /** A description of the request, for messages. */
  readonly text: string
  readonly findings: readonly Finding[]
  /** The deletion that selected the point, unless the ensemble has left this timeline and cannot add a later one. */
  readonly deletion: LoggedDeletion | undefined
}

/**
 * Fetches one snapshot and the logs from there to the point in time. A damaged object is replaced by other objects if
 * possible. Throws `refused.*` for a point that is not restorable, `input.damaged-object` and `input.identity`.
 */
export async function fetchPointInTime(catalog: Catalog, request: PointInTimeRequest): Promise<FetchedPointInTime> {
  const at = await interpretPointInTime(catalog, request)
  const timeline = selectTimeline(catalog, at, request.timeline)
  try {
    return await fetchFromTimeline(catalog, timeline, at, request)
  } catch (error) {
    if (isCode(error, 'refused.not-deleted')) throw withAbandonedTimeline(error, catalog, timeline)
    if (!isCode(error, 'refused.not-restorable') || at.timeMs === undefined || request.timeline !== undefined) {
      throw error
    }
    // The user gave a time and no timeline, so any timeline with the same history at that time will do. If they all
    // refuse too, the original error is thrown.
    for (const otherTimeline of timelinesSharingHistory(catalog, timeline, at.timeMs)) {
      try {
        return await fetchFromTimeline(catalog, otherTimeline, at, request)
      } catch (refusal) {
        if (!isKind(refusal, 'refused')) throw refusal
      }
    }
    throw error
  }
}

/** A znode that was lost in a rollback has no deletion. */
function withAbandonedTimeline(error: ZkopsError, catalog: Catalog, timeline: number): ZkopsError {
  const [rollback] = abandonedTimelineFindings(abandonedBefore(catalog, timeline, endOf(catalog, timeline)))
  if (rollback === undefined) return error
  return new ZkopsError(error.code, `${error.message}, but ${rollback.message}`, { hint: rollback.remedy })
}

async function fetchFromTimeline(
  catalog: Catalog,
  timeline: number,
  at: PointInTime,
  request: PointInTimeRequest,
): Promise<FetchedPointInTime> {
  const { repository } = catalog
  // Whether to include proposals that are not known to be committed.
  const undecided = request.acceptLoss ?? false
  const branch = selectBranch(catalog, timeline, at, undecided)
  const history = historyOf(branch.content, { undecided })
  const options = { undecided, without: request.without ?? [] }

  const collectPointFindings = async (lastZxid: bigint, isLatestPoint: boolean): Promise<Finding[]> => {
    const findings = branchFindings(catalog.history(timeline), branch, lastZxid)
    findings.push(...abandonedTimelineFindings(abandonedBefore(catalog, timeline, lastZxid)))
    if (counterOf(lastZxid) > 0n) findings.push(...unconfirmedFinding(history, lastZxid))
    if (isLatestPoint) {
      findings.push(...unrestorableFinding(history, 'warning'))
      findings.push(...(await endFindings(catalog, timeline, history, at.timeMs)))
    } else if (at.timeMs !== undefined && request.timeline === undefined) {
      findings.push(...(await skippedTimelineFindings(catalog, timeline, lastZxid, at.timeMs, request.signal)))
    }
    return findings
  }

  return retryWithoutDamaged(catalog, branch, options, async (readableHistory, damageFindings) => {
    const point = await selectPoint(
      repository,
      { history, readable: readableHistory, content: branch.content },
      at,
      request,
    )
    const { zxid, text } = point
    const namesTransaction = at.zxid !== undefined || at.beforeZxid !== undefined || at.beforeDelete !== undefined
    const isLatestPoint = !namesTransaction && zxid === history.ranges.at(-1)?.toZxid
    if (isLatestPoint) requireNewestManifest(catalog, history)

    const base = requireBase(readableHistory, zxid, undecided)
    const pieces = readableHistory.between(base.afterZxid, zxid)
    const snapshots = snapshotsToFetch(base)
    const files = await materialize(repository, { snapshots, pieces }, request, request.readEarly)
    const lastZxid = pieces.at(-1)?.toZxid ?? base.afterZxid
    const deletion = point.deletion && liveTimelines(catalog).includes(timeline) ? point.deletion : undefined
    const findings = [
      ...damagedFindings(catalog, 'warning'),
      ...damageFindings,
      ...(point.findings ?? []),
      ...(deletion === undefined ? [] : laterDeletionFindings(deletion, laterDeletion(deletion))),
      ...(await collectPointFindings(lastZxid, isLatestPoint)),
    ]
    return { ...files, timeline, history, base, zxid: lastZxid, text, findings, deletion }
  })
}

export function snapshotsToFetch(base: Base | undefined): Selection['snapshots'] {
  if (base === undefined || base.snapshot === null) return []
  return [{ snapshot: base.snapshot, afterZxid: base.afterZxid }]
}

/** Throws as `requireRestorable` does, unless `acceptLoss` allows a fuzzy snapshot that ends at the zxid. */
function requireBase(history: History, zxid: bigint, acceptLoss: boolean): Base {
  const fuzzy = acceptLoss && history.baseOf(zxid) === undefined ? findFuzzyBase(history, zxid) : undefined
  if (fuzzy !== undefined) return fuzzy
  requireRestorable(history, zxid)
  return history.baseOf(zxid)!
}

/** Treats a snapshot that ends at the zxid as a base, even if the logs that would make it consistent are missing. */
function findFuzzyBase({ snapshots }: History, zxid: bigint): Base | undefined {
  const snapshot = snapshots.findLast(({ endZxid }) => endZxid === zxid)
  if (snapshot === undefined) return undefined
  return { snapshot, afterZxid: snapshot.zxid, fromZxid: zxid, toZxid: zxid }
}

/** Fails if the newest manifest is unreadable, because the other manifests would not yield the latest backup. */
function requireNewestManifest({ damaged, manifests }: Catalog, history: History): void {
  const manifestsWithData = [...manifests].filter(([, { logs, snapshots }]) => logs.length + snapshots.length > 0)
  // The keys of manifests begin with a timestamp, so they sort chronologically.
  const keysWithData = manifestsWithData.map(([key]) => key).sort()
  const newestKey = keysWithData.at(-1) ?? ''
  for (const [key, { code, message, file }] of damaged) {
    if (/\.(create|archive)\.json$/.test(key) && key > newestKey) {
      throw new ZkopsError(code, message, { file, hint: rangesHint(history) })
    }
  }
}
