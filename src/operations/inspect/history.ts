/*
 * Reconstructs application history. A lock's holder depends on earlier waiters, so the replay starts from a known
 * state: an empty tree or the oldest usable snapshot. After a gap in the logs, it resumes at the next snapshot.
 */

import type { Kind } from '../../apps/detect.ts'
import type { AppEvent } from '../../apps/history/events.ts'
import { LockCounter, type LockTotals } from '../../apps/history/lock-totals.ts'
import { type Replay, startReplay } from '../../apps/history/replay.ts'
import type { Tracker } from '../../apps/history/tracker.ts'
import { trackersFor } from '../../apps/history/trackers.ts'
import { Report } from '../../apps/report.ts'
import { findSnapshots } from '../../datadir/data-files.ts'
import { readLogHistory } from '../../datadir/history/read-history.ts'
import { highestReflectedZxid } from '../../datadir/read/restore.ts'
import type { DataInput } from '../../datadir/resolve/input.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import { follows } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { noProgress } from '../../support/progress.ts'
import { isWithin } from '../../support/znode-path.ts'
import { type OfflineTree, openOfflineTree } from '../../znodes/offline.ts'

export interface HistoryOptions {
  readonly sinceMs: number | undefined
  /** The number of events to keep, counted from the newest. */
  readonly limit: number
  /** Selects applications by path, in addition to the root. */
  readonly includes?: (path: string) => boolean
}

interface HistoryScope extends HistoryOptions {
  readonly kind: Kind | undefined
  readonly root: string | undefined
  readonly toZxid: bigint | null
}

export interface History {
  /** @description The first transaction that was replayed; null if there is none. */
  readonly fromZxid: bigint | null
  readonly toZxid: bigint | null
  /** @description Oldest first. Includes applications that no longer exist at the point in time shown. */
  readonly events: readonly AppEvent[]
  /** @description The number of older events beyond --limit. */
  readonly omitted: Count
  /** @description Totals for each lock, including the omitted events. */
  readonly locks: readonly LockTotals[]
}

interface HistoryResult {
  readonly history: History
  readonly findings: readonly Finding[]
  readonly complete: boolean
}

/** Throws `input.no-logs` if the input has no transaction logs. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The inner loop runs for every transaction, and must await only where a gap starts a new segment.
export async function readHistory(tree: DataInput, scope: HistoryScope): Promise<HistoryResult> {
  const { location, logs: logLocations } = tree
  if (logLocations.length === 0) {
    throw new ZkopsError('input.no-logs', `cannot show a history: no transaction logs found for ${location}`, {
      hint: 'Pass the data directory, and the log directory with --log-dir if it is separate.',
    })
  }

  const report = new Report()
  const trackers = trackersFor(scope.kind, scope.root)
  const events = eventCollector(scope)
  const findings: Finding[] = []
  const range: { fromZxid: bigint | null; toZxid: bigint | null } = { fromZxid: null, toZxid: null }
  const lastZxid = scope.toZxid ?? undefined
  let segment: Segment | undefined
  let complete = true
  for await (const part of readLogHistory({ ...tree, logPaths: logLocations }, { toZxid: lastZxid })) {
    if (part.kind === 'end') {
      findings.push(...part.findings.filter(({ code }) => code !== 'story.repeated'))
      complete &&= part.readable
      continue
    }
    const gapSet = new Set(part.gapRows)
    for (let row = 0; row < part.count; row++) {
      const zxid = zxidAt(part, row)
      if (lastZxid !== undefined && zxid > lastZxid) break
      // A gap that ends at or before the segment's snapshot has no effect.
      if (segment === undefined || (gapSet.has(row) && !follows(segment.after, zxid))) {
        complete &&= range.toZxid === null
        const start = await startingTree(tree, zxid, lastZxid)
        segment = await startSegment(start, zxid, startReplay(trackers, events.add), report)
      }
      if (zxid <= segment.after) continue
      segment.replay.apply(txnAt(part, row))
      range.fromZxid ??= zxid
      range.toZxid = zxid
    }
  }
  const history = { ...range, ...events.result() }
  if (history.omitted > 0) report.add('inspect.history-omitted', 'info', `${history.omitted} older events are omitted`)
  return { history, findings: [...findings, ...report.findings()], complete }
}

interface Segment {
  readonly replay: Replay
  /** Transactions up to this zxid are skipped. */
  readonly after: bigint
}

type Start = OfflineTree | 'empty' | 'none'

const NEVER = 2n ** 63n

async function startSegment(start: Start, first: bigint, replay: Replay, report: Report): Promise<Segment> {
  if (start === 'empty') return { replay, after: 0n }
  const after = start === 'none' ? NEVER : start.zxid!
  if (start !== 'none') await replay.seed(start)
  if (after >= first) {
    const skipped = start === 'none' ? `from ${hex64(first)} on` : `from ${hex64(first)} to ${hex64(after)}`
    const message = `the history omits the transactions ${skipped}: no usable snapshot precedes them`
    report.add('inspect.history-start', start === 'none' ? 'warning' : 'info', message, { zxid: first })
  }
  return { replay, after }
}

/** The oldest consistent tree from which the logs, starting at `first`, can be replayed. */
async function startingTree(tree: DataInput, first: bigint, last = NEVER): Promise<Start> {
  if (follows(null, first)) return 'empty'
  const options = { ...tree, progress: noProgress }
  const usable = (await findSnapshots(tree.location).catch(ignoreInputError)) ?? []
  const snapshots = usable
    .filter(({ nameZxid }) => nameZxid !== null && follows(nameZxid, first) && nameZxid <= last)
    .sort((a, b) => Number(a.nameZxid! - b.nameZxid!))
  for (const { file } of snapshots) {
    const only = { kind: 'file', location: file, logDir: undefined, at: undefined } as const
    const snapshotTree = await openOfflineTree({ ...options, ...only }).catch(ignoreInputError)
    if (snapshotTree === undefined) continue
    // A fuzzy snapshot is consistent only once the transactions that it overlaps have been replayed.
    const reach = highestReflectedZxid({ ...snapshotTree.snapshot!, zxid: snapshotTree.zxid! })
    if (reach <= snapshotTree.zxid!) return snapshotTree
    const replayed = await openOfflineTree({ ...options, at: { zxid: reach } }).catch(ignoreInputError)
    if (replayed !== undefined) return replayed
  }
  return 'none'
}

function ignoreInputError(error: unknown): undefined {
  if (error instanceof ZkopsError && error.code.startsWith('input.') && !isCode(error, 'input.too-large')) return
  throw error
}

interface EventCollector {
  add(event: AppEvent, tracker: Tracker): void
  result(): Pick<History, 'events' | 'omitted' | 'locks'>
}

/** Events are kept beyond the limit, to replace those of applications that are not confirmed. */
const MIN_RESERVE_EVENTS = 500

/** Retains the newest events. They are filtered last, because a tracker can confirm an application only at the end. */
function eventCollector(scope: HistoryScope): EventCollector {
  const { limit } = scope
  const reserve = limit + MIN_RESERVE_EVENTS
  const counter = new LockCounter()
  const counts = new Map<Tracker, Map<string, number>>()
  let kept: { readonly event: AppEvent; readonly tracker: Tracker }[] = []
  let lockTracker: Tracker | undefined
  const confirms = (tracker: Tracker, path: string): boolean => tracker.confirms?.(path) ?? true
  return {
    add(event, tracker) {
      if (!isInScope(event, scope)) return
      if (event.role === 'holder') {
        lockTracker = tracker
        counter.add(event)
      }
      const byPath = counts.get(tracker) ?? new Map<string, number>()
      counts.set(tracker, byPath.set(event.path, (byPath.get(event.path) ?? 0) + 1))
      kept.push({ event, tracker })
      if (kept.length > limit + 2 * reserve) kept = kept.slice(-(limit + reserve))
    },
    result() {
      const confirmed = kept.filter(({ event, tracker }) => confirms(tracker, event.path)).map(({ event }) => event)
      const events = confirmed.slice(Math.max(0, confirmed.length - limit))
      let total = 0
      for (const [tracker, byPath] of counts) {
        for (const [path, count] of byPath) {
          if (confirms(tracker, path)) total += count
        }
      }
      const locks = counter.totals().filter(({ path }) => confirms(lockTracker!, path))
      return { events, omitted: total - events.length, locks }
    },
  }
}

function isInScope(event: AppEvent, { kind, root = '/', sinceMs, includes }: HistoryScope): boolean {
  if (kind !== undefined && event.kind !== kind) return false
  if (!isWithin(event.path, root) || includes?.(event.path) === false) return false
  const isTooOld = sinceMs !== undefined && (event.time?.getTime() ?? 0) < sinceMs
  return !isTooOld
}
