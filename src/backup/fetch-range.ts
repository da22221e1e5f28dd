/*
 * Fetches a range of transactions from a repository into a temporary data directory, which the offline commands can
 * read. A piece is the part of a stored log that is used. The readable history is the history without the objects that
 * were found to be damaged.
 */

import type { TxnFilter } from '../formats/txnlog/filter.ts'
import { hex64 } from '../support/bigint.ts'
import { ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import type { Catalog } from './catalog.ts'
import { retryWithoutDamaged } from './damage-retry.ts'
import { snapshotsToFetch } from './fetch.ts'
import { type History, historyOf, type Piece } from './history.ts'
import { damagedFindings, discardedOf, historyFindings } from './history-findings.ts'
import { branchAt } from './legacy/branches.ts'
import { type Materialized, materialize } from './materialize.ts'
import { omittedFindings } from './point-findings.ts'
import { selectTimeline } from './select-timeline.ts'

/** All bounds are inclusive and optional. */
interface RangeRequest extends TaskContext, Pick<TxnFilter, 'fromZxid' | 'toZxid' | 'sinceMs' | 'untilMs'> {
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

  const options = { undecided: false, without: [] }
  return retryWithoutDamaged(catalog, branch, options, async (readableHistory, damageFindings) => {
    requireReadable(readableHistory, wantedPieces)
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
  })
}

function requireReadable(readableHistory: History, pieces: readonly Piece[]): void {
  const lostPiece = pieces.find((piece) => readableHistory.reachFrom(piece.fromZxid - 1n) < piece.toZxid)
  if (lostPiece !== undefined) {
    throw new ZkopsError('refused.not-restorable', `cannot read ${hex64(lostPiece.fromZxid)}`)
  }
}

/** The point in time that selects the timeline and the branch of a range. */
function endOfRange({ fromZxid, toZxid, untilMs }: RangeRequest): PointInTime {
  const zxid = toZxid ?? fromZxid
  if (zxid !== undefined) return { zxid }
  return untilMs === undefined ? {} : { timeMs: untilMs }
}
