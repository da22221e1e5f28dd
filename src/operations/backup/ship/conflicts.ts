/*
 * The ways in which a chain can contradict a timeline without a differing record. Each returns the affected zxids.
 *
 * A chain is a continuous history in a member's files, and a timeline is a history in the repository. A link records
 * the zxid `after` which a new epoch began. It discards the later proposals of the old epoch, from `after + 1` on.
 */

import type { Position } from '../../../backup/format.ts'
import { confirmationsOf, discardsZxid, type Link, linkKey, linkOf } from '../../../backup/links.ts'
import { loggedByMajority, memberOf } from '../../../backup/majority.ts'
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
export function treeConflicts(comparison: Comparison): bigint[] {
  const { subject, content, lastCommonZxid } = comparison
  const unmatchedSnapshots = content.snapshots.filter(({ endZxid }) => endZxid > lastCommonZxid)
  const ownConflicts = subject.snapshots.flatMap((ownSnapshot) => {
    // The two sides agree up to `lastCommonZxid`, so two snapshots are compared only if one of them ends after it.
    if (ownSnapshot.endZxid <= lastCommonZxid) return missingChanges(ownSnapshot, unmatchedSnapshots, comparison)
    return [...digestConflicts(ownSnapshot, comparison), ...missingChanges(ownSnapshot, content.snapshots, comparison)]
  })

  const ownDigestAt = (zxid: bigint): string | undefined => subject.chain.marks.find((mark) => mark.zxid === zxid)?.tree
  const contradictedSnapshots = unmatchedSnapshots.filter((stored) =>
    hasOtherDigest(stored, ownDigestAt(stored.endZxid)),
  )
  return [...ownConflicts, ...contradictedSnapshots.map(({ endZxid }) => endZxid)]
}

/** A digest can be compared only for an `exact` snapshot, which holds the tree of a single zxid. */
function hasOtherDigest({ exact, tree }: SnapshotFacts, digest: string | undefined): boolean {
  return exact && digest !== undefined && digest !== tree
}

/** Compares a member's snapshot with the stored record of the same zxid, or else with a stored snapshot. */
function digestConflicts(ownSnapshot: SnapshotFacts, { content, storedMarks }: Comparison): bigint[] {
  const { endZxid } = ownSnapshot
  const matchingSnapshot = content.snapshots.find((stored) => stored.exact && stored.endZxid === endZxid)
  const storedDigest = storedMarks.at(endZxid)?.tree ?? matchingSnapshot?.tree
  return hasOtherDigest(ownSnapshot, storedDigest) ? [endZxid] : []
}

/**
 * In one history, a snapshot that began after another had ended cannot have an older last change. For each pair that
 * breaks this rule, returns the zxid after the last change of the later snapshot.
 */
function missingChanges(
  ownSnapshot: SnapshotFacts,
  storedSnapshots: readonly SnapshotFacts[],
  { terms }: Comparison,
): bigint[] {
  // `terms` are the epochs in which both sides had the same leader. A snapshot from one of them is not a conflict.
  const lacksChangesOf = (later: SnapshotFacts, earlier: SnapshotFacts): boolean =>
    earlier.endZxid <= later.zxid && lastChangeOf(later) < lastChangeOf(earlier) && !terms.has(epochOf(later.zxid))
  const incompleteSnapshots = storedSnapshots.flatMap((stored) => {
    if (lacksChangesOf(ownSnapshot, stored)) return [ownSnapshot]
    return lacksChangesOf(stored, ownSnapshot) ? [stored] : []
  })
  return incompleteSnapshots.map((snapshot) => lastChangeOf(snapshot) + 1n)
}

/** A link on one side that discards a commit on the other shows a rollback. Returns the first zxid of each. */
export function lostCommits(comparison: Comparison): bigint[] {
  const links = [...linksDiscardingStoredCommits(comparison), ...linksDiscardingMemberCommits(comparison)]
  return links.map(({ after }) => after + 1n)
}

function linksDiscardingStoredCommits({ subject: { chain }, content }: Comparison): Link[] {
  const storedLinkKeys = new Set(content.links.map(linkKey))
  const newLinks = chain.links.filter((claim) => !storedLinkKeys.has(linkKey(claim))).map(linkOf)
  if (newLinks.length === 0) return []
  const storedCommits = confirmationsOf(content)
  return newLinks.filter((link) => storedCommits.some((zxid) => discardsZxid(link, zxid)))
}

function linksDiscardingMemberCommits(comparison: Comparison): Link[] {
  const { chain, position } = comparison.subject
  const commits = memberCommits(comparison)
  return comparison.history.links.filter((link) => {
    // A link that is not firm was only inferred from a member that has logged nothing in the new epoch.
    if (!link.firm) return false
    if (commits.some((zxid) => discardsZxid(link, zxid))) return true
    // A member that has joined an epoch has no transactions that the leader of that epoch discarded.
    const hasJoinedEpoch = link.start <= epochStart(position?.epoch ?? 0)
    return hasJoinedEpoch && discardsZxid(link, chain.toZxid)
  })
}

/** The zxids of the member that are known to be committed. */
function memberCommits({ subject, content }: Comparison): bigint[] {
  const { chain, names: snapshotZxids, snapshots, isStandalone, position } = subject
  const appliedZxids = snapshots.flatMap(({ applied }) => applied.map(({ zxid }) => zxid))
  const epochEnds = chain.links.map(({ afterZxid }) => afterZxid)
  const positions = position === undefined ? content.positions : [...content.positions, position]
  const majorityZxids = loggedByMajority(positions).filter((zxid) => isIn(chain, zxid))

  const commits = [...snapshotZxids, ...appliedZxids, ...epochEnds, ...majorityZxids]
  // A standalone server commits everything that it logs.
  if (isStandalone) commits.push(chain.toZxid)
  return commits
}
