/*
 * Decides whether a chain of a source may be stored on a timeline. It reads no file and no clock.
 *
 * A record has exactly one history, so a common record implies the same history up to it. In an ensemble, the rest of
 * its epoch is also the same, because an epoch has one leader. On a standalone server, so is the rest of its log, as
 * every start opens a new log. Stored data that a replay could join to the chain must be covered by one of these rules.
 */
import type { Position } from '../../../backup/format.ts'
import { contains, type History, historyOf } from '../../../backup/history.ts'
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

export function prove(subject: Subject, content: TimelineContent): Proof {
  const { chain, snapshots, isStandalone, position } = subject
  const stored = new StoredMarks(content)
  const history = historyOf(content)
  const head = chain.toZxid
  const stats = snapshots.flatMap(({ marks }) => marks)
  const zxidsOf = (marks: Chain['marks'], ...verdicts: string[]): bigint[] =>
    marks.filter((mark) => verdicts.includes(stored.compare(mark))).map(({ zxid }) => zxid)
  const same = zxidsOf(chain.marks, 'same')
  const matched = same.reduce(maxOf, 0n)
  const terms = new Set(isStandalone ? [] : zxidsOf([...chain.marks, ...stats], 'same').map(epochOf))
  const isProven = (zxid: bigint): boolean => zxid <= matched || terms.has(epochOf(zxid))
  const conflicts = [
    ...zxidsOf([...chain.marks, ...stats], 'different'),
    ...treeConflicts(subject, content, stored, matched, terms),
    ...lostCommits(subject, content, history),
  ]

  const containingLogs = stored.logsAt(head)
  const isCovered = containingLogs.length > 0 && (isProven(head) || (chain.runs.length > 0 && matched >= chain.logZxid))
  // The logs of one standalone history begin at the same zxids.
  const isRestart =
    chain.runs.length > 0 &&
    stored.logsAt(chain.logZxid).some(({ first, committed }) => committed && first.zxid < chain.logZxid)
  if (isStandalone && isRestart && matched < chain.logZxid) conflicts.push(chain.logZxid)

  const isSnapshotKnown =
    chain.runs.length === 0 && (containingLogs.length > 0 || content.snapshots.some(({ zxid }) => zxid === head))
  const isExpired = head < content.floorZxid && terms.has(epochOf(head)) && head <= history.confirmedIn(head)
  const isNew = head > 0n && matched < head && !isCovered && !isSnapshotKnown && !isExpired
  const newest = [history.headZxid ?? 0n, ...history.links.map(({ start }) => start)].reduce(maxOf)
  const reached = position === undefined ? head : progressOf(position)
  const isBehind = isStandalone ? head < newest : epochOf(reached) < epochOf(newest)
  if (position !== undefined && isBehind && isNew) {
    // A former leader may have uncommitted proposals. A member that regressed or keeps adding them has diverged.
    const cut = history.links.find((link) => discardsZxid(link, head))
    const own = content.positions.filter((other) => memberOf(other) === memberOf(position))
    const hasRegressed = own.some((other) => progressOf(other) > reached) && (isStandalone || cut !== undefined)
    const hasGrown = own.some((other) => other.behind && other.zxid < head && epochOf(other.zxid) === epochOf(head))
    if (hasRegressed || hasGrown) conflicts.push((cut?.after ?? head) + 1n)
  }

  const conflict = conflicts.length === 0 ? undefined : conflicts.reduce(minOf)
  const before = (zxids: readonly bigint[]): bigint =>
    zxids.filter((zxid) => zxid < (conflict ?? 1n << 64n)).reduce(maxOf, 0n)
  // The repository may have the creation of an old znode only inside a log.
  const common = before([...same, ...zxidsOf(stats, 'same', 'fits')])
  const isUnproven =
    (containingLogs.length > 0 && !isCovered && chain.runs.length > 0) ||
    hasUnprovenJoin(subject, content, stored, isProven, isCovered)
  // Expiry has removed the objects needed to verify an older chain, or its base snapshot.
  const lacksBase =
    (isNew || (containingLogs.length === 0 && chain.runs.length > 0 && head >= content.floorZxid)) &&
    content.floorZxid > 0n &&
    subject.names.every((zxid) => zxid < content.floorZxid) &&
    !history.bases.some((base) => !base.snapshot?.detached && same.some((zxid) => isIn(base, zxid)))
  const verdict = conflict !== undefined ? 'diverges' : isUnproven || lacksBase ? 'unproven' : 'continues'
  return { verdict, conflict, agreed: before(same), common, terms, isBehind, isNew }
}

/** Whether a replay could join the chain to a stored object that is not known to be on the same branch. */
function hasUnprovenJoin(
  { chain, snapshots }: Subject,
  content: TimelineContent,
  stored: StoredMarks,
  isProven: (zxid: bigint) => boolean,
  isCovered: boolean,
): boolean {
  if (chain.runs.length === 0) return false
  const isUnprovenStored = (zxid: bigint): boolean => stored.logsAt(zxid).length > 0 && !isProven(zxid)
  // A log that ends at the chain's own snapshot is not joined to it, because a replay starts from that snapshot.
  const start = contains(chain.runs, chain.fromZxid) ? chain.fromZxid - 1n : chain.fromZxid + 1n
  const ends = chain.runs.flatMap(({ toZxid }) => (toZxid === chain.toZxid && isCovered ? [] : [toZxid + 1n]))
  const isForeign = ({ zxid, detached, tree }: TimelineContent['snapshots'][number]): boolean =>
    !detached &&
    zxid > 0n &&
    chain.runs.some((run) => run.fromZxid - 1n <= zxid && zxid <= run.toZxid) &&
    !isProven(zxid) &&
    !snapshots.some((own) => own.zxid === zxid) &&
    !chain.marks.some((mark) => mark.tree === tree && (mark.zxid === zxid || counterOf(zxid) === 0n))
  return (isUnprovenStored(start) && !isCovered) || ends.some(isUnprovenStored) || content.snapshots.some(isForeign)
}

/** The zxids at which a snapshot on one side contradicts the tree on the other. */
function treeConflicts(
  { chain, snapshots }: Subject,
  content: TimelineContent,
  stored: StoredMarks,
  matched: bigint,
  terms: Proof['terms'],
): bigint[] {
  const differs = ({ exact, tree }: SnapshotFacts, other: string | undefined): boolean =>
    exact && (other ?? tree) !== tree
  const lacks = (later: SnapshotFacts, earlier: SnapshotFacts): boolean =>
    earlier.endZxid <= later.zxid && lastChangeOf(later) < lastChangeOf(earlier) && !terms.has(epochOf(later.zxid))
  const unmatchedSnapshots = content.snapshots.filter(({ endZxid }) => endZxid > matched)
  const ownSnapshotConflicts = snapshots.flatMap((own) => {
    const others = own.endZxid > matched ? content.snapshots : unmatchedSnapshots
    const matchingSnapshot = others.find(({ exact, endZxid }) => exact && endZxid === own.endZxid)
    const treeDiffers = own.endZxid > matched && differs(own, stored.at(own.endZxid)?.tree ?? matchingSnapshot?.tree)
    const lacking = others.flatMap((other) => (lacks(own, other) ? [own] : lacks(other, own) ? [other] : []))
    return [...(treeDiffers ? [own.endZxid] : []), ...lacking.map((one) => lastChangeOf(one) + 1n)]
  })
  const treeAt = (zxid: bigint): string | undefined => chain.marks.find((mark) => mark.zxid === zxid)?.tree
  return [
    ...ownSnapshotConflicts,
    ...unmatchedSnapshots.filter((other) => differs(other, treeAt(other.endZxid))).map(({ endZxid }) => endZxid),
  ]
}

/** A link on one side that discards a commit on the other shows a rollback. Returns the first zxid of each. */
function lostCommits(subject: Subject, content: TimelineContent, history: History): bigint[] {
  const { chain, names, snapshots, isStandalone, position } = subject
  const own = [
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
    ...history.links.filter((link) => link.firm && [...own, ...kept(link)].some((zxid) => discardsZxid(link, zxid))),
  ].map(({ after }) => after + 1n)
}
