/* Memberships and their quorums (config/quorum.ts), with sets of members represented as bit masks. */
import { hasQuorum, votingGroups } from '../config/quorum.ts'
import { ZkopsError } from '../support/errors.ts'

export type Role = 'participant' | 'observer'

export interface Membership {
  readonly servers: ReadonlyMap<number, Role>
  /** The ids in each group. Empty for a majority quorum system. */
  readonly groups: ReadonlyMap<number, readonly number[]>
  /** The default weight is 1. */
  readonly weights: ReadonlyMap<number, number>
}

/**
 * A set of members as a bit mask, in which bit i stands for the i-th id of the universe. In the loops over a set,
 * `rest & -rest` is its lowest member, and `rest &= rest - 1` removes that member.
 */
export type Members = number

export const NO_MEMBERS: Members = 0

/** The values in the cache of a quorum system. A new typed array is filled with NOT_CACHED. */
const NOT_CACHED = 0
const QUORUM = 1
const NO_QUORUM = -1

export interface QuorumSystem {
  readonly voters: Members
  readonly isQuorum: (members: Members) => boolean
}

/** Some checks enumerate all subsets, so the number of members is limited. */
export const MAX_MEMBERS = 20

/** The ids that vote or are in a group in any membership, ascending. Throws `usage` if there are too many. */
export function universeOf(memberships: readonly Membership[]): readonly number[] {
  const ids = new Set(
    memberships.flatMap((membership) => [...votersOf(membership), ...[...membership.groups.values()].flat()]),
  )
  if (ids.size > MAX_MEMBERS) {
    throw new ZkopsError('usage', `cannot check ${ids.size} voters: the limit is ${MAX_MEMBERS}`)
  }
  return [...ids].sort((a, b) => a - b)
}

export function membersOf(universe: readonly number[], ids: Iterable<number>): Members {
  let members = 0
  for (const id of ids) {
    const bit = universe.indexOf(id)
    if (bit >= 0) members |= 1 << bit
  }
  return members
}

export function idsOf(universe: readonly number[], members: Members): number[] {
  return universe.filter((_, bit) => (members & (1 << bit)) !== 0)
}

export function votersOf({ servers }: Membership): readonly number[] {
  return [...servers].filter(([, role]) => role === 'participant').map(([id]) => id)
}

export function quorumSystem(membership: Membership, universe: readonly number[]): QuorumSystem {
  const { groups, weights } = membership
  const voters = votersOf(membership)
  const bitOf = (id: number) => membersOf(universe, [id])
  const bitGroups = votingGroups({ voters, groups: groups.values(), weights }).map(({ half, votes }) => ({
    half,
    votes: votes.map(({ id, weight }) => ({ id: bitOf(id), weight })),
  }))
  // A plan tests the same sets in each state, so results are cached, indexed by their bit mask.
  const answers = new Int8Array(1 << universe.length)
  return {
    voters: membersOf(universe, voters),
    isQuorum(members) {
      const index = members & (answers.length - 1)
      if (answers[index] === NOT_CACHED) {
        answers[index] = hasQuorum(bitGroups, (bit) => (members & bit) !== 0) ? QUORUM : NO_QUORUM
      }
      return answers[index] === QUORUM
    },
  }
}

export function countOf(members: Members): number {
  let count = 0
  for (let rest = members; rest !== 0; rest &= rest - 1) count++
  return count
}

/** The subsets with `size` members, those with low bits first. */
export function* subsetsOf(members: Members, size: number): Generator<Members> {
  if (size === 0) {
    yield NO_MEMBERS
    return
  }
  for (let rest = members; rest !== 0; rest &= rest - 1) {
    const lowest = rest & -rest
    for (const others of subsetsOf(rest & ~lowest, size - 1)) yield lowest | others
  }
}

/** The smallest set of at most `maxSize` members whose loss leaves some system without a quorum, or undefined. */
export function fatalLoss(systems: readonly QuorumSystem[], acting: Members, maxSize: number): Members | undefined {
  const voters = systems.reduce((all, system) => all | system.voters, 0)
  for (let size = 0; size <= Math.min(maxSize, countOf(acting & voters)); size++) {
    for (const lost of subsetsOf(acting & voters, size)) {
      if (systems.some(({ isQuorum }) => !isQuorum(acting & ~lost))) return lost
    }
  }
  return undefined
}

/** The number of arbitrary failures that `acting` tolerates, or -1 if it is not a quorum. */
export function toleratedFailures(systems: readonly QuorumSystem[], acting: Members): number {
  const lost = fatalLoss(systems, acting, MAX_MEMBERS)
  return lost === undefined ? countOf(acting) : countOf(lost) - 1
}

/**
 * Returns minimal quorums of `a` and `b` that share only `wipedMembers`, or undefined if there are none. The first
 * may have acknowledged a write, so it includes the members that are `certain` to have that write.
 */
export function disjointQuorums(
  a: QuorumSystem,
  b: QuorumSystem,
  { certain = 0, wipedMembers = 0 }: { readonly certain?: Members; readonly wipedMembers?: Members } = {},
): readonly [Members, Members] | undefined {
  const contestedVoters = a.voters & b.voters & ~certain & ~wipedMembers
  const alwaysInA = a.voters & (certain | wipedMembers | ~b.voters)
  const keepersOfWrite = certain & ~wipedMembers
  // Each contested voter goes to one of the quorums. The update steps through all subsets, from the full set down.
  for (let shareOfA = contestedVoters; ; shareOfA = (shareOfA - 1) & contestedVoters) {
    const quorumOfA = alwaysInA | shareOfA
    const quorumOfB = b.voters & ~shareOfA & ~keepersOfWrite
    if (a.isQuorum(quorumOfA) && b.isQuorum(quorumOfB)) {
      return [minimalQuorum(a, quorumOfA) | (a.voters & certain), minimalQuorum(b, quorumOfB)]
    }
    if (shareOfA === 0) return undefined
  }
}

/** Removes members for as long as the rest is a quorum. */
function minimalQuorum({ isQuorum, voters }: QuorumSystem, quorum: Members): Members {
  let keptMembers = quorum & voters
  for (let rest = keptMembers; rest !== 0; rest &= rest - 1) {
    const smallerSet = keptMembers & ~(rest & -rest)
    if (isQuorum(smallerSet)) keptMembers = smallerSet
  }
  return keptMembers
}
