/* The ways in which a chain can contradict a timeline without a differing record. Each returns the affected zxids. */

import type { Position } from '../../../backup/format.ts'
import {
  confirmationsOf,
  discardsZxid,
  type Link,
  linkKey,
  linkOf,
  loggedByMajority,
  memberOf,
} from '../../../backup/links.ts'
import { epochOf } from '../../../formats/zxid.ts'
import { maxOf } from '../../../support/bigint.ts'
import { isIn } from './chains.ts'
import type { Comparison, Head } from './proof.ts'
import type { SnapshotFacts } from './snapshot.ts'

const epochStart = (epoch: number): bigint => BigInt(epoch) << 32n

/** Every create, change and deletion leaves its zxid in a stat, so this never decreases along a history. */
const lastChangeOf = ({ applied }: SnapshotFacts): bigint => applied.at(-1)?.zxid ?? 0n

/** A sort key for members that accounts for both their last zxid and the epoch that they have joined. */
export const progressOf = ({ zxid, epoch }: Position): bigint => maxOf(zxid, epochStart(epoch))

/** The logs of one standalone history begin at the same zxids, so a log that begins inside a stored one conflicts. */
export function restartConflicts({
  subject: { chain, isStandalone },
  storedMarks,
  lastCommonZxid,
}: Comparison): bigint[] {
  if (!isStandalone || chain.runs.length === 0 || lastCommonZxid >= chain.logZxid) return []
  const isRestart = storedMarks
    .logsAt(chain.logZxid)
    .some(({ first, committed }) => committed && first.zxid < chain.logZxid)
  return isRestart ? [chain.logZxid] : []
}

/** The conflict of a member that has new transactions although the timeline is ahead of it. */
export function laggingConflicts({ subject, content, history }: Comparison, { isBehind, isNew }: Head): bigint[] {
  const { chain, isStandalone, position } = subject
  if (position === undefined || !isBehind || !isNew) return []
  const headZxid = chain.toZxid
  const reachedZxid = progressOf(position)

  // A former leader may have uncommitted proposals. A member that regressed or keeps adding them has diverged.
  const discardingLink = history.links.find((link) => discardsZxid(link, headZxid))
  const earlierPositions = content.positions.filter((other) => memberOf(other) === memberOf(position))
  const hasRegressed =
    earlierPositions.some((other) => progressOf(other) > reachedZxid) && (isStandalone || discardingLink !== undefined)
  const hasGrown = earlierPositions.some(
    (other) => other.behind && other.zxid < headZxid && epochOf(other.zxid) === epochOf(headZxid),
  )
  return hasRegressed || hasGrown ? [(discardingLink?.after ?? headZxid) + 1n] : []
}

/** The zxids at which a snapshot on one side contradicts the tree on the other. */
export function treeConflicts({ subject, content, storedMarks, lastCommonZxid, terms }: Comparison): bigint[] {
  const { chain, snapshots } = subject
  const differs = ({ exact, tree }: SnapshotFacts, other: string | undefined): boolean =>
    exact && other !== undefined && other !== tree
  const lacksChangesOf = (later: SnapshotFacts, earlier: SnapshotFacts): boolean =>
    earlier.endZxid <= later.zxid && lastChangeOf(later) < lastChangeOf(earlier) && !terms.has(epochOf(later.zxid))
  const unmatchedSnapshots = content.snapshots.filter(({ endZxid }) => endZxid > lastCommonZxid)
  const ownSnapshotConflicts = snapshots.flatMap((ownSnapshot) => {
    const storedSnapshots = ownSnapshot.endZxid > lastCommonZxid ? content.snapshots : unmatchedSnapshots
    const matchingSnapshot = storedSnapshots.find(({ exact, endZxid }) => exact && endZxid === ownSnapshot.endZxid)
    const treeDiffers =
      ownSnapshot.endZxid > lastCommonZxid &&
      differs(ownSnapshot, storedMarks.at(ownSnapshot.endZxid)?.tree ?? matchingSnapshot?.tree)
    const incompleteSnapshots = storedSnapshots.flatMap((other) => {
      if (lacksChangesOf(ownSnapshot, other)) return [ownSnapshot]
      return lacksChangesOf(other, ownSnapshot) ? [other] : []
    })
    return [
      ...(treeDiffers ? [ownSnapshot.endZxid] : []),
      ...incompleteSnapshots.map((snapshot) => lastChangeOf(snapshot) + 1n),
    ]
  })
  const treeAt = (zxid: bigint): string | undefined => chain.marks.find((mark) => mark.zxid === zxid)?.tree
  return [
    ...ownSnapshotConflicts,
    ...unmatchedSnapshots.filter((other) => differs(other, treeAt(other.endZxid))).map(({ endZxid }) => endZxid),
  ]
}

/** A link on one side that discards a commit on the other shows a rollback. Returns the first zxid of each. */
export function lostCommits({ subject, content, history }: Comparison): bigint[] {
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
  const storedLinkKeys = new Set(content.links.map(linkKey))
  const newLinks = chain.links.filter((claim) => !storedLinkKeys.has(linkKey(claim))).map(linkOf)
  const confirmedZxids = newLinks.length === 0 ? [] : confirmationsOf(content)
  // A member that has joined an epoch has no transactions that the leader of that epoch discarded.
  const zxidsKeptBy = (link: Link): bigint[] => (link.start <= epochStart(position?.epoch ?? 0) ? [chain.toZxid] : [])
  return [
    ...newLinks.filter((link) => confirmedZxids.some((zxid) => discardsZxid(link, zxid))),
    ...history.links.filter(
      (link) => link.firm && [...ownCommits, ...zxidsKeptBy(link)].some((zxid) => discardsZxid(link, zxid)),
    ),
  ].map(({ after }) => after + 1n)
}
