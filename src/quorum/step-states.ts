/*
 * Splits each step of a change into its intermediate states:
 *
 *   reconfig   deciding: quorums of both the old and the new membership must acknowledge; observers do not
 *              reconnecting: promoted observers reconnect as voters
 *              after: quorums of the new membership
 *   files      changing: any mixture of members uses the old and the new files
 *              restarting: the same, with one member down
 *              after
 *   restart    restarting: one member at a time
 *   stop       after
 *   start      returning: running without the latest writes, or without any; after: caught up
 */
import {
  countOf,
  type Members,
  type Membership,
  membersOf,
  NO_MEMBERS,
  type QuorumSystem,
  subsetsOf,
  toleratedFailures,
  votersOf,
} from './quorum.ts'

export type Step =
  | { readonly kind: 'reconfig' | 'files'; readonly to: Membership }
  | { readonly kind: 'restart' | 'stop'; readonly ids: readonly number[] }
  | { readonly kind: 'start'; readonly ids: readonly number[]; readonly empty: boolean }

export type Phase = 'before' | 'deciding' | 'reconnecting' | 'changing' | 'restarting' | 'returning' | 'after'

export interface StepState extends Omit<State, 'membership'> {
  readonly phase: Phase
  /** The memberships that must each have a quorum. */
  readonly needed: readonly Membership[]
  /** The memberships that can each elect a leader independently. */
  readonly electing: readonly Membership[]
  /** The running members that have the latest writes and can acknowledge. */
  readonly acting: Members
  /** The members that the step itself takes down. */
  readonly unavailable: Members
  /** The number of further failures that the state must survive. */
  readonly budget: number
}

export interface State {
  readonly membership: Membership
  readonly running: Members
  /** The running members that have the latest writes. */
  readonly current: Members
  /** The running members that have lost the writes that they acknowledged. */
  readonly wipedMembers: Members
}

export function stableState(phase: Phase, { membership, ...members }: State, budget: number): StepState {
  const memberships = [membership]
  return {
    ...members,
    phase,
    needed: memberships,
    electing: memberships,
    acting: members.current,
    unavailable: NO_MEMBERS,
    budget,
  }
}

export interface Context {
  readonly universe: readonly number[]
  readonly failures: number
  readonly systemOf: (membership: Membership) => QuorumSystem
}

/** The intermediate states of a step, and the state after it. */
interface Transition {
  readonly states: readonly StepState[]
  readonly next: State
}

export function statesOfStep(step: Step, state: State, context: Context): Transition {
  const { universe, failures } = context
  switch (step.kind) {
    case 'reconfig':
      return reconfigTransition(step.to, state, context)
    case 'files':
      return filesTransition(step.to, state, context)
    case 'restart': {
      const stable = stableState('after', state, failures)
      return { states: restarts(stable, membersOf(universe, step.ids), context), next: state }
    }
    case 'stop':
      return stopTransition(membersOf(universe, step.ids), state)
    case 'start':
      return startTransition(step, state, context)
  }
}

function reconfigTransition(to: Membership, state: State, { universe, failures }: Context): Transition {
  const { membership: oldMembership, running, current } = state
  const next = { ...state, membership: to }
  const observers = membersOf(universe, oldMembership.servers.keys()) & ~membersOf(universe, votersOf(oldMembership))
  const deciding = {
    ...stableState('deciding', state, failures),
    needed: [oldMembership, to],
    acting: current & ~observers,
  }
  const promotedMembers = observers & membersOf(universe, votersOf(to))
  if (promotedMembers === NO_MEMBERS) return { states: [deciding], next }

  const reconnecting = withMembersDown(stableState('reconnecting', next, failures), promotedMembers & running)
  return { states: [deciding, reconnecting], next }
}

function filesTransition(to: Membership, state: State, context: Context): Transition {
  const oldMembership = state.membership
  const changing = {
    ...stableState('changing', state, context.failures),
    needed: [oldMembership, to],
    electing: [oldMembership, to],
  }
  const stayingIds = [...oldMembership.servers.keys()].filter((id) => to.servers.has(id))
  const restarting = restarts(changing, membersOf(context.universe, stayingIds), context)
  return { states: [changing, ...restarting], next: { ...state, membership: to } }
}

function stopTransition(members: Members, state: State): Transition {
  const { running, current, wipedMembers } = state
  const next = {
    ...state,
    running: running & ~members,
    current: current & ~members,
    wipedMembers: wipedMembers & ~members,
  }
  return { states: [], next }
}

function startTransition(
  step: Extract<Step, { kind: 'start' }>,
  state: State,
  { universe, failures }: Context,
): Transition {
  const { running, current, wipedMembers } = state
  const members = membersOf(universe, step.ids)
  const unsyncedMembers = step.empty ? members : members & ~running
  const unsyncedState = {
    ...state,
    running: running | members,
    current: current & ~unsyncedMembers,
    wipedMembers: step.empty ? wipedMembers | members : wipedMembers,
  }
  const next = { ...unsyncedState, current: unsyncedState.current | members, wipedMembers: wipedMembers & ~members }
  const returning = stableState('returning', unsyncedState, failures)
  return { states: [withMembersDown(returning, current & unsyncedMembers)], next }
}

/** The members that the step itself takes down count against the failure budget. */
function withMembersDown(stepState: StepState, unavailable: Members): StepState {
  const budget = Math.max(0, stepState.budget - countOf(unavailable))
  return { ...stepState, acting: stepState.acting & ~unavailable, unavailable, budget }
}

/** One state per restart of an acting voter. Memberships that tolerate no failure at full strength are exempt. */
function restarts(stepState: StepState, members: Members, { systemOf }: Context): StepState[] {
  const tolerantMemberships = stepState.needed.filter(
    (membership) => toleratedFailures([systemOf(membership)], systemOf(membership).voters) >= 1,
  )
  if (tolerantMemberships.length === 0) return []
  const voters = stepState.needed.reduce((all, membership) => all | systemOf(membership).voters, 0)
  return [...subsetsOf(members & stepState.acting & voters, 1)].map((member) =>
    withMembersDown({ ...stepState, needed: tolerantMemberships, phase: 'restarting' }, member),
  )
}
