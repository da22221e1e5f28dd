/*
 * Decides whether members have the same data: same, different or unknown. Commands collect evidence from files or
 * servers and pass it to this module. An equal or higher zxid is not evidence of equal data.
 *
 * Each pair of members is judged by its trees if they were compared, and otherwise by its newest common evidence.
 * Equal digests verify agreement up to their zxid. Counts and mismatch counters can only reveal a difference.
 */

import { epochOf } from '../../formats/zxid.ts'
import { ascending, minOf } from '../../support/bigint.ts'
import type { TreeEvidence } from './znodes.ts'

export interface MemberEvidence {
  readonly name: string
  /** The last zxid that the member has applied; null if it is unknown. */
  readonly zxid: bigint | null
  /** An observer does not count toward a majority. */
  readonly observer?: boolean
  /** Counts, digests and mismatches are compared only within one release line, such as "3.8". */
  readonly line?: string | undefined
  /** The counts at exactly `zxid`. Omit them unless the zxid was the same in two samples. */
  readonly counts?: { readonly znodes: number; readonly ephemerals: number | null } | undefined
  /** Tree digests by zxid. */
  readonly digests?: ReadonlyMap<bigint, bigint> | undefined
  /** The number of transactions whose digest did not match the member's tree; omitted if it is unknown. */
  readonly mismatches?: number | undefined
  /** The member's leader, if `mismatches` grew between two samples under that leader. */
  readonly mismatchesLeader?: string | undefined
}

export type EqualityVerdict = 'same' | 'different' | 'unknown'

/** The verdict for one pair of members. */
export interface PairVerdict {
  readonly a: string
  readonly b: string
  readonly verdict: 'same' | 'different'
  readonly by: 'trees' | 'digests' | 'counts' | 'mismatches'
  readonly zxid: bigint
}

/** Why a member's data could not be verified against all others, although no difference was found. */
export interface UnverifiedMember {
  readonly member: string
  /**
   * not-compared: no evidence links it to the others. mismatches: its counter is not 0. unchecked-tail: it has applied
   * transactions after the compared digest, and its counter is unknown or does not cover them.
   */
  readonly reason: 'not-compared' | 'mismatches' | 'unchecked-tail'
}

/** The scope of the verified agreement. */
export interface VerifiedScope {
  /** The largest group of members that the evidence shows to agree; empty if no two members do. */
  readonly members: readonly string[]
  /** True if complete trees were compared for all of them. Otherwise digests were used, which omit ACLs. */
  readonly acls: boolean
}

export interface DataVerdict {
  /** The verdict is `same` only if `examined` includes every member and covers the last transaction of each. */
  readonly verdict: EqualityVerdict
  readonly examined: VerifiedScope
  /** Same: all members agree up to this zxid. Different: the lowest zxid among the differing pairs. Otherwise null. */
  readonly zxid: bigint | null
  /** The pairs for which there is evidence. */
  readonly pairs: readonly PairVerdict[]
  /** The members that agree with each other and include a majority of the voters; empty if there is no such group. */
  readonly majority: readonly string[]
  /** The members whose digests or trees differ from the majority. They may still have the only copy of a write. */
  readonly divergent: readonly string[]
  /**
   * The divergent members, and those that differ from most voters; empty unless a majority remains. Taking them offline
   * loses no data, so the others need not be shown to agree.
   */
  readonly outliers: readonly string[]
  /** The divergent members whose complete trees have no write that the majority lacks. Only these may be wiped. */
  readonly replaceable: readonly string[]
  readonly unverified: readonly UnverifiedMember[]
}

/**
 * Pass every member, including those without evidence: they count toward the size of a majority. Trees may be compared
 * all at once, or pair by pair at different zxids.
 */
export function judgeData(members: readonly MemberEvidence[], ...trees: (TreeEvidence | undefined)[]): DataVerdict {
  const treesOf = (a: string, b: string): TreeEvidence | undefined =>
    trees.find((evidence) => evidence?.members.includes(a) && evidence.members.includes(b))
  const comparisons = members.flatMap((a, i) =>
    members.slice(i + 1).map((b) => comparePair(a, b, treesOf(a.name, b.name))),
  )
  const pairs = comparisons.map(({ newest }) => newest).filter((pair) => pair !== undefined)
  const contentPairs = comparisons.map(({ content }) => content).filter((pair) => pair !== undefined)

  const groups = agreeingGroups(members, pairs)
  const majority = groups.find((group) => isMajority(group, members)) ?? []
  const divergent = members
    .map(({ name }) => name)
    .filter((name) => !majority.includes(name) && differsFromGroup(name, majority, contentPairs))
  const replaceable = divergent.filter((name) =>
    majority.some((other) => isContained(name, other, treesOf(name, other))),
  )

  const [largestGroup = []] = groups
  const examined = verifiedScope(largestGroup, members, pairs)
  const unverified = members.flatMap((member) => unverifiedReasons(member, examined, pairs))
  const differingPairs = pairs.filter(({ verdict }) => verdict === 'different')
  const details = {
    examined,
    pairs,
    majority,
    divergent,
    outliers: outliersOf(members, divergent, differingPairs),
    replaceable,
    unverified,
  }
  if (differingPairs.length > 0) {
    return { verdict: 'different', zxid: differingPairs.map(zxidOf).reduce(minOf), ...details }
  }
  if (pairs.length === 0 || unverified.length > 0) return { verdict: 'unknown', zxid: null, ...details }
  return { verdict: 'same', zxid: pairs.map(zxidOf).reduce(minOf), ...details }
}

const zxidOf = ({ zxid }: PairVerdict): bigint => zxid
const involves = ({ a, b }: PairVerdict, name: string): boolean => a === name || b === name

function verifiedScope(
  group: readonly string[],
  members: readonly MemberEvidence[],
  pairs: readonly PairVerdict[],
): VerifiedScope {
  const treePairs = pairs.filter(({ by }) => by === 'trees')
  const treeGroups = agreeingGroups(members, treePairs)
  const isLinkedByTrees = treeGroups.some((treeGroup) => group.every((name) => treeGroup.includes(name)))
  return { members: group, acls: isLinkedByTrees && group.length > 0 }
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

/** Groups the members that agree, largest group first. A group that contains a differing pair is omitted. */
function agreeingGroups(members: readonly MemberEvidence[], pairs: readonly PairVerdict[]): readonly string[][] {
  let groups = members.map(({ name }) => [name])
  for (const pair of pairs.filter(({ verdict }) => verdict === 'same')) {
    const linkedGroups = groups.filter((group) => group.some((name) => involves(pair, name)))
    groups = [...groups.filter((group) => !linkedGroups.includes(group)), linkedGroups.flat()]
  }
  const hasConflict = (group: readonly string[]): boolean =>
    pairs.some(({ a, b, verdict }) => verdict === 'different' && group.includes(a) && group.includes(b))
  return groups
    .filter((group) => group.length > 1 && !hasConflict(group))
    .map((group) => members.map(({ name }) => name).filter((name) => group.includes(name)))
    .sort((x, y) => y.length - x.length)
}

function isMajority(group: readonly string[], members: readonly MemberEvidence[]): boolean {
  const voters = members.filter(({ observer }) => observer !== true)
  return 2 * voters.filter(({ name }) => group.includes(name)).length > voters.length
}

/** Requires the group to agree at or after the differing zxid. Otherwise it is only one member against another. */
function differsFromGroup(name: string, group: readonly string[], contentPairs: readonly PairVerdict[]): boolean {
  const memberPairs = contentPairs.filter(
    (pair) => involves(pair, name) && group.some((other) => involves(pair, other)),
  )
  if (memberPairs.length === 0 || memberPairs.some(({ verdict }) => verdict === 'same')) return false
  const firstDifferingZxid = memberPairs.map(zxidOf).reduce(minOf)
  const groupPairs = contentPairs.filter(
    ({ a, b, zxid }) => group.includes(a) && group.includes(b) && zxid >= firstDifferingZxid,
  )
  // Digests omit ACLs, so equal digests are inconclusive if the difference may be in an ACL.
  const isKnownToDiffer = (other: string): boolean =>
    memberPairs.some((pair) => pair.by === 'digests' || involves(pair, other))
  const isConfirmedByGroup = (other: string): boolean => {
    const agreements = groupPairs.filter((pair) => involves(pair, other))
    if (agreements.some(({ by }) => by === 'trees')) return true
    return agreements.length > 0 && isKnownToDiffer(other)
  }
  return group.every(isConfirmedByGroup)
}

function outliersOf(
  members: readonly MemberEvidence[],
  divergent: readonly string[],
  differingPairs: readonly PairVerdict[],
): readonly string[] {
  const names = members.map(({ name }) => name)
  const differingFrom = (name: string): readonly string[] =>
    differingPairs.filter((pair) => involves(pair, name)).map(({ a, b }) => (a === name ? b : a))
  const outliers = names.filter((name) => divergent.includes(name) || isMajority(differingFrom(name), members))
  const rest = names.filter((name) => !outliers.includes(name))
  return isMajority(rest, members) ? outliers : []
}

/** Whether complete trees show that the member `name` has no write that `other` lacks. */
function isContained(name: string, other: string, trees: TreeEvidence | undefined): boolean {
  if (trees?.complete !== true) return false
  const exclusiveWrites = trees.exclusive[trees.members.indexOf(name)]![trees.members.indexOf(other)]
  return exclusiveWrites === 0
}

function unverifiedReasons(
  { name, zxid, mismatches }: MemberEvidence,
  examined: VerifiedScope,
  pairs: readonly PairVerdict[],
): readonly UnverifiedMember[] {
  if (pairs.some((pair) => pair.verdict === 'different' && involves(pair, name))) return []
  if (!examined.members.includes(name)) return [{ member: name, reason: 'not-compared' }]
  const isVerifiedByTrees = examined.acls
  if (isVerifiedByTrees) return []

  // Equal trees or newer digests within a part of the group do not link that part to the rest.
  const links = pairs.filter(({ by, a }) => by === 'digests' && examined.members.includes(a))
  const agreedZxid = links.map(zxidOf).reduce(minOf)
  if (agreedZxid === zxid) return []
  // A counter shows agreement with the leader that wrote the tail. Two histories can reuse an epoch number, so only a
  // common digest in that epoch shows that the members had the same leader.
  if (mismatches === 0 && zxid !== null && epochOf(agreedZxid) === epochOf(zxid)) return []
  return [{ member: name, reason: (mismatches ?? 0) === 0 ? 'unchecked-tail' : 'mismatches' }]
}
