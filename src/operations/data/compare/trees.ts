/* Compares the znode trees in the members' data directories, as evidence for the data verdict. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import type { HistoryComparison } from '../../../tree/verdict/history.ts'
import { type DataVerdict, judgeData } from '../../../tree/verdict/verdict.ts'
import type { TreeEvidence } from '../../../tree/verdict/znodes.ts'
import type { ComparedMember } from '../compare.ts'
import { type MemberTree, readMemberTree } from '../member-tree.ts'
import { type ComparedPair, compareBoth, comparePair, type Side } from './tree-pair.ts'

/** Members are identified by their index. */
export interface MemberTrees {
  readonly verdict: DataVerdict
  readonly trees: readonly Side[]
  /** How the writes of `own` relate to the history of `other`. */
  history(own: number, other: number): Promise<HistoryComparison>
}

export async function compareTrees(members: readonly ComparedMember[], options: ReadOptions): Promise<MemberTrees> {
  const sides: Side[] = []
  for (const { location } of members) {
    sides.push({ ...withSharedZnodes(await readMemberTree(location, options), sides), location })
  }

  const { histories, evidence } = await compareAllPairs(sides, options)
  const verdictMembers = members.map(({ role, reach }, i) => ({
    name: `${i}`,
    zxid: reach.lastZxid,
    observer: role === 'observer',
  }))
  return {
    verdict: judgeData(verdictMembers, ...evidence),
    trees: sides,
    async history(own, other) {
      const comparisons = histories[own]!
      comparisons[other] ??= (await compareBoth(sides[other]!, sides[own]!, { hasDiverged: false }, options)).reverse
      return comparisons[other]
    },
  }
}

interface PairComparisons {
  /** Entry [a][b] compares the writes of a with the history of b. It is missing if the verdict did not need it. */
  readonly histories: readonly (HistoryComparison | undefined)[][]
  readonly evidence: readonly TreeEvidence[]
}

async function compareAllPairs(sides: readonly Side[], options: ReadOptions): Promise<PairComparisons> {
  const histories: PairComparisons['histories'] = sides.map(() => [])
  const evidence: TreeEvidence[] = []
  for (const { behind, ahead } of orderedPairs(sides)) {
    const pair = await comparePair(sides[behind]!, sides[ahead]!, options)
    histories[behind]![ahead] = pair.forward
    histories[ahead]![behind] = pair.reverse
    if (pair.verdict !== 'unknown') {
      evidence.push(pairEvidence(pair, [`${behind}`, `${ahead}`], sides[behind]!.znodes.zxid))
    }
  }
  return { histories, evidence }
}

/** Yields the indexes of each pair of members once, ordered by their zxids. */
function* orderedPairs(sides: readonly Side[]): Generator<{ readonly behind: number; readonly ahead: number }> {
  for (let i = 0; i < sides.length; i++) {
    for (let k = i + 1; k < sides.length; k++) {
      yield sides[i]!.znodes.zxid > sides[k]!.znodes.zxid ? { behind: k, ahead: i } : { behind: i, ahead: k }
    }
  }
}

/**
 * Converts the comparison of two members to the form that `judgeData` takes. `members` names the member that is behind
 * first. Entry [a][b] of each matrix describes member a relative to member b.
 */
function pairEvidence(
  { forward, reverse, verdict }: ComparedPair,
  members: readonly string[],
  zxid: bigint,
): TreeEvidence {
  const pairMatrix = (ab: number, ba: number): number[][] => [
    [0, ab],
    [ba, 0],
  ]
  const differing = Number(verdict === 'different')
  // Without the reverse comparison, the member that is ahead may have any number of exclusive writes.
  const exclusive = pairMatrix(forward.lacking.length, reverse?.lacking.length ?? Number.POSITIVE_INFINITY)
  return { members, zxid, complete: true, differing: pairMatrix(differing, differing), exclusive }
}

/** Members with equal trees share one copy of the znodes, so that the other copy can be freed. */
function withSharedZnodes(tree: MemberTree, earlierTrees: readonly MemberTree[]): MemberTree {
  const { restored } = tree
  const equalTree = earlierTrees.find((other) => other.restored?.fingerprint === restored?.fingerprint)?.restored
  // `equalTree` is undefined without a match, and null if neither member has a restored tree.
  if (equalTree == null || !restored?.isIntact) return tree
  const sharedTree = { ...restored, paths: equalTree.paths, get: equalTree.get }
  return { ...tree, restored: sharedTree, znodes: sharedTree }
}
