/*
 * Fetches a part of a repository into a temporary data directory, which the offline commands can read. The directory
 * contains only the committed history of one timeline, and only the objects that the request needs.
 */

import type { TxnFilter } from '../formats/txnlog/filter.ts'
import { counterOf } from '../formats/zxid.ts'
import { hex64 } from '../support/bigint.ts'
import { isCode, isKind, ZkopsError } from '../support/errors.ts'
import type { Finding } from '../support/finding.ts'
import { plural } from '../support/plural.ts'
import type { PointInTime } from '../support/point-in-time.ts'
import type { TaskContext } from '../support/progress.ts'
import type { Catalog } from './catalog.ts'
import { backupFinding } from './findings.ts'
import { type Base, type History, historyOf } from './history.ts'
import {
  damagedFindings,
  discardedOf,
  historyFindings,
  unconfirmedFinding,
  unrestorableFinding,
} from './history-findings.ts'
import { MIXED_TEXT } from './legacy/branch-findings.ts'
import { type Branch, branchAt } from './legacy/branches.ts'
import type { TimelineContent } from './links.ts'
import { type EarlyReader, type Materialized, materialize } from './materialize.ts'
import { branchFindings, endFindings, omittedFindings, skippedTimelineFindings } from './point-findings.ts'
import { rangesHint, requireRestorable, resolveRestoreTime, selectPoint } from './select-point.ts'
import { selectBranch, selectTimeline, timelinesSharingHistory } from './select-timeline.ts'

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
    for (const other of timelinesSharingHistory(catalog, timeline, at.timeMs)) {
      try {
        return await fetchFromTimeline(catalog, other, at, request)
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
  const undecided = request.acceptLoss ?? false
  const branch = selectBranch(catalog, timeline, at, undecided)
  const history = historyOf(branch.content, { undecided })
  const options = { undecided, without: request.without ?? [] }

  const findingsAt = async (last: bigint, isEnd: boolean): Promise<Finding[]> => {
    const findings = branchFindings(catalog.history(timeline), branch, last)
    if (counterOf(last) > 0n) findings.push(...unconfirmedFinding(history, last))
    if (isEnd) {
      findings.push(...unrestorableFinding(history, 'warning'))
      findings.push(...(await endFindings(catalog, timeline, history, at.timeMs)))
    } else if (at.timeMs !== undefined && request.timeline === undefined) {
      findings.push(...(await skippedTimelineFindings(catalog, timeline, last, at.timeMs, request.signal)))
    }
    return findings
  }

  return retryWithoutDamaged(catalog, branch, options, async (readable, damage) => {
    const point = await selectPoint(repository, { history, readable, content: branch.content }, at, request)
    const { zxid, text } = point
    const isEnd = zxid === history.ranges.at(-1)?.toZxid && (at.zxid ?? at.beforeZxid ?? at.beforeDelete) === undefined
    if (isEnd) requireNewestManifest(catalog, history)

    const base = requireBase(readable, zxid, undecided)
    const pieces = readable.between(base.afterZxid, zxid)
    const snapshots = base.snapshot === null ? [] : [{ snapshot: base.snapshot, afterZxid: base.afterZxid }]
    const files = await materialize(repository, { snapshots, pieces }, request, request.readEarly)
    const last = pieces.at(-1)?.toZxid ?? base.afterZxid
    const findings = [
      ...damagedFindings(catalog, 'warning'),
      ...damage,
      ...(point.findings ?? []),
      ...(await findingsAt(last, isEnd)),
    ]
    return { ...files, timeline, history, base, zxid: last, text, findings }
  })
}

/** Throws as `requireRestorable` does, unless `acceptLoss` allows a fuzzy snapshot that ends at the zxid. */
function requireBase(history: History, zxid: bigint, acceptLoss: boolean): Base {
  const fuzzy = acceptLoss && history.baseOf(zxid) === undefined ? fuzzyBase(history, zxid) : undefined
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
  const branch = branchAt(catalog.branches(timeline), end, false)
  const history = historyOf(branch.content)
  const wanted = history
    .between(fromZxid - 1n, request.toZxid ?? history.headZxid!)
    .filter(({ log }) => log.maxMs >= sinceMs && log.minMs <= untilMs)
  const after = (wanted[0]?.fromZxid ?? 1n) - 1n
  const last = wanted.at(-1)?.toZxid ?? 0n
  return retryWithoutDamaged(catalog, branch, { undecided: false, without: [] }, async (readable, damage) => {
    const lost = wanted.find((piece) => readable.reachFrom(piece.fromZxid - 1n) < piece.toZxid)
    if (lost !== undefined) throw new ZkopsError('refused.not-restorable', `cannot read ${hex64(lost.fromZxid)}`)
    const base = request.snapshot && wanted.length > 0 ? readable.baseOf(after) : undefined
    const snapshots = base?.snapshot ? [{ snapshot: base.snapshot, afterZxid: base.afterZxid }] : []
    const pieces = readable.between(base?.afterZxid ?? after, last)
    const files = await materialize(catalog.repository, { snapshots, pieces }, request)
    const inRange = historyFindings(history, discardedOf(catalog, timeline, history)).filter(
      ({ zxid }) => zxid !== undefined && after <= zxid && zxid <= last,
    )
    const omitted =
      request.timeline === undefined && request.toZxid === undefined
        ? omittedFindings(catalog, timeline, branch, sinceMs)
        : []
    return { ...files, timeline, findings: [...damagedFindings(catalog, 'warning'), ...damage, ...inRange, ...omitted] }
  })
}

/** The point in time that selects the timeline and the branch of a range. */
function endOfRange({ fromZxid, toZxid, untilMs }: RangeRequest): PointInTime {
  const zxid = toZxid ?? fromZxid
  if (zxid !== undefined) return { zxid }
  return untilMs === undefined ? {} : { timeMs: untilMs }
}

/** After this many damaged objects, listing the store once is faster than retrying for each missing object. */
const LIST_AFTER_ERRORS = 3

/** Retries `work`, excluding each object found to be damaged, until it succeeds or requires a damaged object. */
async function retryWithoutDamaged<T>(
  catalog: Catalog,
  { content, isMixed }: Branch,
  options: { readonly undecided: boolean; readonly without: readonly string[] },
  work: (readable: History, damage: readonly Finding[]) => Promise<T>,
): Promise<T> {
  const without = new Set(options.without)
  const errors: ZkopsError[] = []
  const damage: Finding[] = []
  const warn = (message: string): void => {
    damage.push(backupFinding('backup.damaged-object', 'warning', `${message}; other objects were used`))
  }

  const exclude = async (error: ZkopsError): Promise<void> => {
    const key = error.file!.slice(catalog.repository.name('').length)
    if (!key.startsWith('timelines/') || without.has(key)) throw error
    without.add(key)
    warn(error.message)
    errors.push(error)
    if (errors.length !== LIST_AFTER_ERRORS) return
    const absent = (await absentKeys(catalog, content)).filter((other) => !without.has(other))
    for (const other of absent) without.add(other)
    if (absent.length > 0) warn(`the repository lacks ${plural(absent.length, 'more object')}`)
  }

  for (;;) {
    const readable = historyOf(content, { ...options, without })
    try {
      return await work(readable, damage)
    } catch (error) {
      if (!isCode(error, 'input.damaged-object')) throw explainRefusal(error, errors.at(-1), readable, isMixed)
      await exclude(error)
    }
  }
}

/** Attributes a refusal to the last damaged object or to mixed branches. Any other error is returned unchanged. */
function explainRefusal(error: unknown, last: ZkopsError | undefined, readable: History, isMixed: boolean): unknown {
  if (last !== undefined && isCode(error, 'refused.not-restorable', 'refused.not-deleted')) {
    return new ZkopsError(last.code, last.message, { file: last.file, hint: rangesHint(readable) })
  }
  if (isMixed && isCode(error, 'refused.not-restorable')) {
    return new ZkopsError(error.code, `${error.message}; ${MIXED_TEXT}`, {
      hint: 'Run "zkops backup create" on a member, or restore a point of the abandoned branch that "zkops backup ls" lists.',
    })
  }
  return error
}

async function absentKeys({ repository }: Catalog, { snapshots, logs }: TimelineContent): Promise<string[]> {
  const absent = new Set([...snapshots, ...logs].map(({ key }) => key))
  for await (const { key } of repository.store.list('timelines/')) absent.delete(key)
  return [...absent]
}

function fuzzyBase({ snapshots }: History, zxid: bigint): Base | undefined {
  const snapshot = snapshots.findLast(({ endZxid }) => endZxid === zxid)
  return snapshot && { snapshot, afterZxid: snapshot.zxid, fromZxid: zxid, toZxid: zxid }
}

/** Fails if the newest manifest is unreadable, because the other manifests would not yield the latest backup. */
function requireNewestManifest({ damaged, manifests }: Catalog, history: History): void {
  const withData = [...manifests].filter(([, { logs, snapshots }]) => logs.length + snapshots.length > 0)
  const newest =
    withData
      .map(([key]) => key)
      .sort()
      .at(-1) ?? ''
  for (const [key, { code, message, file }] of damaged) {
    if (/\.(create|archive)\.json$/.test(key) && key > newest) {
      throw new ZkopsError(code, message, { file, hint: rangesHint(history) })
    }
  }
}
