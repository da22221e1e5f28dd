/*
 * Checks whether one member's writes are part of another member's history, by comparing two trees at any two zxids.
 *
 * A znode missing from the other tree was either deleted there or never replicated. It counts as deleted only if the
 * other member's log has the deletion, or if its history is known to include the write. For that, the trees must
 * share a write with its timestamp, so that its epoch number was not reused, and the other member must have reached the
 * write in that epoch or before it.
 *
 * "Own" refers to the member whose writes are looked for, and "other" to the member that should have them. If the other
 * member is in an older epoch, its "tail" is the end of that epoch, which the ensemble may never have committed. A znode
 * records the zxids of its creation (czxid), its last value (mzxid) and the last change to its list of children (pzxid).
 */

import { epochOf } from '../../formats/zxid.ts'
import { maxOf } from '../../support/bigint.ts'
import { parentPath } from '../../support/znode-path.ts'
import { HistoryEvidence } from './history-evidence.ts'
import { czxidOf, type ZnodeState } from './znode-state.ts'

/** A write that the other member lacks, or that it cannot be shown to have applied. */
export interface MissingWrite {
  readonly path: string
  readonly zxid: bigint
}

export interface HistoryComparison {
  /** True if the other member is past the zxid of a write but lacks it, or has a different value for it. */
  readonly differs: boolean
  readonly lacking: readonly MissingWrite[]
  /** The znodes whose value or ACL differs between the members, although both have applied the same write. */
  readonly altered: readonly string[]
  /** Whether the trees share at least one write. */
  readonly isLinked: boolean
}

export interface HistoryOptions {
  /** The zxid up to which no transaction is missing. A damaged or lost record after it may have deleted a znode. */
  readonly ownZxid: bigint
  readonly otherZxid: bigint
  /** Before 3.6, which has digests, the pzxid of a znode can differ between healthy members (ZOOKEEPER-3125). */
  readonly exactPzxid: boolean
}

export interface HistoryTally {
  /** Adds one path. A state is null if the member lacks the znode, and undefined if the znode is unreadable. */
  add(path: string, ownZnode: ZnodeState | null, otherZnode: ZnodeState | null | undefined): void
  /** The znodes that the other member may have deleted. */
  readonly absent: ReadonlyMap<string, ZnodeState>
  /**
   * `deletions` maps absent znodes to the zxid of their deletion in the other member's log. If `diverged` is set, other
   * evidence has shown that the histories differ, so only those deletions count.
   */
  result(deletions?: ReadonlyMap<string, bigint>, diverged?: boolean): HistoryComparison
}

/**
 * What it means that the other member lacks a znode. `missing`: it lacks a write. `unproven`: it may have deleted the
 * znode. `stale`: the trees differ, but no write is at risk.
 */
type Absence = 'missing' | 'unproven' | 'stale' | 'harmless'

/** Lower than every zxid. */
const NO_ZXID = -1n

export function historyTally({ ownZxid, otherZxid, exactPzxid }: HistoryOptions): HistoryTally {
  const evidence = new HistoryEvidence(ownZxid, otherZxid)
  return {
    absent: evidence.absentZnodes,
    add: (path, ownZnode, otherZnode) => evidence.add(path, ownZnode, otherZnode),
    result(deletions = new Map(), diverged = false) {
      const absences = judgeAbsences(evidence, deletions)
      const missingWrites = [...evidence.newerWrites, ...absences.missing, ...missingChildWrites(evidence, exactPzxid)]
      const hasSkipped = missingWrites.some(
        ({ path, zxid }) => isSkipped(evidence, zxid) && !mayBeDeletedInTail(evidence, path),
      )

      // An unproven write counts as applied only within the history that both members are known to share.
      const sharedZxid = lastSharedZxid(evidence)
      const unprovenWrites = [...evidence.unreadableWrites, ...absences.unproven]
      const doubtfulWrites = unprovenWrites.filter(({ zxid }) => diverged || hasSkipped || zxid > sharedZxid)
      return {
        differs: hasSkipped || absences.isStale || evidence.alteredPaths.length > 0,
        lacking: [...missingWrites, ...doubtfulWrites],
        altered: evidence.alteredPaths,
        isLinked: evidence.sharedEpochs.size > 0,
      }
    },
  }
}

interface Absences {
  readonly missing: MissingWrite[]
  readonly unproven: MissingWrite[]
  isStale: boolean
}

function judgeAbsences(evidence: HistoryEvidence, deletions: ReadonlyMap<string, bigint>): Absences {
  const absences: Absences = { missing: [], unproven: [], isStale: false }
  for (const [path, znode] of evidence.absentZnodes) {
    const absence = judgeAbsence(evidence, path, znode, deletions.get(path) ?? NO_ZXID)
    if (absence === 'missing') absences.missing.push({ path, zxid: znode.mzxid })
    else if (absence === 'unproven') absences.unproven.push({ path, zxid: znode.mzxid })
    else if (absence === 'stale') absences.isStale = true
  }
  return absences
}

function missingChildWrites(evidence: HistoryEvidence, exactPzxid: boolean): MissingWrite[] {
  // An absent child is already reported itself, so its creation is not reported again for the parent.
  const creations = new Set([...evidence.absentZnodes.values()].map(({ created }) => created?.zxid))
  const unreportedWrites = evidence.newerChildWrites.filter(({ zxid }) => !creations.has(zxid))
  if (exactPzxid) return unreportedWrites
  // An unreliable pzxid shows a missing write only if the other member has not reached that zxid.
  return unreportedWrites.filter(({ zxid }) => !isPassed(evidence, zxid))
}

/** The highest zxid that the other member has applied in an epoch that both members share. */
function lastSharedZxid({ sharedEpochs, otherZxidByEpoch }: HistoryEvidence): bigint {
  return [...sharedEpochs].map((epoch) => otherZxidByEpoch.get(epoch)!).reduce(maxOf, NO_ZXID)
}

/** A deletion changes the pzxid of the nearest ancestor that remains. */
function remainingAncestor(evidence: HistoryEvidence, path: string): string {
  let ancestor = parentPath(path)
  while ((evidence.absentZnodes.has(ancestor) || evidence.vacantPaths.has(ancestor)) && ancestor !== '/') {
    ancestor = parentPath(ancestor)
  }
  return ancestor
}

/** Whether the other member changed the children of the remaining ancestor late enough to have deleted the znode. */
function mayBeDeleted(evidence: HistoryEvidence, path: string): boolean {
  const pzxid = evidence.changedParents.get(remainingAncestor(evidence, path))
  const isAncestorUnreadable = pzxid === null
  if (isAncestorUnreadable) return true
  return pzxid !== undefined && pzxid > czxidOf(evidence.absentZnodes.get(path)!)
}

/** The other member may have deleted the znode in an uncommitted tail, so it has not necessarily skipped a write. */
function mayBeDeletedInTail(evidence: HistoryEvidence, path: string): boolean {
  if (!evidence.absentZnodes.has(path)) return false
  const lastChildChange = evidence.parentsChangedInTail.get(remainingAncestor(evidence, path)) ?? 0n
  return lastChildChange > evidence.ownTailZxid
}

/** Whether the other member has applied this zxid, or a later one of the same epoch. */
function isPassed(evidence: HistoryEvidence, zxid: bigint): boolean {
  return zxid <= (evidence.otherZxidByEpoch.get(epochOf(zxid)) ?? NO_ZXID)
}

/**
 * Whether the other member went past a zxid. A later epoch does not show that, because the end of an epoch may never
 * have been committed. Epoch 0 is the exception: a standalone server commits everything that it logs.
 */
function isSkipped(evidence: HistoryEvidence, zxid: bigint): boolean {
  return isPassed(evidence, zxid) || (epochOf(zxid) === 0n && epochOf(evidence.otherZxid) > 0n)
}

/** `deletedAt` is the zxid of the deletion in the other member's log, or NO_ZXID. */
function judgeAbsence(
  evidence: HistoryEvidence,
  path: string,
  { mzxid, ephemeral }: ZnodeState,
  deletedAt: bigint,
): Absence {
  if (deletedAt > mzxid) {
    const hasPassedDeletion = deletedAt <= evidence.ownZxid && epochOf(deletedAt) === epochOf(evidence.ownZxid)
    return hasPassedDeletion ? 'stale' : 'harmless'
  }
  if (!ephemeral) return mayBeDeleted(evidence, path) ? 'unproven' : 'missing'
  const shouldExist = !mayBeDeleted(evidence, path) && isPassed(evidence, mzxid) && !mayBeDeletedInTail(evidence, path)
  return shouldExist ? 'stale' : 'harmless'
}
