/*
 * Judges each pair of members by its trees if they were compared, and otherwise by its newest common evidence. Equal
 * digests verify agreement up to their zxid. Counts and mismatch counters can only reveal a difference.
 */

import { ascending } from '../../support/bigint.ts'
import type { MemberEvidence, PairVerdict } from './verdict.ts'
import type { TreeEvidence } from './znodes.ts'

export const zxidOf = ({ zxid }: PairVerdict): bigint => zxid
export const involves = ({ a, b }: PairVerdict, name: string): boolean => a === name || b === name

interface PairwiseVerdicts {
  /** The verdict of each pair for which there is evidence. */
  readonly pairs: readonly PairVerdict[]
  /** The verdicts of trees and digests alone. */
  readonly contentPairs: readonly PairVerdict[]
}

export function comparePairs(
  members: readonly MemberEvidence[],
  trees: readonly (TreeEvidence | undefined)[],
): PairwiseVerdicts {
  const pairs: PairVerdict[] = []
  const contentPairs: PairVerdict[] = []
  for (const [i, a] of members.entries()) {
    for (const b of members.slice(i + 1)) {
      const { newest, content } = comparePair(a, b, treesOf(a.name, b.name, trees))
      if (newest !== undefined) pairs.push(newest)
      if (content !== undefined) contentPairs.push(content)
    }
  }
  return { pairs, contentPairs }
}

/** The first comparison of trees that includes both members. */
export function treesOf(a: string, b: string, trees: readonly (TreeEvidence | undefined)[]): TreeEvidence | undefined {
  return trees.find((evidence) => evidence?.members.includes(a) && evidence.members.includes(b))
}

interface ComparedPair {
  /** The verdict of the trees or digests. */
  readonly content?: PairVerdict | undefined
  /** Equal to `content`, unless counts or mismatch counters show a difference that `content` does not cover. */
  readonly newest?: PairVerdict | undefined
}

function comparePair(a: MemberEvidence, b: MemberEvidence, trees: TreeEvidence | undefined): ComparedPair {
  // Trees take precedence over digests, which omit ACLs and depend on the JVM's charset.
  const treeVerdict = compareTrees(a, b, trees)
  if (treeVerdict !== undefined) return { content: treeVerdict, newest: treeVerdict }
  if (a.line !== b.line) return {}

  const content = compareDigests(a, b)
  if (content?.verdict === 'different') return { content, newest: content }
  return { content, newest: compareCounters(a, b) ?? content }
}

function compareTrees(a: MemberEvidence, b: MemberEvidence, trees: TreeEvidence | undefined): PairVerdict | undefined {
  if (trees === undefined) return undefined
  const differingZnodes = trees.differing[trees.members.indexOf(a.name)]?.[trees.members.indexOf(b.name)]
  // One differing znode proves a difference, but only complete trees prove agreement.
  const isConclusive = differingZnodes !== undefined && (differingZnodes > 0 || trees.complete)
  if (!isConclusive) return undefined
  return { a: a.name, b: b.name, verdict: differingZnodes === 0 ? 'same' : 'different', by: 'trees', zxid: trees.zxid }
}

/** Compares the digests at the highest zxid for which both members have one. */
function compareDigests(a: MemberEvidence, b: MemberEvidence): PairVerdict | undefined {
  const commonZxids = [...(a.digests?.keys() ?? [])].filter((zxid) => b.digests?.has(zxid))
  const lastZxid = commonZxids.sort(ascending).at(-1)
  if (lastZxid === undefined) return undefined
  const verdict = a.digests!.get(lastZxid) === b.digests!.get(lastZxid) ? 'same' : 'different'
  return { a: a.name, b: b.name, verdict, by: 'digests', zxid: lastZxid }
}

/** Returns undefined unless the znode counts or a follower's mismatch counter reveal a difference. */
function compareCounters(a: MemberEvidence, b: MemberEvidence): PairVerdict | undefined {
  const difference = { a: a.name, b: b.name, verdict: 'different' } as const
  if (countsDiffer(a, b)) return { ...difference, by: 'counts', zxid: a.zxid! }
  const follower = mismatchingFollower(a, b)
  if (follower?.zxid == null) return undefined
  return { ...difference, by: 'mismatches', zxid: follower.zxid }
}

/** The member whose mismatch counter grew while it followed the other one. */
function mismatchingFollower(a: MemberEvidence, b: MemberEvidence): MemberEvidence | undefined {
  if (a.mismatchesLeader === b.name) return a
  return b.mismatchesLeader === a.name ? b : undefined
}

function countsDiffer(a: MemberEvidence, b: MemberEvidence): boolean {
  if (a.counts === undefined || b.counts === undefined) return false
  if (a.zxid === null || a.zxid !== b.zxid) return false
  if (a.counts.znodes !== b.counts.znodes) return true
  const areEphemeralsKnown = a.counts.ephemerals !== null && b.counts.ephemerals !== null
  return areEphemeralsKnown && a.counts.ephemerals !== b.counts.ephemerals
}
