/*
 * `quorum simulate`: checks a plan against every failure that it must survive.
 * 1. The plan is read. No server is queried.
 * 2. The plan is checked (quorum/check-plan.ts).
 * 3. If the plan specifies only memberships, verdicts are reported for both methods, reconfig and files. If editing the
 *    files in one step is unsafe, the command searches for a sequence that changes one server at a time.
 */
import { type Counterexample, checkPlan, type Step, type StepOutcome, type Verdict } from '../../quorum/check-plan.ts'
import { counterexampleText, neededText } from '../../quorum/counterexample.ts'
import { memberNames, type ParsedMembership } from '../../quorum/membership.ts'
import { oneByOne } from '../../quorum/one-by-one.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Count, Int } from '../../support/json-types.ts'
import { idsOf, type Method, type ParsedPlan, planOfLists, readPlan } from './read-plan.ts'

export interface SimulateOptions {
  /** The plan file. If undefined, `servers` is used. */
  readonly plan: string | undefined
  readonly servers: readonly string[]
  /** The method that applies the listed memberships. */
  readonly method: Method
  /** The ids of the members that are down. */
  readonly down: string
  readonly failures: number | undefined
  readonly emptyReturns: boolean
  readonly signal: AbortSignal
}

/** A server in one row of the diagram. */
export interface DiagramServer {
  readonly id: Int
  readonly role: 'participant' | 'observer' | null
  readonly runs: boolean
}

export interface SimulatedStep {
  /** 0 is the initial state. */
  readonly n: Count
  readonly action: 'now' | Step['kind']
  readonly servers: readonly DiagramServer[]
  readonly needed: string
  /**
   * @description Member failures tolerated after this step; -1 if the ensemble does not serve.
   * @asType integer
   * @minimum -1
   */
  readonly survives: number
}

export interface SimulateResult {
  readonly safe: boolean
  /** @description Description of the failure scenario. */
  readonly counterexample: string | null
  readonly example: {
    readonly kind: Counterexample['kind']
    /** @description 0 means before the first step. */
    readonly step: Count
    readonly phase: Counterexample['phase']
    /** @description The members whose loss causes the failure. */
    readonly lost: readonly Int[]
    /** @description The members that the step itself takes down. */
    readonly away: readonly Int[]
    readonly quorums: readonly (readonly Int[])[]
  } | null
  /** @description Number of simultaneous member failures to tolerate. */
  readonly failures: Count
  /** @description Member names by id. */
  readonly names: Readonly<Record<string, string>>
  readonly steps: readonly SimulatedStep[]
  /** @description How each membership in the list is applied; null if the plan specifies it. */
  readonly method: Method | null
  /** The verdict for each method, if the plan specifies only memberships. */
  readonly methods: Readonly<Record<Method, { readonly safe: boolean; readonly counterexample: string | null }>> | null
  /**
   * @description A sequence of memberships that is safe to apply by editing files, changing one server per step. Null
   * if there is no such sequence or none is needed.
   */
  readonly instead: readonly string[] | null
}

/** Throws `usage`, `input.*`. */
export async function simulateQuorum(options: SimulateOptions): Promise<SimulateResult> {
  const parsedPlan = await loadPlan(options)
  const plan = {
    ...parsedPlan,
    down: [...parsedPlan.down, ...idsOf(options.down)],
    failures: options.failures,
    emptyReturns: options.emptyReturns,
  }
  requireKnownIds(plan)
  const nameOf = memberNames(plan.memberships)
  const verdict = checkPlan(plan)
  const describeVerdict = ({ safe, counterexample }: Verdict) => ({
    safe,
    counterexample: counterexample === null ? null : counterexampleText(counterexample, nameOf),
  })
  const checkWithMethod = (method: Method) =>
    checkPlan({ ...plan, steps: plan.steps.map((step) => ('to' in step ? { ...step, kind: method } : step)) })
  // An `open` plan has memberships without a method, so it is checked with both methods.
  const methods = plan.open
    ? { files: describeVerdict(checkWithMethod('files')), reconfig: describeVerdict(checkWithMethod('reconfig')) }
    : null
  return {
    ...describeVerdict(verdict),
    example: verdict.counterexample === null ? null : toResultExample(verdict.counterexample),
    failures: verdict.failures,
    names: Object.fromEntries(serverIds(plan.memberships).map((id) => [String(id), nameOf(id)])),
    // The first outcome is the initial state, so outcome i belongs to step i - 1.
    steps: verdict.outcomes.map((outcome, i) => toDiagramRow(outcome, i === 0 ? 'now' : plan.steps[i - 1]!.kind, plan)),
    method: plan.open ? options.method : null,
    methods,
    instead: verdict.counterexample?.kind === 'two-leaders' ? stepwiseAlternative(plan) : null,
  }
}

async function loadPlan({ plan, servers, method, signal }: SimulateOptions): Promise<ParsedPlan> {
  if (plan !== undefined && servers.length > 0) {
    throw new ZkopsError('usage', 'pass a plan or --servers, not both', { missing: 'argument' })
  }
  if (plan !== undefined) return readPlan(plan, method, signal)
  if (servers.length < 2) {
    throw new ZkopsError('usage', 'pass a plan, or --servers at least twice: the current and the new membership', {
      missing: 'argument',
      hint: 'For example: --servers 1,2,3 --servers 1,2,3,4',
      hasExample: true,
    })
  }
  return planOfLists(servers, method)
}

/** Throws `usage` for an id that is in no membership, because a mistyped id would make a plan look safer than it is. */
function requireKnownIds({ memberships, steps, down, behind, empty }: ParsedPlan): void {
  const memberIds = serverIds(memberships)
  const namedIds = [...down, ...behind, ...empty, ...steps.flatMap((step) => ('ids' in step ? step.ids : []))]
  const unknownId = namedIds.find((id) => !memberIds.includes(id))
  if (unknownId === undefined) return
  throw new ZkopsError('usage', `server ${unknownId} is not in any membership of the plan`, {
    hint: `Use one of these ids: ${memberIds.join(', ')}.`,
  })
}

function toResultExample({ kind, step, phase, lost, away, quorums }: Counterexample): SimulateResult['example'] {
  return { kind, step, phase, lost, away, quorums }
}

function toDiagramRow(
  { step, membership, down, survives }: StepOutcome,
  action: SimulatedStep['action'],
  plan: ParsedPlan,
) {
  const servers = serverIds(plan.memberships).map((id) => ({
    id,
    role: membership.servers.get(id) ?? null,
    runs: !down.includes(id),
  }))
  return { n: step, action, servers, needed: neededText(membership), survives }
}

/** The same change with one server at a time. Returns null if that is unsafe too, or if the plan uses groups. */
function stepwiseAlternative(plan: ParsedPlan): readonly string[] | null {
  if (plan.memberships.some(({ groups }) => groups.size > 0)) return null
  const finalMembership = plan.memberships.at(-1)!
  const stepwiseMemberships = oneByOne(plan.from, finalMembership).map((servers) => ({ ...plan.from, servers }))
  if (!checkPlan({ ...plan, steps: stepwiseMemberships.map((to) => ({ kind: 'files', to })) }).safe) return null
  return [plan.from, ...stepwiseMemberships].map(({ servers }) =>
    [...servers].map(([id, role]) => (role === 'observer' ? `${id}:observer` : id)).join(','),
  )
}

/** The ids in any of the memberships, in ascending order. */
function serverIds(memberships: readonly ParsedMembership[]): readonly number[] {
  return [...new Set(memberships.flatMap(({ servers }) => [...servers.keys()]))].sort((a, b) => a - b)
}
