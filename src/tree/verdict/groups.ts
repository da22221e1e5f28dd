/*
 * Derives from the verdicts of pairs which members agree, and which differ from a majority. A group lists the names of
 * members that are linked by agreeing pairs. Content pairs are the verdicts of trees and digests, without counters.
 */

import { minOf } from '../../support/bigint.ts'
import { involves, zxidOf } from './pairs.ts'
import type { MemberEvidence, PairVerdict } from './verdict.ts'

/** Groups the members that agree, largest group first. A group that contains a differing pair is omitted. */
export function agreeingGroups(members: readonly MemberEvidence[], pairs: readonly PairVerdict[]): readonly string[][] {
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

export function isMajority(group: readonly string[], members: readonly MemberEvidence[]): boolean {
  const voters = members.filter(({ observer }) => observer !== true)
  return 2 * voters.filter(({ name }) => group.includes(name)).length > voters.length
}

/** Requires the group to agree at or after the differing zxid. Otherwise it is only one member against another. */
export function differsFromGroup(
  name: string,
  group: readonly string[],
  contentPairs: readonly PairVerdict[],
): boolean {
  const memberPairs = contentPairs.filter(
    (pair) => involves(pair, name) && group.some((other) => involves(pair, other)),
  )
  if (memberPairs.length === 0 || memberPairs.some(({ verdict }) => verdict === 'same')) return false

  const firstDifferingZxid = memberPairs.map(zxidOf).reduce(minOf)
  const groupPairs = contentPairs.filter(
    ({ a, b, zxid }) => group.includes(a) && group.includes(b) && zxid >= firstDifferingZxid,
  )
  const differsByDigests = memberPairs.some(({ by }) => by === 'digests')

  return group.every((groupMember) => {
    const agreements = groupPairs.filter((pair) => involves(pair, groupMember))
    if (agreements.length === 0) return false
    if (agreements.some(({ by }) => by === 'trees')) return true
    // Digests omit ACLs, so equal digests are inconclusive if the difference may be in an ACL.
    const wasComparedDirectly = memberPairs.some((pair) => involves(pair, groupMember))
    return differsByDigests || wasComparedDirectly
  })
}

/** The members that are divergent or differ from most voters. Empty unless a majority remains without them. */
export function outliersOf(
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
