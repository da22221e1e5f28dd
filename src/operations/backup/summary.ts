/* The restorable ranges of a timeline, as the results of the backup commands report them. */

import type { Catalog } from '../../backup/catalog.ts'
import type { StoredObject } from '../../backup/format.ts'
import type { History } from '../../backup/history.ts'
import { discardedOf, type Gap, gapsOf } from '../../backup/history-findings.ts'
import { abandonedBranches } from '../../backup/legacy/branch-findings.ts'
import { liveTimelines } from '../../backup/live-timelines.ts'
import { rangesExcludingFailures, replayState, replaysOf } from '../../backup/replay-marks.ts'
import type { Span } from '../../backup/spans.ts'
import type { BackupStatus } from '../../backup/status.ts'
import { earliestTimeOf } from '../../backup/time-position.ts'
import type { Count, PositiveInt } from '../../support/json-types.ts'
import { mapConcurrent } from '../../support/pool.ts'

export interface RestorableRange extends Span {
  /** @description The earliest time that selects a point in the range; null for a tree that has never changed. */
  readonly fromTime: Date | null
  readonly toTime: Date | null
  /** @description The last zxid known to be committed. Later ones are logged, and are restored as a new leader would commit them. */
  readonly confirmedZxid: bigint
}

export interface TimelineSummary {
  readonly timeline: PositiveInt
  /** @description The timeline that this one branches from, after a restore or a rollback. */
  readonly parent: PositiveInt | null
  readonly forkZxid: bigint | null
  /** @description Whether it could be the timeline of the ensemble. "latest" needs --timeline if several are. */
  readonly live: boolean
  readonly ranges: readonly RestorableRange[]
  /** @description The newest point that a replay by a backup or an archiver has reached; null if none is recorded. */
  readonly replayedZxid: bigint | null
  /** @description Restorable points on this timeline that the ensemble lost in a rollback. */
  readonly abandoned: readonly RestorableRange[]
  readonly gaps: readonly Gap[]
  /** @description Archived proposals that a later leader did not keep, and that nothing confirms as committed. */
  readonly discarded: readonly Span[]
  /** @description Archived proposals of an earlier epoch. No backup shows whether the next leader kept them. */
  readonly undecided: readonly Span[]
  readonly snapshots: Count
  readonly logs: Count
  readonly bytes: Count
}

const PARALLEL_READS = 4

export async function summaryOf(
  catalog: Catalog,
  timeline: number,
  history: History,
  signal: AbortSignal,
  statuses: readonly BackupStatus[] = [],
): Promise<TimelineSummary> {
  const dateOf = (timeMs: number | null): Date | null => (timeMs === null ? null : new Date(timeMs))
  const rangesOf = (branchHistory: History, spans: readonly Span[]): Promise<RestorableRange[]> =>
    mapConcurrent(spans, PARALLEL_READS, async ({ fromZxid, toZxid }) => {
      const fromMs = await earliestTimeOf(branchHistory, fromZxid, catalog.repository, signal)
      const recordedMs = branchHistory.timeOf(toZxid)
      const toMs = recordedMs ? await earliestTimeOf(branchHistory, toZxid, catalog.repository, signal) : recordedMs
      return {
        fromZxid,
        toZxid,
        fromTime: dateOf(fromMs),
        toTime: dateOf(toMs),
        confirmedZxid: branchHistory.lastConfirmed(toZxid),
      }
    })
  const abandonedRanges = await Promise.all(
    abandonedBranches(catalog, timeline).map((branch) => rangesOf(branch.history, branch.ranges)),
  )
  const { parent, forkZxid } = catalog.timelines.find(({ id }) => id === timeline)!
  const { snapshots, logs } = catalog.content(timeline)
  const marks = replaysOf(catalog, timeline)
  // An archiver records its progress within one snapshot only in its status.
  const archiverMarks = statuses
    .filter((status) => status.timeline === timeline && status.live !== undefined)
    .map(({ zxid }) => ({ timeline, fromZxid: zxid, toZxid: zxid }))
  return {
    timeline,
    parent,
    forkZxid,
    live: liveTimelines(catalog).includes(timeline),
    ranges: await rangesOf(history, rangesExcludingFailures(history, marks)),
    replayedZxid: replayState(history, [...marks, ...archiverMarks]).replayedZxid ?? null,
    abandoned: abandonedRanges.flat(),
    gaps: gapsOf(history),
    discarded: discardedOf(catalog, timeline, history),
    undecided: history.undecided,
    snapshots: snapshots.length,
    logs: logs.length,
    bytes: sizeOf(snapshots) + sizeOf(logs),
  }
}

const sizeOf = (objects: readonly StoredObject[]): number => objects.reduce((sum, { size }) => sum + size, 0)
