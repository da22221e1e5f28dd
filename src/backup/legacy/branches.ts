/*
 * Splits a timeline written by an earlier zkops release into branches. Those releases could miss a rollback, or later
 * back up a member that still had the rolled-back data.
 */
import { epochOf } from '../../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../../support/bigint.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import type { Catalog } from '../catalog.ts'
import { type LogEntry, lastTimeOf, lastZxidOf, type Mark, type Rollback, type SnapshotEntry } from '../format.ts'
import { historyOf } from '../history.ts'
import { beforeLink, confirmationsOf, discardsZxid, resolveLinks, type TimelineContent } from '../links.ts'
import { marksOf, StoredMarks } from '../marks.ts'
import { contains, spanOf } from '../spans.ts'

export interface Branch {
  readonly content: TimelineContent
  /** Restore points up to this zxid are also on the next branch. Zero if that is unknown. */
  readonly forkZxid: bigint
  /** When the next branch began. Infinite for the current branch. */
  readonly untilMs: number
  /** Whether the branch shares zxids with the previous one, so that its own first transactions were never stored. */
  readonly isMixed: boolean
}

const minTime = (a: number, b: number): number => Math.min(a, b)
const entriesOf = ({ snapshots, logs }: TimelineContent): (LogEntry | SnapshotEntry)[] => [...snapshots, ...logs]

/** The branches from the oldest to the current one. `rollbacksMs` are times at which a new branch is known to exist. */
export function branchesOf(entireTimeline: TimelineContent, rollbacksMs: readonly number[]): Branch[] {
  const branches: Branch[] = []
  let content = entireTimeline
  // Each round splits off the objects before the next rollback, and continues with the rest.
  for (;;) {
    const untilMs = firstRollbackTime(content, rollbacksMs)
    const isCurrent = untilMs === Infinity
    const branchContent = isCurrent ? content : filterContent(content, (entry) => lastTimeOf(entry) < untilMs)
    const isMixed = content !== entireTimeline
    branches.push(...findDiscardedBranches(branchContent), { content: branchContent, forkZxid: 0n, untilMs, isMixed })
    if (isCurrent) return branches
    content = filterContent(content, (entry) => lastTimeOf(entry) >= untilMs)
  }
}

/** The earliest recorded or detected rollback that has objects on both sides. Infinite if there is none. */
function firstRollbackTime(content: TimelineContent, rollbacksMs: readonly number[]): number {
  let firstMs = Infinity
  let lastMs = 0
  for (const entries of [content.snapshots, content.logs]) {
    for (const entry of entries) {
      firstMs = Math.min(firstMs, lastTimeOf(entry))
      lastMs = Math.max(lastMs, lastTimeOf(entry))
    }
  }
  return [...rollbacksMs, ...conflictTimes(content)]
    .filter((timeMs) => firstMs < timeMs && timeMs <= lastMs)
    .reduce(minTime, Infinity)
}

/** A link that discards confirmed transactions shows that the ensemble lost them, so each such link ends a branch. */
function findDiscardedBranches(content: TimelineContent): Branch[] {
  const confirmedZxids = confirmationsOf(content)
  return resolveLinks(content)
    .filter((link) => confirmedZxids.some((zxid) => discardsZxid(link, zxid)))
    .map((link) => {
      // The branch ends with the first transaction after the link. The default must be finite, because an infinite end
      // marks the current branch.
      let untilMs = Number.MAX_SAFE_INTEGER
      for (const entry of entriesOf(content)) {
        for (const { zxid, timeMs } of marksOf(entry)) if (zxid > link.start) untilMs = Math.min(untilMs, timeMs)
      }
      return { content: beforeLink(content, link), forkZxid: link.after, untilMs, isMixed: false }
    })
}

/** The times of the transactions in snapshots that contradict older objects. */
function conflictTimes({ snapshots, logs }: TimelineContent): number[] {
  // A `compared` snapshot was checked against the timeline before it was stored, so it cannot conflict.
  if (snapshots.every(({ compared }) => compared)) return []
  const logMarks = new StoredMarks({ logs, snapshots: [] })
  const times: number[] = []
  // A transaction cannot be newer than the write time of a snapshot with a higher zxid.
  let earliestWrittenMs = Infinity
  const contradictsObjects = ({ zxid, timeMs }: Mark): boolean => {
    const coveringLogs = logMarks.logsAt(zxid)
    return coveringLogs.length > 0 ? coveringLogs.some(({ maxMs }) => maxMs < timeMs) : earliestWrittenMs < timeMs
  }

  const newestFirst = snapshots.toSorted((a, b) => ascending(b.endZxid, a.endZxid) || b.writtenMs - a.writtenMs)
  for (const snapshot of newestFirst) {
    if (!snapshot.compared) times.push(...snapshot.marks.filter(contradictsObjects).map(({ timeMs }) => timeMs))
    earliestWrittenMs = Math.min(earliestWrittenMs, snapshot.writtenMs)
  }
  return times
}

/** Keeps the objects that pass `test`, and the links between their epochs. At least one object must pass. */
function filterContent(content: TimelineContent, test: (entry: LogEntry | SnapshotEntry) => boolean): TimelineContent {
  const keptContent = { ...content, snapshots: content.snapshots.filter(test), logs: content.logs.filter(test) }
  const epochs = entriesOf(keptContent).map((entry) => epochOf(lastZxidOf(entry)))
  const lowestEpoch = epochs.reduce(minOf)
  const highestEpoch = epochs.reduce(maxOf)
  return { ...keptContent, links: content.links.filter(({ epoch }) => epoch > lowestEpoch && epoch <= highestEpoch) }
}

/** The current branch, unless the point exists only on an abandoned one. `undecided` lets a zxid select undecided proposals. */
export function branchAt(
  branches: readonly Branch[],
  pointInTime: PointInTime,
  { undecided }: { readonly undecided: boolean },
): Branch {
  const currentBranch = branches.at(-1)!
  const zxid = pointInTime.zxid ?? pointInTime.beforeZxid
  if (branches.length === 1) return currentBranch
  if (zxid === undefined) {
    return branches.find(({ untilMs }) => (pointInTime.timeMs ?? Infinity) < untilMs) ?? currentBranch
  }
  // Transactions that were wrongly appended to another branch belong to the mixed branch, even if not restorable.
  const containsZxid = ({ content, isMixed }: Branch): boolean =>
    historyOf(content, { undecided }).baseOf(zxid) !== undefined ||
    (isMixed && contains(content.logs.map(spanOf), zxid))
  return branches.findLast(containsZxid) ?? currentBranch
}

/**
 * Uses a member's records (`marks`) to detect a rollback that the repository alone may not reveal. Two branches were
 * mixed if one record conflicts with the timeline, but a later one of the same epoch matches a legacy log.
 */
export function findMixedBranches(catalog: Catalog, timeline: number, marks: readonly Mark[]): Rollback | undefined {
  const logs = catalog.content(timeline).logs.filter(({ compared }) => !compared)
  if (logs.length === 0 || catalog.rollbacks().some((rollback) => rollback.timeline === timeline)) return undefined
  const legacyMarks = new StoredMarks({ logs, snapshots: [] })
  const timelineMarks = new StoredMarks(catalog.content(timeline))
  const firstConflict = marks.find((mark) => timelineMarks.compare(mark) === 'different')
  if (firstConflict === undefined) return undefined

  const isAppended = (mark: Mark): boolean =>
    mark.zxid > firstConflict.zxid &&
    epochOf(mark.zxid) === epochOf(firstConflict.zxid) &&
    legacyMarks.compare(mark) === 'same'
  return marks.some(isAppended) ? { timeline, timeMs: firstConflict.timeMs } : undefined
}
