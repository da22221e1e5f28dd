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
  type QuorumSystem,
  subsetsOf,
  toleratedFailures,
  votersOf,
} from './quorum.ts'

export type Step =
  | { readonly kind: 'reconfig' | 'files'; readonly to: Membership }
  | { readonly kind: 'restart'; readonly ids: readonly number[] }
  | { readonly kind: 'stop'; readonly ids: readonly number[] }
  | { readonly kind: 'start'; readonly ids: readonly number[]; readonly empty: boolean }

export type Phase = 'before' | 'deciding' | 'reconnecting' | 'changing' | 'restarting' | 'returning' | 'after'

/** An intermediate state of the ensemble during a step. */
export interface StepState extends Omit<State, 'membership'> {
  readonly phase: Phase
  /** The memberships that must each have a quorum. */
  readonly needed: readonly Membership[]
  /** The memberships that can each elect a leader independently. */
  readonly electing: readonly Membership[]
  /** The running members that have the latest writes and can acknowledge. */
  readonly acting: Members
  readonly unavailable: Members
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
  const systems = [membership]
  return { ...members, phase, needed: systems, electing: systems, acting: members.current, unavailable: 0, budget }
}

export interface Context {
  readonly universe: readonly number[]
  readonly failures: number
  readonly systemOf: (membership: Membership) => QuorumSystem
}

/** Returns the intermediate states of a step, and the state after it. */
export function statesOfStep(step: Step, state: State, context: Context): { moments: StepState[]; next: State } {
  const { universe, failures } = context
  const { membership: old, running, current, wipedMembers } = state
  const stable = stableState('after', state, failures)
  if ('to' in step) {
    const next = { ...state, membership: step.to }
    const both = { ...stable, needed: [old, step.to] }
    if (step.kind === 'reconfig') {
      const observers = membersOf(universe, old.servers.keys()) & ~membersOf(universe, votersOf(old))
      const deciding: StepState = { ...both, phase: 'deciding', electing: [old], acting: stable.acting & ~observers }
      const promoted = observers & membersOf(universe, votersOf(step.to))
      const reconnecting = withMembersDown(stableState('reconnecting', next, failures), promoted & running)
      return { moments: promoted === 0 ? [deciding] : [deciding, reconnecting], next }
    }
    const changing: StepState = { ...both, phase: 'changing', electing: [old, step.to] }
    const staying = [...old.servers.keys()].filter((id) => step.to.servers.has(id))
    return { moments: [changing, ...restarts(changing, membersOf(universe, staying), context)], next }
  }
  const ids = membersOf(universe, step.ids)
  if (step.kind === 'restart') return { moments: restarts(stable, ids, context), next: state }
  if (step.kind === 'stop') {
    const next = { ...state, running: running & ~ids, current: current & ~ids, wipedMembers: wipedMembers & ~ids }
    return { moments: [], next }
  }
  const started = step.empty ? ids : ids & ~running
  const returned = {
    ...state,
    running: running | ids,
    current: current & ~started,
    wipedMembers: step.empty ? wipedMembers | ids : wipedMembers,
  }
  const next = { ...returned, current: returned.current | ids, wipedMembers: wipedMembers & ~ids }
  const returning = stableState('returning', returned, failures)
  return { moments: [withMembersDown(returning, current & started)], next }
}

/** The members that the step itself takes down count against the failure budget. */
function withMembersDown(stepState: StepState, unavailable: Members): StepState {
  const budget = Math.max(0, stepState.budget - countOf(unavailable))
  return { ...stepState, acting: stepState.acting & ~unavailable, unavailable, budget }
}

/** One state per restart of an acting voter. Memberships that tolerate no failure at full strength are exempt. */
function restarts(stepState: StepState, members: Members, { systemOf }: Context): StepState[] {
  const needed = stepState.needed.filter((one) => toleratedFailures([systemOf(one)], systemOf(one).voters) >= 1)
  if (needed.length === 0) return []
  const voters = stepState.needed.reduce((all, one) => all | systemOf(one).voters, 0)
  return [...subsetsOf(members & stepState.acting & voters, 1)].map((one) =>
    withMembersDown({ ...stepState, needed, phase: 'restarting' }, one),
  )
}
