/*
 * Decides whether members have the same data: same, different or unknown. Commands collect evidence from files or
 * servers and pass it to this module. An equal or higher zxid is not evidence of equal data.
 *
 * The members are judged in pairs (pairs.ts), and those that agree are grouped (groups.ts).
 *
 * This directory is pure. znodes/members/ gathers the evidence from servers, and operations/data/compare/ from files.
 * `historyTally` judges whether one member's writes are in another's history when their zxids differ. `data compare`,
 * `recover` and the resync proof need that before they discard a member's files.
 */

import { epochOf } from '../../formats/zxid.ts'
import { minOf } from '../../support/bigint.ts'
import { agreeingGroups, differsFromGroup, isMajority, outliersOf } from './groups.ts'
import { comparePairs, involves, treesOf, zxidOf } from './pairs.ts'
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
  const { pairs, contentPairs } = comparePairs(members, trees)

  const groups = agreeingGroups(members, pairs)
  const majority = groups.find((group) => isMajority(group, members)) ?? []
  const divergent = members
    .map(({ name }) => name)
    .filter((name) => !majority.includes(name) && differsFromGroup(name, majority, contentPairs))
  const replaceable = divergent.filter((name) =>
    majority.some((other) => isContained(name, other, treesOf(name, other, trees))),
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
