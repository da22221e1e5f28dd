/*
 * Checks whether a plan of ensemble changes can fail. Each step is split into its intermediate states (step-states.ts), and
 * each state is tested with every loss of up to `failures` members. docs/quorum.md describes the model and its limits.
 *
 * The worst outcome of a step is reported: two leaders (two disjoint quorums), lost writes (a quorum in which no member
 * has what another quorum acknowledged), a change that is never committed, or an outage (no quorum).
 */

import { getOrInsert } from '../support/group.ts'
import {
  disjointQuorums,
  fatalLoss,
  idsOf,
  type Members,
  type Membership,
  membersOf,
  type QuorumSystem,
  quorumSystem,
  subsetsOf,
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

/** Worst first. */
const KINDS = ['two-leaders', 'lost-writes', 'undecided', 'stopped'] as const

export interface Counterexample {
  readonly kind: (typeof KINDS)[number]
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
    getOrInsert(systems, membership, () => quorumSystem(membership, universe))
  const all = (1 << universe.length) - 1
  const running = all & ~membersOf(universe, plan.down)
  const wiped = running & membersOf(universe, plan.empty)
  const current = running & ~wiped & ~membersOf(universe, plan.behind)
  let state: State = { membership: from, running, current, wipedMembers: wiped }
  const toleranceOf = (ensembleState: State) =>
    toleratedFailures([systemOf(ensembleState.membership)], ensembleState.current)
  const failures = plan.failures ?? Math.max(0, Math.min(1, toleranceOf(state)))
  const outcomeAfter = (step: number): StepOutcome => ({
    step,
    membership: state.membership,
    down: idsOf(universe, all & ~state.running),
    survives: toleranceOf(state),
  })

  const context: Context = { universe, failures, systemOf }
  const checkState = (step: number, stepState: StepState): Counterexample | undefined => {
    const violation = violationIn(stepState, systemOf, plan.emptyReturns)
    return violation && counterexampleOf(violation, step, stepState, context)
  }
  const worst = (step: number, states: readonly StepState[]): Counterexample | null => {
    const found = states.flatMap((stepState) => checkState(step, stepState) ?? [])
    return found.sort((a, b) => KINDS.indexOf(a.kind) - KINDS.indexOf(b.kind))[0] ?? null
  }

  const outcomes = [outcomeAfter(0)]
  let counterexample = worst(0, [stableState('before', state, failures)])
  for (const [i, step] of steps.entries()) {
    const { states, next } = statesOfStep(step, state, context)
    // Report a lasting problem in preference to a transient one.
    counterexample ??= worst(i + 1, [stableState('after', next, failures), ...states])
    state = next
    outcomes.push(outcomeAfter(i + 1))
  }
  return { safe: counterexample === null, failures, counterexample, outcomes }
}

interface Violation {
  readonly kind: Counterexample['kind']
  readonly lost: Members
  readonly membership: Membership
  readonly quorums: readonly Members[]
}

function counterexampleOf(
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

type SystemOf = Context['systemOf']

function violationIn(stepState: StepState, systemOf: SystemOf, emptyReturns: boolean): Violation | undefined {
  const maxWiped = emptyReturns ? stepState.budget : 0
  return (
    findTwoLeaders(stepState, systemOf) ??
    findLostWrites(stepState, systemOf, maxWiped) ??
    findOutage(stepState, systemOf)
  )
}

function findTwoLeaders({ electing }: StepState, systemOf: SystemOf): Violation | undefined {
  const [old, other] = electing
  if (other === undefined) return undefined
  const quorums = disjointQuorums(systemOf(old!), systemOf(other))
  return quorums && { kind: 'two-leaders', lost: 0, membership: other, quorums }
}

/** Tries every set of up to `maxWiped` members that fail and return with an empty disk, smallest first. */
function findLostWrites(stepState: StepState, systemOf: SystemOf, maxWiped: number): Violation | undefined {
  for (let size = 0; size <= maxWiped; size++) {
    for (const lost of subsetsOf(stepState.acting, size)) {
      const violation = lostWritesAfterWipe(lost, stepState, systemOf)
      if (violation !== undefined) return violation
    }
  }
  return undefined
}

function lostWritesAfterWipe(lost: Members, stepState: StepState, systemOf: SystemOf): Violation | undefined {
  const { electing, acting } = stepState
  const wipedMembers = stepState.wipedMembers | lost
  if (wipedMembers === 0) return undefined
  for (const membership of electing) {
    for (const before of electing) {
      const quorums = disjointQuorums(systemOf(before), systemOf(membership), { certain: acting, wipedMembers })
      if (quorums !== undefined) return { kind: 'lost-writes', lost, membership, quorums }
    }
  }
  return undefined
}

function findOutage({ needed, acting, budget, phase }: StepState, systemOf: SystemOf): Violation | undefined {
  const lost = fatalLoss(needed.map(systemOf), acting, budget)
  if (lost === undefined) return undefined
  const membership = needed.find((candidate) => !systemOf(candidate).isQuorum(acting & ~lost))!
  const undecided = phase === 'deciding' && lost === 0 && membership !== needed[0]
  return { kind: undecided ? 'undecided' : 'stopped', lost, membership, quorums: [] }
}
