/*
 * Reconstructs application history. A lock's holder depends on earlier waiters, so the replay starts from a known
 * state: an empty tree or the oldest usable snapshot. After a gap in the logs, it resumes at the next snapshot.
 */

import type { AppEvent } from '../../apps/history/events.ts'
import type { LockTotals } from '../../apps/history/lock-totals.ts'
import { type Replay, startReplay } from '../../apps/history/replay.ts'
import { trackersFor } from '../../apps/history/trackers.ts'
import { Report } from '../../apps/report.ts'
import { findSnapshots } from '../../datadir/data-files.ts'
import { readLogHistory } from '../../datadir/history/read-history.ts'
import { highestReflectedZxid } from '../../datadir/read/restore-candidates.ts'
import type { DataInput } from '../../datadir/resolve/input.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import { follows } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { ignoreCodes, isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { noProgress } from '../../support/progress.ts'
import { type OfflineTree, openOfflineTree } from '../../znodes/offline.ts'
import { EventCollector, type HistoryScope } from './event-collector.ts'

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

export interface HistoryResult {
  readonly history: History
  readonly findings: readonly Finding[]
  readonly complete: boolean
}

/** Throws `input.no-logs` if the input has no transaction logs. */
// biome-ignore lint/complexity/noExcessiveCognitiveComplexity: The inner loop runs for every transaction, and must await only where a gap starts a new segment.
export async function readHistory(input: DataInput, scope: HistoryScope): Promise<HistoryResult> {
  const { location, logs: logLocations } = input
  if (logLocations.length === 0) {
    throw new ZkopsError('input.no-logs', `cannot show a history: no transaction logs found for ${location}`, {
      hint: 'Pass the data directory, and the log directory with --log-dir if it is separate.',
    })
  }

  const report = new Report()
  const trackers = trackersFor(scope.kind, scope.root)
  const events = new EventCollector(scope)
  const findings: Finding[] = []
  const range: { fromZxid: bigint | null; toZxid: bigint | null } = { fromZxid: null, toZxid: null }
  const lastZxid = scope.toZxid ?? undefined
  let segment: Segment | undefined
  let complete = true
  for await (const part of readLogHistory({ ...input, logPaths: logLocations }, { toZxid: lastZxid })) {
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
        const interruptsReplay = range.toZxid !== null
        if (interruptsReplay) complete = false
        const start = await startingTree(input, zxid, lastZxid)
        segment = await startSegment(start, zxid, startReplay(trackers, events.add.bind(events)), report)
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

/** A run of transactions without a gap, which is replayed from one known tree. */
interface Segment {
  readonly replay: Replay
  /** Transactions up to this zxid are skipped. */
  readonly after: bigint
}

/** `empty`: the logs begin with the first transaction. `none`: no snapshot is usable. */
type Start = OfflineTree | 'empty' | 'none'

/** Above every zxid, so a segment that starts after it replays nothing. */
const BEYOND_ALL_ZXIDS = 2n ** 63n

async function startSegment(start: Start, firstZxid: bigint, replay: Replay, report: Report): Promise<Segment> {
  if (start === 'empty') return { replay, after: 0n }
  const reportSkipped = (severity: 'warning' | 'info', range: string): void => {
    const message = `the history omits the transactions ${range}: no usable snapshot precedes them`
    report.add('inspect.history-start', severity, message, { zxid: firstZxid })
  }
  if (start === 'none') {
    reportSkipped('warning', `from ${hex64(firstZxid)} on`)
    return { replay, after: BEYOND_ALL_ZXIDS }
  }

  const after = start.zxid!
  await replay.seed(start)
  if (after >= firstZxid) reportSkipped('info', `from ${hex64(firstZxid)} to ${hex64(after)}`)
  return { replay, after }
}

/** The oldest consistent tree from which the logs, starting at `firstZxid`, can be replayed. */
async function startingTree(input: DataInput, firstZxid: bigint, lastZxid = BEYOND_ALL_ZXIDS): Promise<Start> {
  const isFirstTransaction = follows(null, firstZxid)
  if (isFirstTransaction) return 'empty'
  const options = { ...input, progress: noProgress }
  const allSnapshots = (await findSnapshots(input.location).catch(ignoreInputError)) ?? []
  const snapshots = allSnapshots
    .filter(({ nameZxid }) => nameZxid !== null && follows(nameZxid, firstZxid) && nameZxid <= lastZxid)
    .sort((a, b) => Number(a.nameZxid! - b.nameZxid!))
  for (const { file } of snapshots) {
    const snapshotOnly = { kind: 'file', location: file, logDir: undefined, at: undefined } as const
    const snapshotTree = await openOfflineTree({ ...options, ...snapshotOnly }).catch(ignoreInputError)
    if (snapshotTree === undefined) continue
    // A fuzzy snapshot is consistent only once the transactions that it overlaps have been replayed.
    const reach = highestReflectedZxid({ ...snapshotTree.snapshot!, zxid: snapshotTree.zxid! })
    if (reach <= snapshotTree.zxid!) return snapshotTree
    const replayedTree = await openOfflineTree({ ...options, at: { zxid: reach } })
      .catch(ignoreCodes('refused.not-reached'))
      .catch(ignoreInputError)
    if (replayedTree !== undefined) return replayedTree
  }
  return 'none'
}

/** An unusable snapshot is skipped in favor of the next one. Exceeding a size limit is still an error. */
function ignoreInputError(error: unknown): undefined {
  if (error instanceof ZkopsError && error.code.startsWith('input.') && !isCode(error, 'input.too-large')) return
  throw error
}
