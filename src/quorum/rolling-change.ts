/*
 * A change of the static server list that is rolled out one member at a time. Until the last restart, some members count
 * votes by the old list and some by the new one, so the change is safe only if all their quorums overlap.
 *
 * `config generate` and `roll restart` use it. The container's start.sh has no zkops, so it repeats the overlap test
 * in awk, and a property test compares the two.
 */
import { type Counterexample, checkPlan, type Step } from './check-plan.ts'
import { oneByOne } from './one-by-one.ts'
import { type Membership, type Role, votersOf } from './quorum.ts'

export interface RollingChange {
  /** The server list that the members currently use. */
  readonly from: Membership
  /** The server list that the members will read at their next start. */
  readonly to: Membership
  /** Other lists that some members use, for example after an unfinished rollout. */
  readonly alsoRunning?: readonly Membership[]
  readonly leader?: number | undefined
}

export interface RolloutStep {
  readonly action: 'start' | 'restart' | 'stop'
  readonly id: number
}

export type RollingVerdict =
  | {
      readonly safe: true
      readonly order: readonly RolloutStep[]
      /** A state of the rollout that has no quorum, if any. Clients are blocked during it, but no write is lost. */
      readonly outage: Counterexample | null
    }
  | {
      readonly safe: false
      /** Two quorums that share no member. */
      readonly counterexample: Counterexample
      /** The lists to roll out completely, one after another, ending with `to`. Null if no such sequence was found. */
      readonly lists: readonly Membership[] | null
    }

/** Checks a rolling change for safety. Addresses are not compared. Throws `usage` if there are too many voters. */
export function judgeRollingChange(change: RollingChange): RollingVerdict {
  const { from, to, alsoRunning = [] } = change
  const counterexample = [from, ...alsoRunning]
    .map((list) => findSplitBrain(list, to))
    .find((splitBrain) => splitBrain !== null)
  if (counterexample !== undefined) {
    return { safe: false, counterexample, lists: suggestedLists(change) }
  }
  const order = rolloutOrder(change)
  // A leader that leaves the ensemble is stopped before any restart, so the outage check begins with that stop.
  const initialStops: Step[] = order[0]?.action === 'stop' ? [{ kind: 'stop', ids: [order[0].id] }] : []
  return { safe: true, order, outage: findCounterexample(from, [...initialStops, { kind: 'files', to }]) }
}

/**
 * Suggests lists that lead safely to `to`, or returns null if none were found. If a list from an unfinished rollout
 * conflicts with the first suggested one, all members return to `from` first.
 */
function suggestedLists({ from, to, alsoRunning = [] }: RollingChange): readonly Membership[] | null {
  const lists = oneVoterAtATime(from, to)
  const firstList = lists?.[0] ?? to
  const hasConflict = alsoRunning.some((list) => findSplitBrain(list, firstList) !== null)
  return lists !== null && hasConflict ? [from, ...lists] : lists
}

function findCounterexample(from: Membership, steps: readonly Step[]): Counterexample | null {
  return checkPlan({ from, steps, down: [], behind: [], empty: [], failures: 0, emptyReturns: false }).counterexample
}

/** Finds two disjoint quorums while both lists are in use, or returns null. Throws `usage` for too many voters. */
export function findSplitBrain(from: Membership, to: Membership): Counterexample | null {
  const fault = findCounterexample(from, [{ kind: 'files', to }])
  return fault?.kind === 'two-leaders' ? fault : null
}

/** Members with a lower rank go first. */
const ROLLOUT_RANK = { outgoingLeader: 0, newVoter: 1, voter: 2, observer: 3, leader: 4, leaving: 5 }

/**
 * A member follows only a leader that is a voter in its own list. The leader therefore restarts last, once all others
 * have the new list, or first if it loses its vote. Other departing members stop last, as the old list counts them.
 */
function rolloutOrder({ from, to, leader }: RollingChange): RolloutStep[] {
  const ids = [...new Set([...from.servers.keys(), ...to.servers.keys()])].sort((a, b) => b - a)
  const steps = ids.map((id): RolloutStep => {
    if (!to.servers.has(id)) return { action: 'stop', id }
    return { action: from.servers.has(id) ? 'restart' : 'start', id }
  })
  const rank = ({ action, id }: RolloutStep): number => {
    const willVote = to.servers.get(id) === 'participant'
    if (id === leader) return willVote ? ROLLOUT_RANK.leader : ROLLOUT_RANK.outgoingLeader
    if (action === 'stop') return ROLLOUT_RANK.leaving
    if (willVote && from.servers.get(id) !== 'participant') return ROLLOUT_RANK.newVoter
    return willVote ? ROLLOUT_RANK.voter : ROLLOUT_RANK.observer
  }
  return steps.sort((a, b) => rank(a) - rank(b))
}

/**
 * Returns lists that change one voter at a time, in StatefulSet order, or null if even those can split the ensemble.
 * Observer-only changes are merged into the next list.
 */
function oneVoterAtATime(from: Membership, to: Membership): Membership[] | null {
  const lists: Membership[] = []
  const voterKey = (list: Membership): string => [...votersOf(list)].sort((a, b) => a - b).join()
  for (const servers of oneByOne(from, to, { highestLeavesFirst: true })) {
    const list = withGroups(servers, from, to)
    const previousList = lists.at(-1) ?? from
    if (voterKey(list) !== voterKey(previousList) && voterKey(list) !== voterKey(to)) lists.push(list)
  }
  lists.push(to)

  const predecessors = [from, ...lists]
  const isSafe = lists.every((list, i) => findSplitBrain(predecessors[i]!, list) === null)
  return isSafe ? lists : null
}

/**
 * Each voter keeps its old group and weight, and a new voter takes those of `to`. If any voter has no group, the whole
 * list has no groups.
 */
function withGroups(servers: ReadonlyMap<number, Role>, from: Membership, to: Membership): Membership {
  const groups = new Map<number, number[]>()
  const weights = new Map<number, number>()
  const ungroupedList = { servers, groups: new Map(), weights: new Map() }
  for (const id of votersOf(ungroupedList)) {
    const source = from.servers.get(id) === 'participant' ? from : to
    const group = [...source.groups].find(([, ids]) => ids.includes(id))?.[0]
    if (group === undefined) return ungroupedList
    groups.getOrInsert(group, []).push(id)
    const weight = source.weights.get(id)
    if (weight !== undefined) weights.set(id, weight)
  }
  return { servers, groups, weights }
}

/** The list in the notation of `zkops quorum simulate`, such as `1,2,3,4:observer`. */
export function listText({ servers, groups, weights }: Membership): string {
  return [
    ...[...servers].sort(([a], [b]) => a - b).map(([id, role]) => (role === 'observer' ? `${id}:observer` : `${id}`)),
    ...[...groups].map(([group, ids]) => `group.${group}=${ids.join(':')}`),
    ...[...weights].map(([id, weight]) => `weight.${id}=${weight}`),
  ].join(',')
}
