/* Gathers evidence about the data of running members and derives the verdict. All live comparisons use this module. */

import { accessOf } from '../../ensemble/access.ts'
import { storedLogin } from '../../ensemble/assess.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { SessionAuth } from '../../ensemble/session.ts'
import { readDigests } from '../../net/observe/digests.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import type { ObservedMember } from '../../net/observe/model.ts'
import { type DataVerdict, judgeData, type MemberEvidence } from '../../tree/verdict/verdict.ts'
import { confirmCounts, currentMismatches, metricOf } from './samples.ts'
import type { TreeComparison, TreeScope } from './trees.ts'

export interface CompareOptions {
  readonly target: Target
  /**
   * The minimum amount of data to read. Any sign of a difference raises it to `small-trees`, which reads a small tree
   * completely and the top of a large one. A scope specifies a subtree to read regardless of its size.
   */
  readonly depth: 'counts' | 'small-trees' | TreeScope
  /** Servers that are not members yet, and so do not count toward a majority. */
  readonly joiners?: readonly ObservedMember[]
  /** The digest login. If it is null or undefined, a stored password is used, and there is no prompt. */
  readonly auth?: SessionAuth | null | undefined
  readonly signal: AbortSignal
}

export interface MemberComparison {
  readonly members: readonly ObservedMember[]
  /** In the order of `members`. */
  readonly evidence: readonly MemberEvidence[]
  /** The verdict of the counts, counters and digests alone. */
  readonly sampled: DataVerdict
  readonly trees: TreeComparison | null
  readonly verdict: DataVerdict
}

const SMALL_ZNODES = 10_000
const SMALL_BYTES = 32 << 20

/**
 * Samples the counts, counters and digests, then reads znodes if `depth` or a sign of a difference calls for it. Throws
 * `usage` and `input.*` for unusable credentials. A member that cannot be read is part of the result.
 */
export async function compareMembers(
  members: readonly ObservedMember[],
  request: CompareOptions,
): Promise<MemberComparison> {
  const { target, depth, auth, signal } = request
  const evidence = await sampleMembers(members, request)
  const sampled = judgeData(evidence)
  const scope = scopeToRead(members, evidence, depth)
  if (scope === null) return { members, evidence, sampled, trees: null, verdict: sampled }

  const { compareTrees } = await import('./trees.ts')
  const login = auth ?? (await storedLogin(target))
  const trees = await compareTrees(members, scope, { target, auth: login ?? null, signal })
  let verdict = judgeWithTrees(evidence, sampled, trees)

  // Digests omit ACLs and the latest transactions, so they cannot replace a requested znode comparison. A verdict of
  // "same" that did not examine ACLs rests on digests, and is therefore derived again without them.
  const reliesOnDigests = verdict.verdict === 'same' && !verdict.examined.acls
  if (isScope(depth) && reliesOnDigests) {
    const evidenceWithoutDigests = evidence.map((sample) => ({ ...sample, digests: undefined }))
    verdict = judgeWithTrees(evidenceWithoutDigests, sampled, trees)
  }
  return { members, evidence, sampled, trees, verdict }
}

const isScope = (depth: CompareOptions['depth']): depth is TreeScope => typeof depth === 'object'

/** Whether at least two members responded that run ZooKeeper rather than ClickHouse Keeper. */
const canCompare = (members: readonly ObservedMember[]): boolean =>
  members.filter((member) => member.answer !== null && !isKeeper(member)).length > 1

/** Reads the counts and the mismatch counters, and the digests if they are needed. */
async function sampleMembers(
  members: readonly ObservedMember[],
  { target, depth, joiners = [], signal }: CompareOptions,
): Promise<readonly MemberEvidence[]> {
  const options = { ...(await accessOf(target)), signal }
  const counts = await confirmCounts(members, options)
  const mismatches = canCompare(members) ? await currentMismatches(members, options) : []
  const evidence = counts.map(
    (sample, i): MemberEvidence => ({
      ...sample,
      ...mismatches[i],
      // A joiner is marked as an observer, so that it does not count toward a majority.
      observer: sample.observer || joiners.includes(members[i]!),
    }),
  )
  const needsDigests = depth !== 'counts' || (canCompare(members) && suggestsDifference(evidence))
  if (!needsDigests) return evidence

  const digestLists = await Promise.all(members.map((member) => (member.answer ? readDigests(member, options) : null)))
  return evidence.map((sample, i) => ({ ...sample, digests: digestLists[i] ?? undefined }))
}

/** Null if no znodes are to be read. */
function scopeToRead(
  members: readonly ObservedMember[],
  evidence: readonly MemberEvidence[],
  depth: CompareOptions['depth'],
): TreeScope | null {
  if (isScope(depth)) return depth
  const wantsTrees = canCompare(members) && (depth === 'small-trees' || suggestsDifference(evidence))
  return wantsTrees ? { path: '/', shallow: !members.every(hasSmallTree) } : null
}

function suggestsDifference(evidence: readonly MemberEvidence[]): boolean {
  return evidence.some(({ mismatches = 0 }) => mismatches > 0) || judgeData(evidence).verdict === 'different'
}

function hasSmallTree(member: ObservedMember): boolean {
  // A member that is not serving has no tree to read, so it does not limit the scope.
  if (member.answer === null || member.answer.state === 'looking') return true
  const znodes = metricOf(member, 'znode_count')
  return znodes !== null && znodes <= SMALL_ZNODES && (metricOf(member, 'approximate_data_size') ?? 0) <= SMALL_BYTES
}

/**
 * Derives the verdict from the samples and the compared znodes. A subtree is conclusive only if nothing suggests a
 * difference outside it. A subtree never justifies wiping a member, so `replaceable` is then empty.
 */
function judgeWithTrees(evidence: readonly MemberEvidence[], sampled: DataVerdict, trees: TreeComparison): DataVerdict {
  if (trees.path === '/') return judgeData(evidence, trees.evidence)
  const { members, differing, complete } = trees.evidence
  const differInSubtree = (a: string, b: string): boolean => differing[members.indexOf(a)]?.[members.indexOf(b)] !== 0
  const explainsEveryPair = sampled.pairs.every(({ a, b, verdict }) => verdict === 'same' || differInSubtree(a, b))
  const isSubtreeConclusive = trees.differing.count === 0 ? !suggestsDifference(evidence) : explainsEveryPair
  return { ...judgeData(evidence, { ...trees.evidence, complete: complete && isSubtreeConclusive }), replaceable: [] }
}
