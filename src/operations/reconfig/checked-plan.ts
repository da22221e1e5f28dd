/* Plans a membership change, runs its checks, and chooses the refusal to report. */

import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { precheckMessage } from '../../support/plan-phrases.ts'
import { type PreCheck, warningOf } from './check-result.ts'
import type { CurrentState } from './current-state.ts'
import { applyStrict, type PlannedChange, prechecks } from './ensemble-checks.ts'
import { preflightChecks } from './host-checks.ts'
import type { Joining } from './install.ts'
import { joinerChecks, movedChecks } from './joiner-checks.ts'
import { observeJoiners } from './locate.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from './observe.ts'
import { pathChecks } from './paths.ts'
import { planReconfig, type ReconfigPlan } from './plan.ts'
import { currentStateOf } from './planner-input.ts'
import type { Acceptable } from './refusals.ts'
import { withSuccessors } from './stop-removed.ts'
import { type DesiredChange, joinerLines, movedEntries, pathsOf } from './wanted.ts'

interface CheckOptions {
  readonly accept: readonly Acceptable[]
  readonly strict: boolean
}

export interface CheckedPlan {
  readonly plan: ReconfigPlan
  readonly prechecks: readonly PreCheck[]
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
  /** The members that the change removes. */
  readonly leaving: readonly ObservedMember[]
}

/** Plans the change and runs all checks. */
export async function planAndCheck(
  observed: EnsembleObservation,
  committed: CommittedConfig,
  requested: DesiredChange,
  { accept, strict }: CheckOptions,
  signal: AbortSignal,
  installing?: Joining,
): Promise<CheckedPlan> {
  const { seen = observed, wanted = requested } = installing ?? {}
  const stateWithoutJoiners = await currentStateOf(seen, committed, [])
  const observedJoiners = await observeJoiners(joinerLines(wanted, stateWithoutJoiners), seen, signal)
  const joiners = observedJoiners.map((joiner) =>
    installing?.pending.includes(joiner.id) ? asPending(joiner) : joiner,
  )
  const currentState = await currentStateOf(seen, committed, joiners)
  const plan = planReconfig(wanted, currentState, new Set(accept))
  const path = plan.requests.map(({ to }) => to)
  // A refused plan has no path, so its checks use the membership that was asked for.
  const finalMembership = path.at(-1) ?? pathsOf(wanted, currentState)[0]?.at(-1) ?? committed.membership
  const leaving = new Set([...committed.membership.servers.keys()].filter((id) => !finalMembership.servers.has(id)))

  const change = { committed, path, leaving, joiners }
  const checks = await runChecks(seen, change, { wanted, currentState }, { accept, strict }, signal)

  // A change in progress elsewhere also fails other checks, so only unsaved data is reported before the lock holder.
  const refused =
    firstRefusalIn(checks, ['refused.forgetful']) ??
    firstRefusalIn(checks, ['refused.locked']) ??
    firstRefusalIn(checks, PERMANENT_REFUSALS) ??
    plan.refused ??
    installing?.refused ??
    firstRefusalIn(checks)
  const findings = [...checks.flatMap(warningOf), ...seen.findings, ...(installing?.findings ?? [])]
  const removed = seen.overview.members.filter((member) => leaving.has(idOf(member)!))
  return { plan, prechecks: checks, refused, findings, leaving: withSuccessors(removed, installing) }
}

/** Returns the checks in the order in which they are shown. */
async function runChecks(
  seen: EnsembleObservation,
  change: PlannedChange,
  { wanted, currentState }: { readonly wanted: DesiredChange; readonly currentState: CurrentState },
  { accept, strict }: CheckOptions,
  signal: AbortSignal,
): Promise<readonly PreCheck[]> {
  const { committed, path, joiners } = change
  const [checksByJoiner, network, preflight] = await Promise.all([
    Promise.all(joiners.map((joiner) => joinerChecks(joiner, seen, committed, currentState))),
    pathChecks(seen, change, accept, signal),
    preflightChecks(
      seen,
      { ...change, joiners: joiners.filter((joiner) => !joiner.isPending) },
      path.at(-1),
      accept,
      signal,
    ),
  ])
  const moveChecks = [...movedEntries(wanted, currentState)].flatMap(([id, line]) =>
    movedChecks(id, line, currentState),
  )
  const serverChecks = [...checksByJoiner.flat(), ...moveChecks].map((check) => applyStrict(check, strict))
  const hostChecks = preflight.map((check) => (check.code === 'reconfig.accepted' ? check : applyStrict(check, strict)))
  const disk = hostChecks.find(({ check }) => check === 'PRE7')
  const options = { degraded: accept.includes('degraded'), mixed: accept.includes('mixed'), strict }
  const ensembleChecks = prechecks(seen, { ...change, disk }, options)
  return [...ensembleChecks, ...serverChecks, ...network, ...hostChecks.filter((check) => check !== disk)]
}

/** The plan installs this joiner, so the response of a server at its address is ignored. */
function asPending(joiner: JoinerObservation): JoinerObservation {
  return { ...joiner, member: { ...joiner.member, answer: null }, isPending: true }
}

/** Refusals that waiting does not resolve. They take priority, so that a wrong joiner is not reported as lagging. */
const PERMANENT_REFUSALS = [
  'refused.reconfig-disabled',
  'refused.wrong-id',
  'refused.other-ensemble',
  'refused.joiner-differs',
]

export function firstRefusalIn(checks: readonly PreCheck[], codes?: readonly string[]): Refusal | null {
  const failedCheck = checks.find(({ result, code }) => result === 'refused' && (codes?.includes(code!) ?? true))
  return failedCheck === undefined
    ? null
    : { code: failedCheck.code!, why: precheckMessage(failedCheck), counterexample: null }
}
