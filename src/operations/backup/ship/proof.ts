/*
 * Decides whether a chain of a source may be stored on a timeline. It reads no file and no clock.
 *
 * A record has exactly one history, so a common record implies the same history up to it. In an ensemble, the rest of
 * its epoch is also the same, because an epoch has one leader. On a standalone server, so is the rest of its log, as
 * every start opens a new log. Stored data that a replay could join to the chain must be covered by one of these rules.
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
  /** The zxids of the snapshots in the chain, and the metadata of those that were read. */
  readonly names: readonly bigint[]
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
  const stats = snapshots.flatMap(({ marks }) => marks)
  const zxidsOf = (marks: Chain['marks'], ...verdicts: string[]): bigint[] =>
    marks.filter((mark) => verdicts.includes(storedMarks.compare(mark))).map(({ zxid }) => zxid)
  const commonZxids = zxidsOf(chain.marks, 'same')
  const terms = new Set(isStandalone ? [] : zxidsOf([...chain.marks, ...stats], 'same').map(epochOf))
  const comparison = {
    subject,
    content,
    storedMarks,
    history,
    commonZxids,
    lastCommonZxid: commonZxids.reduce(maxOf, 0n),
    terms,
  }
  const head = locateHead(comparison)

  const conflicts = [
    ...zxidsOf([...chain.marks, ...stats], 'different'),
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
    common: lastBeforeConflict([...commonZxids, ...zxidsOf(stats, 'same', 'fits')]),
    terms,
    isBehind: head.isBehind,
    isNew: head.isNew,
  }
}

/** Whether a zxid is known to denote the same transaction on both sides. */
function isProven({ lastCommonZxid, terms }: Comparison, zxid: bigint): boolean {
  return zxid <= lastCommonZxid || terms.has(epochOf(zxid))
}

function locateHead(comparison: Comparison): Head {
  const { content, storedMarks, history, lastCommonZxid, terms } = comparison
  const { chain, isStandalone, position } = comparison.subject
  const headZxid = chain.toZxid
  const hasRecords = chain.runs.length > 0

  const isLogged = storedMarks.logsAt(headZxid).length > 0
  const sharesLastLog = hasRecords && lastCommonZxid >= chain.logZxid
  const isCovered = isLogged && (isProven(comparison, headZxid) || sharesLastLog)

  const isSnapshotKnown = !hasRecords && (isLogged || content.snapshots.some(({ zxid }) => zxid === headZxid))
  const isExpired =
    headZxid < content.floorZxid && terms.has(epochOf(headZxid)) && headZxid <= history.confirmedIn(headZxid)
  const isKnown = isCovered || isSnapshotKnown || isExpired
  const isNew = headZxid > 0n && lastCommonZxid < headZxid && !isKnown

  const timelineEnd = [history.headZxid ?? 0n, ...history.links.map(({ start }) => start)].reduce(maxOf)
  const reachedZxid = position === undefined ? headZxid : progressOf(position)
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
  { subject: { chain, names }, content: { floorZxid }, history, commonZxids }: Comparison,
  head: Head,
): boolean {
  const hasUnstoredRecords = !head.isLogged && chain.runs.length > 0 && chain.toZxid >= floorZxid
  if (!head.isNew && !hasUnstoredRecords) return false
  const areSnapshotsExpired = floorZxid > 0n && names.every((zxid) => zxid < floorZxid)
  if (!areSnapshotsExpired) return false
  return !history.bases.some((base) => !base.snapshot?.detached && commonZxids.some((zxid) => isIn(base, zxid)))
}

/** Whether a replay could join the chain to a stored object that is not known to be on the same branch. */
function hasUnprovenJoin(comparison: Comparison, { isCovered }: Head): boolean {
  const { content, storedMarks } = comparison
  const { chain, snapshots } = comparison.subject
  if (chain.runs.length === 0) return false
  const isUnprovenStored = (zxid: bigint): boolean => storedMarks.logsAt(zxid).length > 0 && !isProven(comparison, zxid)
  // A log that ends at the chain's own snapshot is not joined to it, because a replay starts from that snapshot.
  const start = contains(chain.runs, chain.fromZxid) ? chain.fromZxid - 1n : chain.fromZxid + 1n
  const ends = chain.runs.flatMap(({ toZxid }) => (toZxid === chain.toZxid && isCovered ? [] : [toZxid + 1n]))
  const isForeign = ({ zxid, detached, tree }: TimelineContent['snapshots'][number]): boolean => {
    if (detached || zxid <= 0n) return false
    const touchesChain = chain.runs.some((run) => run.fromZxid - 1n <= zxid && zxid <= run.toZxid)
    if (!touchesChain || isProven(comparison, zxid)) return false
    if (snapshots.some((snapshot) => snapshot.zxid === zxid)) return false
    const hasSameTree = chain.marks.some((mark) => mark.tree === tree && (mark.zxid === zxid || counterOf(zxid) === 0n))
    return !hasSameTree
  }

  const joinsAtStart = isUnprovenStored(start) && !isCovered
  return joinsAtStart || ends.some(isUnprovenStored) || content.snapshots.some(isForeign)
}
