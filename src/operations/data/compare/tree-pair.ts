/* Compares the trees of two members, of which one may lag behind the other. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { type HistoryComparison, historyTally, type MissingWrite } from '../../../tree/verdict/history.ts'
import type { EqualityVerdict } from '../../../tree/verdict/verdict.ts'
import type { ComparedMember } from '../compare.ts'
import { deletionsOf } from '../deletions.ts'
import { type MemberTree, restoreTree, type Znodes } from '../member-tree.ts'

/**
 * How the lagging member's tree relates to that of the member ahead, which is restored to the same zxid if necessary.
 *
 * - `equal`: the final trees are the same.
 * - `ancestor`, `different`: the member ahead had the same tree, or another one, at that zxid.
 * - `once-equal`, `once-different`: likewise, but from an older snapshot, whose history a sync may have replaced.
 * - `unknown`: a tree cannot be restored at that zxid.
 */
type Relation = 'equal' | 'ancestor' | 'once-equal' | 'once-different' | 'different' | 'unknown'

/** The result if the other member has every write of this one. */
const CONTAINED: HistoryComparison = { differs: false, lacking: [], altered: [], isLinked: true }

/** A member's tree, with the directories that it was read from. */
export type Side = MemberTree & Pick<ComparedMember, 'location'>

export interface ComparedPair {
  /** The writes of the lagging member, compared with the history of the other member. */
  readonly forward: HistoryComparison
  /** The comparison in the opposite direction; undefined if the verdict did not need it. */
  readonly reverse: HistoryComparison | undefined
  readonly verdict: EqualityVerdict
}

export async function comparePair(behind: Side, ahead: Side, options: ReadOptions): Promise<ComparedPair> {
  const relation = await relate(behind, ahead, options)
  if (relation === 'equal') return { forward: CONTAINED, reverse: CONTAINED, verdict: 'same' }
  if (relation === 'ancestor') return { forward: CONTAINED, reverse: undefined, verdict: 'same' }
  const hasDiverged = relation === 'different' || relation === 'once-different'
  const { forward, reverse } = await compareBoth(behind, ahead, { hasDiverged }, options)
  const hasTrees = behind.restored !== null && ahead.restored !== null
  const differs = relation === 'different' || forward.differs || reverse.differs
  if (hasTrees && differs) return { forward, reverse, verdict: 'different' }
  return { forward, reverse, verdict: relation === 'once-equal' ? 'same' : 'unknown' }
}

/** A deletion counts as a write of the member that applied it, but is visible only in the other member's tree. */
export async function compareBoth(
  behind: Side,
  ahead: Side,
  { hasDiverged }: { readonly hasDiverged: boolean },
  options: ReadOptions,
): Promise<Record<'forward' | 'reverse', HistoryComparison>> {
  // The reverse comparison runs first, because a difference in it proves a divergence to the forward one.
  const reverse = await compareHistory(ahead, behind, { hasDiverged: false }, options)
  const forward = await compareHistory(behind, ahead, { hasDiverged: reverse.differs || hasDiverged }, options)
  return {
    forward: { ...forward, lacking: [...forward.lacking, ...reverse.undeleted] },
    reverse: { ...reverse, lacking: [...reverse.lacking, ...forward.undeleted] },
  }
}

async function relate(behind: Side, ahead: Side, options: ReadOptions): Promise<Relation> {
  const behindTree = behind.restored
  const aheadTree = ahead.restored
  // After a damaged record, only the stats of later writes are known, so the trees cannot be compared.
  if (behindTree === null || aheadTree === null || behindTree.zxid < behind.znodes.zxid) return 'unknown'
  if (behindTree.fingerprint === aheadTree.fingerprint && aheadTree.zxid === ahead.znodes.zxid) return 'equal'
  const aheadAtSameZxid =
    aheadTree.zxid === behindTree.zxid ? aheadTree : await restoreTree(ahead.location, options, behindTree.zxid)
  if (aheadAtSameZxid === null) return 'unknown'
  const isSameZxid = aheadAtSameZxid.zxid === behindTree.zxid
  const mayDifferInPzxid = isSameZxid && !(behindTree.hasDigests && aheadAtSameZxid.hasDigests)
  const isEqual =
    aheadAtSameZxid.fingerprint === behindTree.fingerprint ||
    (mayDifferInPzxid && haveSameWrites(behindTree, aheadAtSameZxid))
  // An older snapshot may belong to a history that the member has since replaced in a snapshot sync.
  const usesCurrentSnapshot = aheadAtSameZxid.snapshot === aheadTree.snapshot
  if (isEqual) return usesCurrentSnapshot ? 'ancestor' : 'once-equal'
  if (!isSameZxid) return 'unknown'
  return usesCurrentSnapshot ? 'different' : 'once-different'
}

/** Releases without digests do not keep pzxid equal on all members, and the checksums of znodes omit it. */
function haveSameWrites(a: Znodes, b: Znodes): boolean {
  for (const path of a.paths()) if (a.get(path)?.checksum !== b.get(path)?.checksum) return false
  for (const path of b.paths()) if (a.get(path) === null) return false
  return true
}

function tallyOf(ownZnodes: Znodes, other: Znodes, exactPzxid: boolean): ReturnType<typeof historyTally> {
  const tally = historyTally({ ownZxid: ownZnodes.completeZxid, otherZxid: other.zxid, exactPzxid })
  for (const path of ownZnodes.paths()) tally.add(path, ownZnodes.get(path), other.get(path))
  if (tally.absent.size > 0) for (const path of other.paths()) tally.add(path, null, other.get(path))
  return tally
}

/** `undeleted` lists the znodes of `ownSide` that `other` may have deleted. */
async function compareHistory(
  ownSide: Side,
  other: Side,
  { hasDiverged }: { readonly hasDiverged: boolean },
  options: ReadOptions,
): Promise<HistoryComparison & { readonly undeleted: readonly MissingWrite[] }> {
  const exactPzxid = [ownSide, other].every(({ restored }) => restored?.hasDigests && restored.isIntact)
  const tally = tallyOf(ownSide.znodes, other.znodes, exactPzxid)
  const isMismatched = [ownSide, other].some(({ restored }) => restored?.mismatchZxid != null)
  const { logged, possible } = await deletionsOf(other, tally.absent, options)
  return { ...tally.result(logged, hasDiverged || isMismatched), undeleted: possible }
}
