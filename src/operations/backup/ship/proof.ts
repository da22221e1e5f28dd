/*
 * Decides whether a chain of a source may be stored on a timeline. It reads no file and no clock.
 *
 * A record has exactly one history, so a common record implies the same history up to it. In an ensemble, the rest of
 * its epoch is also the same, because an epoch has one leader. On a standalone server, so is the rest of its log, as
 * every start opens a new log. Stored data that a replay could join to the chain must be covered by one of these rules.
 */
import type { Position } from '../../../backup/format.ts'
import { type History, historyOf } from '../../../backup/history.ts'
import {
  confirmationsOf,
  discardsZxid,
  type Link,
  linkKey,
  linkOf,
  loggedByMajority,
  memberOf,
  type TimelineContent,
} from '../../../backup/links.ts'
import { StoredMarks } from '../../../backup/marks.ts'
import { contains } from '../../../backup/spans.ts'
import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'
import { type Chain, isIn } from './chains.ts'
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

/** Every create, change and deletion leaves its zxid in a stat, so this never decreases along a history. */
const lastChangeOf = ({ applied }: SnapshotFacts): bigint => applied.at(-1)?.zxid ?? 0n
/** A sort key for members that accounts for both their last zxid and the epoch that they have joined. */
export const progressOf = ({ zxid, epoch }: Position): bigint => maxOf(zxid, BigInt(epoch) << 32n)

/** A chain and a timeline, with the records that they have in common. */
interface Comparison {
  readonly subject: Subject
  readonly content: TimelineContent
  readonly stored: StoredMarks
  readonly history: History
  /** The zxids of the common records. */
  readonly same: readonly bigint[]
  /** The highest of them, or zero. */
  readonly matched: bigint
  readonly terms: Proof['terms']
}

/** How the end of a chain relates to the timeline. */
interface Head extends Pick<Proof, 'isNew' | 'isBehind'> {
  /** A stored log has a record with its zxid. */
  readonly isLogged: boolean
  /** That record is known to be the same transaction. */
  readonly isCovered: boolean
}

export function prove(subject: Subject, content: TimelineContent): Proof {
  const { chain, snapshots, isStandalone } = subject
  const stored = new StoredMarks(content)
  const history = historyOf(content)
  const stats = snapshots.flatMap(({ marks }) => marks)
  const zxidsOf = (marks: Chain['marks'], ...verdicts: string[]): bigint[] =>
    marks.filter((mark) => verdicts.includes(stored.compare(mark))).map(({ zxid }) => zxid)
  const same = zxidsOf(chain.marks, 'same')
  const terms = new Set(isStandalone ? [] : zxidsOf([...chain.marks, ...stats], 'same').map(epochOf))
  const comparison = { subject, content, stored, history, same, matched: same.reduce(maxOf, 0n), terms }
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
    agreed: lastBeforeConflict(same),
    // The repository may have the creation of an old znode only inside a log.
    common: lastBeforeConflict([...same, ...zxidsOf(stats, 'same', 'fits')]),
    terms,
    isBehind: head.isBehind,
    isNew: head.isNew,
  }
}

/** Whether a zxid is known to denote the same transaction on both sides. */
function isProven({ matched, terms }: Comparison, zxid: bigint): boolean {
  return zxid <= matched || terms.has(epochOf(zxid))
}

function locateHead(comparison: Comparison): Head {
  const { content, stored, history, matched, terms } = comparison
  const { chain, isStandalone, position } = comparison.subject
  const head = chain.toZxid
  const hasRecords = chain.runs.length > 0

  const isLogged = stored.logsAt(head).length > 0
  const sharesLastLog = hasRecords && matched >= chain.logZxid
  const isCovered = isLogged && (isProven(comparison, head) || sharesLastLog)

  const isSnapshotKnown = !hasRecords && (isLogged || content.snapshots.some(({ zxid }) => zxid === head))
  const isExpired = head < content.floorZxid && terms.has(epochOf(head)) && head <= history.confirmedIn(head)
  const isKnown = isCovered || isSnapshotKnown || isExpired
  const isNew = head > 0n && matched < head && !isKnown

  const newest = [history.headZxid ?? 0n, ...history.links.map(({ start }) => start)].reduce(maxOf)
  const reached = position === undefined ? head : progressOf(position)
  const isBehind = isStandalone ? head < newest : epochOf(reached) < epochOf(newest)
  return { isLogged, isCovered, isNew, isBehind }
}

/** The logs of one standalone history begin at the same zxids, so a log that begins inside a stored one conflicts. */
function restartConflicts({ subject: { chain, isStandalone }, stored, matched }: Comparison): bigint[] {
  if (!isStandalone || chain.runs.length === 0 || matched >= chain.logZxid) return []
  const isRestart = stored.logsAt(chain.logZxid).some(({ first, committed }) => committed && first.zxid < chain.logZxid)
  return isRestart ? [chain.logZxid] : []
}

/** The conflict of a member that has new transactions although the timeline is ahead of it. */
function laggingConflicts({ subject, content, history }: Comparison, { isBehind, isNew }: Head): bigint[] {
  const { chain, isStandalone, position } = subject
  if (position === undefined || !isBehind || !isNew) return []
  const head = chain.toZxid
  const reached = progressOf(position)

  // A former leader may have uncommitted proposals. A member that regressed or keeps adding them has diverged.
  const cut = history.links.find((link) => discardsZxid(link, head))
  const earlierPositions = content.positions.filter((other) => memberOf(other) === memberOf(position))
  const hasRegressed =
    earlierPositions.some((other) => progressOf(other) > reached) && (isStandalone || cut !== undefined)
  const hasGrown = earlierPositions.some(
    (other) => other.behind && other.zxid < head && epochOf(other.zxid) === epochOf(head),
  )
  return hasRegressed || hasGrown ? [(cut?.after ?? head) + 1n] : []
}

function verdictWithoutConflict(comparison: Comparison, head: Head): Proof['verdict'] {
  const endsInUnprovenLog = head.isLogged && !head.isCovered && comparison.subject.chain.runs.length > 0
  const isUnproven = endsInUnprovenLog || hasUnprovenJoin(comparison, head) || lacksBase(comparison, head)
  return isUnproven ? 'unproven' : 'continues'
}

/** Whether expiry has removed the objects needed to verify an older chain, or its base snapshot. */
function lacksBase(
  { subject: { chain, names }, content: { floorZxid }, history, same }: Comparison,
  head: Head,
): boolean {
  const hasUnstoredRecords = !head.isLogged && chain.runs.length > 0 && chain.toZxid >= floorZxid
  if (!head.isNew && !hasUnstoredRecords) return false
  const areSnapshotsExpired = floorZxid > 0n && names.every((zxid) => zxid < floorZxid)
  if (!areSnapshotsExpired) return false
  return !history.bases.some((base) => !base.snapshot?.detached && same.some((zxid) => isIn(base, zxid)))
}

/** Whether a replay could join the chain to a stored object that is not known to be on the same branch. */
function hasUnprovenJoin(comparison: Comparison, { isCovered }: Head): boolean {
  const { content, stored } = comparison
  const { chain, snapshots } = comparison.subject
  if (chain.runs.length === 0) return false
  const isUnprovenStored = (zxid: bigint): boolean => stored.logsAt(zxid).length > 0 && !isProven(comparison, zxid)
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

/** The zxids at which a snapshot on one side contradicts the tree on the other. */
function treeConflicts({ subject, content, stored, matched, terms }: Comparison): bigint[] {
  const { chain, snapshots } = subject
  const differs = ({ exact, tree }: SnapshotFacts, other: string | undefined): boolean =>
    exact && (other ?? tree) !== tree
  const lacks = (later: SnapshotFacts, earlier: SnapshotFacts): boolean =>
    earlier.endZxid <= later.zxid && lastChangeOf(later) < lastChangeOf(earlier) && !terms.has(epochOf(later.zxid))
  const unmatchedSnapshots = content.snapshots.filter(({ endZxid }) => endZxid > matched)
  const ownSnapshotConflicts = snapshots.flatMap((own) => {
    const others = own.endZxid > matched ? content.snapshots : unmatchedSnapshots
    const matchingSnapshot = others.find(({ exact, endZxid }) => exact && endZxid === own.endZxid)
    const treeDiffers = own.endZxid > matched && differs(own, stored.at(own.endZxid)?.tree ?? matchingSnapshot?.tree)
    const lacking = others.flatMap((other) => {
      if (lacks(own, other)) return [own]
      return lacks(other, own) ? [other] : []
    })
    return [...(treeDiffers ? [own.endZxid] : []), ...lacking.map((snapshot) => lastChangeOf(snapshot) + 1n)]
  })
  const treeAt = (zxid: bigint): string | undefined => chain.marks.find((mark) => mark.zxid === zxid)?.tree
  return [
    ...ownSnapshotConflicts,
    ...unmatchedSnapshots.filter((other) => differs(other, treeAt(other.endZxid))).map(({ endZxid }) => endZxid),
  ]
}

/** A link on one side that discards a commit on the other shows a rollback. Returns the first zxid of each. */
function lostCommits({ subject, content, history }: Comparison): bigint[] {
  const { chain, names, snapshots, isStandalone, position } = subject
  const ownCommits = [
    ...names,
    ...snapshots.flatMap(({ applied }) => applied.map(({ zxid }) => zxid)),
    ...chain.links.map(({ afterZxid }) => afterZxid),
    ...(isStandalone ? [chain.toZxid] : []),
    ...loggedByMajority([...content.positions, ...(position === undefined ? [] : [position])]).filter((zxid) =>
      isIn(chain, zxid),
    ),
  ]
  const known = new Set(content.links.map(linkKey))
  const links = chain.links.filter((claim) => !known.has(linkKey(claim))).map(linkOf)
  const confirmed = links.length === 0 ? [] : confirmationsOf(content)
  // A member that has joined an epoch has no transactions that the leader of that epoch discarded.
  const kept = (link: Link): bigint[] => (link.start <= BigInt(position?.epoch ?? 0) << 32n ? [chain.toZxid] : [])
  return [
    ...links.filter((link) => confirmed.some((zxid) => discardsZxid(link, zxid))),
    ...history.links.filter(
      (link) => link.firm && [...ownCommits, ...kept(link)].some((zxid) => discardsZxid(link, zxid)),
    ),
  ].map(({ after }) => after + 1n)
}
