/*
 * A change of the static server list that is rolled out one member at a time. Until the last restart, some members count
 * votes by the old list and some by the new one, so the change is safe only if all their quorums overlap.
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
  /** Members that stay down throughout. They affect only `outage`. */
  readonly down?: readonly number[]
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
  const { from, to, alsoRunning = [], down = [] } = change
  const counterexample = [from, ...alsoRunning].map((list) => findSplitBrain(list, to)).find((found) => found !== null)
  if (counterexample !== undefined) {
    const lists = safeLists(from, to)
    const isMixed = alsoRunning.some((list) => findSplitBrain(list, lists?.[0] ?? to) !== null)
    return { safe: false, counterexample, lists: lists !== null && isMixed ? [from, ...lists] : lists }
  }
  const order = rolloutOrder(change)
  const stopsFirst: Step[] = order[0]?.action === 'stop' ? [{ kind: 'stop', ids: [order[0].id] }] : []
  return { safe: true, order, outage: firstFault(from, [...stopsFirst, { kind: 'files', to }], down) }
}

function firstFault(from: Membership, steps: readonly Step[], down: readonly number[] = []): Counterexample | null {
  return checkPlan({ from, steps, down, behind: [], empty: [], failures: 0, emptyReturns: false }).counterexample
}

/** Finds two disjoint quorums while both lists are in use, or returns null. Throws `usage` for too many voters. */
export function findSplitBrain(from: Membership, to: Membership): Counterexample | null {
  const fault = firstFault(from, [{ kind: 'files', to }])
  return fault?.kind === 'two-leaders' ? fault : null
}

const RANK = { outgoingLeader: 0, newVoter: 1, voter: 2, observer: 3, leader: 4, leaving: 5 }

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
    const votes = to.servers.get(id) === 'participant'
    if (id === leader) return votes ? RANK.leader : RANK.outgoingLeader
    if (action === 'stop') return RANK.leaving
    if (votes && from.servers.get(id) !== 'participant') return RANK.newVoter
    return votes ? RANK.voter : RANK.observer
  }
  return steps.sort((a, b) => rank(a) - rank(b))
}

/** Changes one voter at a time, in StatefulSet order. Observer-only changes are merged into the next list. */
function safeLists(from: Membership, to: Membership): Membership[] | null {
  const lists: Membership[] = []
  const voters = (list: Membership): string => [...votersOf(list)].sort((a, b) => a - b).join()
  for (const servers of oneByOne(from, to, { highestLeavesFirst: true })) {
    const list = withGroups(servers, from, to)
    if (![lists.at(-1) ?? from, to].some((other) => voters(other) === voters(list))) lists.push(list)
  }
  lists.push(to)
  return lists.every((list, i) => findSplitBrain(lists[i - 1] ?? from, list) === null) ? lists : null
}

/** Each voter keeps its old group and weight, and a new voter takes its new ones. */
function withGroups(servers: ReadonlyMap<number, Role>, from: Membership, to: Membership): Membership {
  const groups = new Map<number, number[]>()
  const weights = new Map<number, number>()
  const plain = { servers, groups: new Map(), weights: new Map() }
  for (const id of votersOf(plain)) {
    const source = from.servers.get(id) === 'participant' ? from : to
    const group = [...source.groups].find(([, ids]) => ids.includes(id))?.[0]
    if (group === undefined) return plain
    groups.set(group, [...(groups.get(group) ?? []), id])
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
