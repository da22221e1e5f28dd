/*
 * Fetches a part of a repository into a temporary data directory, which the offline commands can read. The directory
 * contains only the committed history of one timeline, and only the objects that the request needs.
 */

import type { TxnFilter } from '../formats/txnlog/filter.ts'
import { counterOf } from '../formats/zxid.ts'
import { hex64 } from '../support/bigint.ts'
import { isCode, isKind, ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import type { Catalog } from './catalog.ts'
import { retryWithoutDamaged } from './damage-retry.ts'
import { type Base, type History, historyOf } from './history.ts'
import {
  damagedFindings,
  discardedOf,
  historyFindings,
  unconfirmedFinding,
  unrestorableFinding,
} from './history-findings.ts'
import { resolveRestoreTime } from './interpret-point.ts'
import { branchAt } from './legacy/branches.ts'
import { type EarlyReader, type Materialized, materialize, type Selection } from './materialize.ts'
import { branchFindings, endFindings, omittedFindings, skippedTimelineFindings } from './point-findings.ts'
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
}

/**
 * Fetches one snapshot and the logs from there to the point in time. A damaged object is replaced by other objects if
 * possible. Throws `refused.*` for a point that is not restorable, `input.damaged-object` and `input.identity`.
 */
export async function fetchPointInTime(catalog: Catalog, request: PointInTimeRequest): Promise<FetchedPointInTime> {
  const at = resolveRestoreTime(catalog, request.at)
  const timeline = selectTimeline(catalog, at, request.timeline)
  try {
    return await fetchFromTimeline(catalog, timeline, at, request)
  } catch (error) {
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
    const findings = [
      ...damagedFindings(catalog, 'warning'),
      ...damageFindings,
      ...(point.findings ?? []),
      ...(await collectPointFindings(lastZxid, isLatestPoint)),
    ]
    return { ...files, timeline, history, base, zxid: lastZxid, text, findings }
  })
}

function snapshotsToFetch(base: Base | undefined): Selection['snapshots'] {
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

/** All bounds are inclusive and optional. */
export interface RangeRequest extends TaskContext, Pick<TxnFilter, 'fromZxid' | 'toZxid' | 'sinceMs' | 'untilMs'> {
  readonly timeline?: number | undefined
  /** Also fetches the newest snapshot before the range, and the logs from there on. */
  readonly snapshot?: boolean
}

export interface FetchedRange extends Materialized {
  readonly timeline: number
  /** Gaps in the range, and damaged objects that were replaced. */
  readonly findings: readonly Finding[]
}

/**
 * Fetches the logs that overlap a range. Times select whole objects, so the caller still filters the records. The
 * directory has no log if nothing matches. Throws as `fetchPointInTime` does.
 */
export async function fetchRange(catalog: Catalog, request: RangeRequest): Promise<FetchedRange> {
  const { fromZxid = 0n, sinceMs = Number.NEGATIVE_INFINITY, untilMs = Number.POSITIVE_INFINITY } = request
  const end = endOfRange(request)
  const timeline = selectTimeline(catalog, end, request.timeline)
  const branch = branchAt(catalog.branches(timeline), end, { undecided: false })
  const history = historyOf(branch.content)
  const wantedPieces = history
    .between(fromZxid - 1n, request.toZxid ?? history.headZxid!)
    .filter(({ log }) => log.maxMs >= sinceMs && log.minMs <= untilMs)
  // `afterZxid` is an exclusive bound. Without pieces, both bounds are 0, which is an empty range.
  const afterZxid = (wantedPieces[0]?.fromZxid ?? 1n) - 1n
  const lastZxid = wantedPieces.at(-1)?.toZxid ?? 0n
  return retryWithoutDamaged(
    catalog,
    branch,
    { undecided: false, without: [] },
    async (readableHistory, damageFindings) => {
      const lostPiece = wantedPieces.find((piece) => readableHistory.reachFrom(piece.fromZxid - 1n) < piece.toZxid)
      if (lostPiece !== undefined) {
        throw new ZkopsError('refused.not-restorable', `cannot read ${hex64(lostPiece.fromZxid)}`)
      }
      const base = request.snapshot && wantedPieces.length > 0 ? readableHistory.baseOf(afterZxid) : undefined
      const snapshots = snapshotsToFetch(base)
      const pieces = readableHistory.between(base?.afterZxid ?? afterZxid, lastZxid)
      const files = await materialize(catalog.repository, { snapshots, pieces }, request)
      const rangeFindings = historyFindings(history, discardedOf(catalog, timeline, history)).filter(
        ({ zxid }) => zxid !== undefined && afterZxid <= zxid && zxid <= lastZxid,
      )
      const findings = [...damagedFindings(catalog, 'warning'), ...damageFindings, ...rangeFindings]
      const isDefaultBranch = request.timeline === undefined && request.toZxid === undefined
      if (isDefaultBranch) findings.push(...omittedFindings(catalog, timeline, branch, sinceMs))
      return { ...files, timeline, findings }
    },
  )
}

/** The point in time that selects the timeline and the branch of a range. */
function endOfRange({ fromZxid, toZxid, untilMs }: RangeRequest): PointInTime {
  const zxid = toZxid ?? fromZxid
  if (zxid !== undefined) return { zxid }
  return untilMs === undefined ? {} : { timeMs: untilMs }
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
