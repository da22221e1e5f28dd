/*
 * Determines how much of a member's history a majority of the voters has, from the comparisons of their logs. The rest
 * is its tail. In a comparison, `common` is the zxid range that both members have, and `only` lists the runs of
 * transactions that one of them lacks. A branch is such a run after which the histories diverge.
 */

import { counterOf, epochOf } from '../../../formats/zxid.ts'
import { ascending, maxOf, minOf } from '../../../support/bigint.ts'
import type { ComparedDirectory, ComparedMember, MemberPair } from '../compare.ts'

export const BEFORE_FIRST_ZXID = 0n
/** The last zxid of epoch 0. */
const LAST_STANDALONE_ZXID = 0xffff_ffffn

export const majoritySize = (voters: readonly ComparedMember[]): number => Math.floor(voters.length / 2) + 1

/** A majority is known to have the member's transactions up to `agreedTo`, and may have had them up to `sharedTo`. */
export function majorityReach(
  member: ComparedMember,
  voters: readonly ComparedMember[],
  memberPairs: readonly MemberPair[],
): { readonly agreedTo: bigint; readonly sharedTo: bigint } {
  const agreedZxids: bigint[] = []
  const sharedZxids: bigint[] = []
  for (const voter of voters) {
    if (voter === member) {
      agreedZxids.push(member.reach.lastZxid)
      sharedZxids.push(member.reach.lastZxid)
      continue
    }
    const pair = memberPairs.find(({ a, b }) => a === voter || b === voter)
    if (pair !== undefined) agreedZxids.push(agreement(pair))
    sharedZxids.push(maxSharedZxid(member, voter, pair))
  }

  // The Nth highest zxid is the highest that N voters have reached.
  const reachedByMajority = (zxids: readonly bigint[]): bigint =>
    zxids.toSorted(ascending).at(-majoritySize(voters)) ?? BEFORE_FIRST_ZXID
  return { agreedTo: reachedByMajority(agreedZxids), sharedTo: reachedByMajority(sharedZxids) }
}

/** A majority may have had the member's transactions up to `sharedTo`. */
export function uncommittedTail(lastZxid: bigint, sharedTo: bigint): ComparedDirectory['tail'] {
  // A standalone server commits everything that it logs, in epoch 0.
  const committedTo = epochOf(sharedTo) === 0n ? maxOf(sharedTo, minOf(lastZxid, LAST_STANDALONE_ZXID)) : sharedTo
  // Counter 0 is not a transaction. A snapshot has that zxid if it was sent before the epoch's first transaction.
  if (lastZxid <= committedTo || counterOf(lastZxid) === 0n) return null
  return { fromZxid: committedTo + 1n, toZxid: lastZxid }
}

/** The zxid up to which both members have the same transactions. */
function agreement({ logs }: MemberPair): bigint {
  return logs.common === null ? BEFORE_FIRST_ZXID : [logs.common.toZxid, ...divergencePoints(logs)].reduce(minOf)
}

/** The last common zxid before each divergence. A dead branch does not count: its member has discarded it. */
function divergencePoints({ firstDifference, only, compared }: MemberPair['logs']): readonly bigint[] {
  const branchPoints = only.flatMap(({ kind, dead, after }) =>
    kind === 'branch' && !dead && after !== null ? [after] : [],
  )
  return compared.different > 0 && firstDifference !== null
    ? [...branchPoints, firstDifference.zxid - 1n]
    : branchPoints
}

/**
 * The zxid up to which `other` may have had the transactions of `member`. A transaction is ruled out only by logs of
 * the same history that begin before it, because an empty or purged directory may have contained it earlier.
 */
function maxSharedZxid(member: ComparedMember, other: ComparedMember, pair: MemberPair | undefined): bigint {
  if (pair === undefined || pair.logs.common === null || pair.logs.compared.different > 0) return member.reach.lastZxid
  const last = minOf(member.reach.lastZxid, other.reach.lastZxid)
  // A snapshot can be ahead of the member's logs, which then understate what the two have in common.
  const endsInSnapshot = [member, other].some(({ reach }) => reach.snapshot?.nameZxid === reach.lastZxid)
  return endsInSnapshot && divergencePoints(pair.logs).length === 0 ? last : agreement(pair)
}
