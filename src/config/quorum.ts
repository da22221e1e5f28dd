/*
 * Quorum rules, as in the server's QuorumMaj and QuorumHierarchical.
 *
 *   majority      More than half of the voters. This is a single group in which all voters have the same weight.
 *   hierarchical  More than half of the weight in more than half of the groups. Groups and voters with zero weight
 *                 are not counted. Every id in a group entry adds to the weight of that group, even an observer,
 *                 which never acknowledges.
 */
export interface VotingGroup<Id> {
  /** Half of the total weight of all ids in the group. */
  readonly half: number
  readonly votes: readonly { readonly id: Id; readonly weight: number }[]
}

export interface VotingRules<Id> {
  readonly voters: readonly Id[]
  /** If there are no groups, a simple majority decides. */
  readonly groups: Iterable<readonly Id[]>
  /** The default weight is 1. */
  readonly weights: ReadonlyMap<Id, number | bigint>
}

export function votingGroups<Id>({ voters, groups, weights }: VotingRules<Id>): readonly VotingGroup<Id>[] {
  const voterIds = new Set(voters)
  const weightOf = (id: Id) => Number(weights.get(id) ?? 1)
  const weightedGroups = [...groups].map((ids) => ({
    half: ids.reduce((sum, id) => sum + weightOf(id), 0) / 2,
    votes: ids.filter((id) => voterIds.has(id)).map((id) => ({ id, weight: weightOf(id) })),
  }))
  if (weightedGroups.length === 0) return [{ half: voters.length / 2, votes: voters.map((id) => ({ id, weight: 1 })) }]
  return weightedGroups.filter(({ half }) => half > 0)
}

export function hasQuorum<Id>(groups: readonly VotingGroup<Id>[], acknowledged: (id: Id) => boolean): boolean {
  let groupsWithQuorum = 0
  for (const { half, votes } of groups) {
    let sum = 0
    for (const { id, weight } of votes) if (acknowledged(id)) sum += weight
    if (sum > half) groupsWithQuorum++
  }
  return groupsWithQuorum > groups.length / 2
}

/**
 * Returns how many acknowledging voters can fail in the worst case without losing quorum. A negative result is the
 * number of voters missing for a quorum, counting the highest weights first. If no quorum is possible, it is the number
 * of all voters that do not acknowledge.
 */
export function quorumMargin<Id>(groups: readonly VotingGroup<Id>[], acknowledged: (id: Id) => boolean): number {
  // A group with a majority has an entry in the first list, and any other group has one in the second.
  const failuresToLose: number[] = []
  const votesToWin: number[] = []
  let absentCount = 0
  for (const { half, votes } of groups) {
    const byWeight = votes.toSorted((a, b) => b.weight - a.weight)
    const presentVotes = byWeight.filter(({ id }) => acknowledged(id))
    const absentVotes = byWeight.filter(({ id }) => !acknowledged(id))
    absentCount += absentVotes.length
    const lead = presentVotes.reduce((sum, { weight }) => sum + weight, 0) - half
    if (lead > 0) failuresToLose.push(votesUntil(presentVotes, (lostWeight) => lostWeight >= lead))
    else votesToWin.push(votesUntil(absentVotes, (gainedWeight) => lead + gainedWeight > 0))
  }

  const surplusGroups = failuresToLose.length - Math.floor(groups.length / 2)
  // The quorum ends with the loss of that many groups, so it survives one failure less than the cheapest such loss.
  if (surplusGroups > 0) return sumOfSmallest(failuresToLose, surplusGroups) - 1
  const groupsToWin = 1 - surplusGroups
  const shortfall = Math.min(absentCount, sumOfSmallest(votesToWin, groupsToWin))
  return -Math.max(1, shortfall)
}

/** Counts votes, in order, until their total weight is enough. Returns Infinity if it never is. */
function votesUntil(votes: readonly { readonly weight: number }[], isEnough: (weight: number) => boolean): number {
  let totalWeight = 0
  for (const [i, { weight }] of votes.entries()) {
    totalWeight += weight
    if (isEnough(totalWeight)) return i + 1
  }
  return Infinity
}

const sumOfSmallest = (costs: readonly number[], count: number): number =>
  costs
    .toSorted((a, b) => a - b)
    .slice(0, count)
    .reduce((sum, cost) => sum + cost, 0)
