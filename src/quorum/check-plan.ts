/*
 * Checks whether a plan of ensemble changes can fail. Each step is split into its intermediate states (step-states.ts), and
 * each state is tested with every loss of up to `failures` members. docs/quorum.md has the limits.
 *
 * In the model, each member is up or down, is current or behind, has kept or lost the writes that it acknowledged, and
 * uses the old or the new membership. Quorums follow QuorumMaj and QuorumHierarchical. A member that restarts counts as
 * one of the failures.
 *
 * The worst outcome of a step is reported: two leaders (two disjoint quorums), lost writes (a quorum in which no member
 * has what another quorum acknowledged), a change that is never committed, or an outage (no quorum).
 *
 * `Members` is a bit set over `universe`, the ids of all members in the plan, so `a & ~b` means "a without b".
 */

import {
  idsOf,
  type Members,
  type Membership,
  membersOf,
  type QuorumSystem,
  quorumSystem,
  toleratedFailures,
  universeOf,
} from './quorum.ts'
import {
  type Context,
  type Phase,
  type State,
  type Step,
  type StepState,
  stableState,
  statesOfStep,
} from './step-states.ts'
import { findViolation, type PlanContext, type SystemOf, type Violation } from './violations.ts'

export type { Phase, Step } from './step-states.ts'

export interface QuorumPlan {
  readonly from: Membership
  readonly steps: readonly Step[]
  /** The members and joiners that are down. */
  readonly down: readonly number[]
  /** The members that are running without the latest writes. */
  readonly behind: readonly number[]
  /** The members that are running but have lost the writes that they acknowledged. */
  readonly empty: readonly number[]
  /** The number of simultaneous failures to tolerate (default: 1, or 0 if the initial ensemble tolerates none). */
  readonly failures?: number | undefined
  /** Whether a failed member comes back with an empty disk. */
  readonly emptyReturns: boolean
}

/** A state is reported by the first of these kinds that applies. */
const KINDS_WORST_FIRST = ['two-leaders', 'lost-writes', 'undecided', 'stopped'] as const

export interface Counterexample {
  readonly kind: (typeof KINDS_WORST_FIRST)[number]
  /** 0 is the initial state. */
  readonly step: number
  readonly phase: Phase
  /** Members that are down because the step restarts or reconnects them. */
  readonly away: readonly number[]
  /** The members whose loss causes the failure. */
  readonly lost: readonly number[]
  /** The membership that has no quorum, or that elects a leader which lacks acknowledged writes. */
  readonly membership: Membership
  /** These three lists contain only voters of `membership`. */
  readonly down: readonly number[]
  readonly behind: readonly number[]
  readonly empty: readonly number[]
  /** Voters of the new membership that are still connected as observers. */
  readonly observing: readonly number[]
  /**
   * For two leaders, a quorum of the old and of the new membership. For lost writes, the acknowledging and the electing
   * quorum.
   */
  readonly quorums: readonly (readonly number[])[]
  /** The old membership, set only for two leaders. */
  readonly old: Membership | null
}

/** The state of the ensemble after a step. */
export interface StepOutcome {
  readonly step: number
  readonly membership: Membership
  readonly down: readonly number[]
  /** The number of failures tolerated, or -1 if the ensemble has no quorum. */
  readonly survives: number
}

export interface Verdict {
  readonly safe: boolean
  readonly failures: number
  readonly counterexample: Counterexample | null
  /** The first entry is the initial state. */
  readonly outcomes: readonly StepOutcome[]
}

/** Throws `usage` for more members than can be checked. */
export function checkPlan(plan: QuorumPlan): Verdict {
  const { steps, from } = plan
  const universe = universeOf([from, ...steps.flatMap((step) => ('to' in step ? [step.to] : []))])
  const systems = new Map<Membership, QuorumSystem>()
  const systemOf = (membership: Membership): QuorumSystem =>
    systems.getOrInsertComputed(membership, () => quorumSystem(membership, universe))
  const initialState = buildInitialState(plan, universe)
  const defaultFailures = (): number => (countToleratedFailures(initialState, systemOf) > 0 ? 1 : 0)
  const failures = plan.failures ?? defaultFailures()
  const context: PlanContext = { universe, failures, systemOf, emptyReturns: plan.emptyReturns }

  let state = initialState
  const outcomes = [outcomeAfter(0, state, context)]
  let counterexample = worstCounterexample(0, [stableState('before', state, failures)], context)
  for (const [i, step] of steps.entries()) {
    const { states, next } = statesOfStep(step, state, context)
    // The final state comes first, so that a lasting problem is reported in preference to a transient one.
    counterexample ??= worstCounterexample(i + 1, [stableState('after', next, failures), ...states], context)
    state = next
    outcomes.push(outcomeAfter(i + 1, state, context))
  }
  return { safe: counterexample === null, failures, counterexample, outcomes }
}

const allMembers = (universe: readonly number[]): Members => membersOf(universe, universe)

function buildInitialState({ from, down, empty, behind }: QuorumPlan, universe: readonly number[]): State {
  const running = allMembers(universe) & ~membersOf(universe, down)
  const wipedMembers = running & membersOf(universe, empty)
  const current = running & ~wipedMembers & ~membersOf(universe, behind)
  return { membership: from, running, current, wipedMembers }
}

function countToleratedFailures({ membership, current }: State, systemOf: SystemOf): number {
  return toleratedFailures([systemOf(membership)], current)
}

function outcomeAfter(step: number, state: State, { universe, systemOf }: Context): StepOutcome {
  const down = idsOf(universe, allMembers(universe) & ~state.running)
  return { step, membership: state.membership, down, survives: countToleratedFailures(state, systemOf) }
}

function worstCounterexample(step: number, states: readonly StepState[], context: PlanContext): Counterexample | null {
  const counterexamples: Counterexample[] = []
  for (const stepState of states) {
    const violation = findViolation(stepState, context)
    if (violation !== undefined) counterexamples.push(toCounterexample(violation, step, stepState, context))
  }
  counterexamples.sort((a, b) => KINDS_WORST_FIRST.indexOf(a.kind) - KINDS_WORST_FIRST.indexOf(b.kind))
  return counterexamples[0] ?? null
}

function toCounterexample(
  { kind, lost, membership, quorums }: Violation,
  step: number,
  stepState: StepState,
  { universe, systemOf }: Context,
): Counterexample {
  const { voters } = systemOf(membership)
  const asIds = (members: Members) => idsOf(universe, members)
  return {
    kind,
    step,
    phase: stepState.phase,
    membership,
    away: asIds(stepState.unavailable),
    lost: asIds(lost),
    down: asIds(voters & ~stepState.running),
    behind: asIds(voters & stepState.running & ~stepState.current & ~stepState.wipedMembers),
    empty: asIds(voters & stepState.wipedMembers),
    observing: asIds(voters & stepState.current & ~stepState.acting & ~stepState.unavailable),
    quorums: quorums.map(asIds),
    old: kind === 'two-leaders' ? stepState.electing[0]! : null,
  }
}
