/*
 * Decides whether a chain of a source may be stored on a timeline. It reads no file and no clock.
 *
 * A record has exactly one history, so a common record implies the same history up to it. In an ensemble, the rest of
 * its epoch is also the same, because an epoch has one leader. On a standalone server, so is the rest of its log, as
 * every start opens a new log. Stored data that a replay could join to the chain must be covered by one of these rules.
 *
 * A chain is a contiguous part of the source's history, and a run is a range of consecutive zxids in it. A mark
 * identifies a transaction by its zxid, time and hashes. Stored objects that end below `floorZxid` have expired.
 *
 * After each manifest, a writer reads those of the others, and withdraws its own if they conflict.
 */

import type { Position } from '../../../backup/format.ts'
import { type History, historyOf } from '../../../backup/history.ts'
import type { TimelineContent } from '../../../backup/links.ts'
import { StoredMarks } from '../../../backup/marks.ts'
import { contains } from '../../../backup/spans.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { type Chain, isIn } from './chains.ts'
import { laggingConflicts, lostCommits, progressOf, restartConflicts, treeConflicts } from './conflicts.ts'
import type { SnapshotFacts } from './snapshot.ts'

export interface Subject {
  readonly chain: Chain
  /** The zxids in the file names of the chain's snapshots. */
  readonly names: readonly bigint[]
  /** The metadata of those snapshots that were read. */
  readonly snapshots: readonly SnapshotFacts[]
  readonly isStandalone: boolean
  /** The member's position, if this is its newest chain. */
  readonly position: Position | undefined
}

export interface Proof {
  readonly verdict: 'continues' | 'unproven' | 'diverges'
  /** The first zxid that is known to differ. */
  readonly conflict: bigint | undefined
  /** The zxid of the last common record before the conflict, or zero. */
  readonly agreed: bigint
  /** Like `agreed`, but the stats in snapshots also count as evidence. Zero if the histories have nothing in common. */
  readonly common: bigint
  /** The epochs in which the chain and the timeline had the same leader. */
  readonly terms: ReadonlySet<bigint>
  /** The timeline has advanced past the chain. */
  readonly isBehind: boolean
  /** The timeline does not have the end of the chain. */
  readonly isNew: boolean
}

/** A chain and a timeline, with the records that they have in common. */
export interface Comparison {
  readonly subject: Subject
  readonly content: TimelineContent
  readonly storedMarks: StoredMarks
  readonly history: History
  /** The zxids of the common records. */
  readonly commonZxids: readonly bigint[]
  /** The highest of them, or zero. */
  readonly lastCommonZxid: bigint
  /** The epochs in which both had the same leader. */
  readonly terms: Proof['terms']
}

/** How the end of a chain relates to the timeline. */
export interface Head extends Pick<Proof, 'isNew' | 'isBehind'> {
  /** A stored log has a record with its zxid. */
  readonly isLogged: boolean
  /** That record is known to be the same transaction. */
  readonly isCovered: boolean
}

export function prove(subject: Subject, content: TimelineContent): Proof {
  const { chain, snapshots, isStandalone } = subject
  const storedMarks = new StoredMarks(content)
  const history = historyOf(content)
  const statMarks = snapshots.flatMap(({ marks }) => marks)
  const zxidsWithVerdict = (marks: Chain['marks'], ...verdicts: string[]): bigint[] =>
    marks.filter((mark) => verdicts.includes(storedMarks.compare(mark))).map(({ zxid }) => zxid)
  const commonZxids = zxidsWithVerdict(chain.marks, 'same')
  const sharedEpochs = new Set(
    isStandalone ? [] : zxidsWithVerdict([...chain.marks, ...statMarks], 'same').map(epochOf),
  )
  const comparison = {
    subject,
    content,
    storedMarks,
    history,
    commonZxids,
    lastCommonZxid: commonZxids.reduce(maxOf, 0n),
    terms: sharedEpochs,
  }
  const head = locateHead(comparison)

  const conflicts = [
    ...zxidsWithVerdict([...chain.marks, ...statMarks], 'different'),
    ...treeConflicts(comparison),
    ...lostCommits(comparison),
    ...restartConflicts(comparison),
    ...laggingConflicts(comparison, head),
  ]
  const conflict = conflicts.length === 0 ? undefined : conflicts.reduce(minOf)
  const lastBeforeConflict = (zxids: readonly bigint[]): bigint =>
    zxids.filter((zxid) => conflict === undefined || zxid < conflict).reduce(maxOf, 0n)

  return {
    verdict: conflict === undefined ? verdictWithoutConflict(comparison, head) : 'diverges',
    conflict,
    agreed: lastBeforeConflict(commonZxids),
    // The repository may have the creation of an old znode only inside a log.
    common: lastBeforeConflict([...commonZxids, ...zxidsWithVerdict(statMarks, 'same', 'fits')]),
    terms: sharedEpochs,
    isBehind: head.isBehind,
    isNew: head.isNew,
  }
}

/** Whether a zxid is known to denote the same transaction on both sides. */
function isProven({ lastCommonZxid, terms: sharedEpochs }: Comparison, zxid: bigint): boolean {
  return zxid <= lastCommonZxid || sharedEpochs.has(epochOf(zxid))
}

function locateHead(comparison: Comparison): Head {
  const { content, storedMarks, history, lastCommonZxid, terms: sharedEpochs } = comparison
  const { chain, isStandalone, position } = comparison.subject
  const headZxid = chain.toZxid
  const hasRecords = chain.runs.length > 0

  const isLogged = storedMarks.logsAt(headZxid).length > 0
  const sharesLastLog = hasRecords && lastCommonZxid >= chain.logZxid
  const isCovered = isLogged && (isProven(comparison, headZxid) || sharesLastLog)

  const isSnapshotKnown = !hasRecords && (isLogged || content.snapshots.some(({ zxid }) => zxid === headZxid))
  // The timeline once had this transaction as a committed one, so it is not new although its log has expired.
  const isExpired =
    headZxid < content.floorZxid && sharedEpochs.has(epochOf(headZxid)) && headZxid <= history.confirmedIn(headZxid)
  const isKnown = isCovered || isSnapshotKnown || isExpired
  const isNew = headZxid > 0n && lastCommonZxid < headZxid && !isKnown

  const timelineEnd = [history.headZxid ?? 0n, ...history.links.map(({ start }) => start)].reduce(maxOf)
  const reachedZxid = position === undefined ? headZxid : progressOf(position)
  // Members of one epoch follow the same leader, so only an older epoch counts as behind in an ensemble.
  const isBehind = isStandalone ? headZxid < timelineEnd : epochOf(reachedZxid) < epochOf(timelineEnd)
  return { isLogged, isCovered, isNew, isBehind }
}

function verdictWithoutConflict(comparison: Comparison, head: Head): Proof['verdict'] {
  const endsInUnprovenLog = head.isLogged && !head.isCovered && comparison.subject.chain.runs.length > 0
  const isUnproven = endsInUnprovenLog || hasUnprovenJoin(comparison, head) || lacksBase(comparison, head)
  return isUnproven ? 'unproven' : 'continues'
}

/** Whether expiry has removed the objects needed to verify an older chain, or its base snapshot. */
function lacksBase(
  { subject: { chain, names: snapshotZxids }, content: { floorZxid }, history, commonZxids }: Comparison,
  head: Head,
): boolean {
  const hasUnstoredRecords = !head.isLogged && chain.runs.length > 0 && chain.toZxid >= floorZxid
  if (!head.isNew && !hasUnstoredRecords) return false
  const areSnapshotsExpired = floorZxid > 0n && snapshotZxids.every((zxid) => zxid < floorZxid)
  if (!areSnapshotsExpired) return false

  // None of the chain's own snapshots will be stored, so a replay must reach the chain from a stored one.
  const replayableBases = history.bases.filter((base) => !base.snapshot?.detached)
  const reachesCommonRecord = replayableBases.some((base) => commonZxids.some((zxid) => isIn(base, zxid)))
  return !reachesCommonRecord
}

/** Whether a replay could join the chain to a stored object that is not known to be on the same branch. */
function hasUnprovenJoin(comparison: Comparison, { isCovered }: Head): boolean {
  const { content, storedMarks } = comparison
  const { chain } = comparison.subject
  if (chain.runs.length === 0) return false
  const isUnprovenStored = (zxid: bigint): boolean => storedMarks.logsAt(zxid).length > 0 && !isProven(comparison, zxid)

  // If the chain begins with a record, a stored log joins it at the preceding zxid. If it begins with a snapshot, a
  // replay starts there and ignores earlier logs, so a stored log joins it at the following zxid.
  const beginsWithRecord = contains(chain.runs, chain.fromZxid)
  const startJoinZxid = beginsWithRecord ? chain.fromZxid - 1n : chain.fromZxid + 1n
  if (isUnprovenStored(startJoinZxid) && !isCovered) return true

  // After a run, a replay continues with any stored log that has the next zxid. That is safe after a covered head.
  const openRuns = isCovered ? chain.runs.filter(({ toZxid }) => toZxid !== chain.toZxid) : chain.runs
  if (openRuns.some(({ toZxid }) => isUnprovenStored(toZxid + 1n))) return true

  return content.snapshots.some((snapshot) => isUnprovenBase(comparison, snapshot))
}

/** Whether a replay could apply the chain's records to a stored snapshot that may be from another branch. */
function isUnprovenBase(
  comparison: Comparison,
  { zxid, detached, tree }: TimelineContent['snapshots'][number],
): boolean {
  const { chain, snapshots } = comparison.subject
  // No log is replayed onto a detached snapshot, and zxid 0 precedes every branch.
  if (detached || zxid <= 0n) return false

  const isInOrJustBeforeRun = chain.runs.some((run) => run.fromZxid - 1n <= zxid && zxid <= run.toZxid)
  if (!isInOrJustBeforeRun || isProven(comparison, zxid)) return false

  const isAlsoOnSource = snapshots.some((snapshot) => snapshot.zxid === zxid)
  if (isAlsoOnSource) return false

  // No record has the zxid of an epoch's start, such as 0x500000000, so the tree digest of any record may match.
  const isEpochStart = counterOf(zxid) === 0n
  const hasSameTree = chain.marks.some((mark) => mark.tree === tree && (mark.zxid === zxid || isEpochStart))
  return !hasSameTree
}
