/* Compares the znode trees in the members' data directories, as evidence for the data verdict. */

import type { ReadOptions } from '../../../datadir/read/read-logs.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Finding } from '../../../support/finding.ts'
import type { HistoryComparison } from '../../../tree/verdict/history.ts'
import { type DataVerdict, judgeData } from '../../../tree/verdict/verdict.ts'
import type { TreeEvidence } from '../../../tree/verdict/znodes.ts'
import type { ComparedMember } from '../compare.ts'
import { compareFinding } from '../findings.ts'
import { type MemberTree, readMemberTree, restoreTree } from '../member-tree.ts'
import { type ComparedPair, compareBoth, comparePair, type Side } from './tree-pair.ts'

export interface ComparedTree {
  readonly directory: string
  readonly zxid: bigint
  /** Null if the tree cannot be restored at that zxid. */
  readonly digest: bigint | null
}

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

  // histories[a][b] compares the writes of a with the history of b. Missing entries are computed on demand.
  const histories = members.map((): (HistoryComparison | undefined)[] => [])
  const evidence: TreeEvidence[] = []
  for (let i = 0; i < sides.length; i++) {
    for (let k = i + 1; k < sides.length; k++) {
      const behind = sides[i]!.znodes.zxid > sides[k]!.znodes.zxid ? k : i
      const ahead = behind === k ? i : k
      const pair = await comparePair(sides[behind]!, sides[ahead]!, options)
      histories[behind]![ahead] = pair.forward
      histories[ahead]![behind] = pair.reverse
      if (pair.verdict !== 'unknown') {
        evidence.push(pairEvidence(pair, [`${behind}`, `${ahead}`], sides[behind]!.znodes.zxid))
      }
    }
  }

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

/** Returns the digests for --trees, taken at the highest zxid that all members reach. */
export async function commonDigests(
  { trees }: MemberTrees,
  zxid: bigint,
  options: ReadOptions,
  findings: Finding[],
): Promise<readonly ComparedTree[]> {
  const digests: ComparedTree[] = []
  for (const { location, restored } of trees) {
    const { directory } = location
    // Only a tree that is past `zxid` has to be restored again. A member without any tree has no digest.
    const isAlreadyRestored = restored === null || restored.zxid <= zxid
    const tree = isAlreadyRestored ? restored : await restoreTree(location, options, zxid)
    if (tree === null && !isAlreadyRestored) {
      const message = `cannot restore the tree at ${hex64(zxid)}: no usable snapshot is that old`
      findings.push(
        compareFinding('compare.no-tree', 'warning', message, {
          file: directory,
          zxid,
          remedy: 'No action is needed: the newest trees were compared instead.',
        }),
      )
    }
    digests.push({ directory, zxid, digest: tree?.digest ?? null })
  }
  return digests
}
