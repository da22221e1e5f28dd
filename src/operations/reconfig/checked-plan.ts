/* Plans a membership change, runs its checks, and chooses the refusal to report. */

import { idOf, type ObservedMember } from '../../net/observe/model.ts'
import type { Refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { precheckMessage } from '../../support/plan-phrases.ts'
import { withSuccessors } from './apply/stop-plan.ts'
import { type PreCheck, warningOf } from './checks/check-result.ts'
import { applyStrict, type PlannedChange, prechecks } from './checks/ensemble-checks.ts'
import { preflightChecks } from './checks/host-checks.ts'
import { joinerChecks, movedChecks } from './checks/joiner-checks.ts'
import { pathChecks } from './checks/paths.ts'
import { judgeSecrets, type SecretJudgement } from './checks/secrets.ts'
import type { Joining } from './install/install.ts'
import type { CurrentState } from './observe/current-state.ts'
import { observeJoiners } from './observe/locate.ts'
import type { CommittedConfig, EnsembleObservation, JoinerObservation } from './observe/observe.ts'
import { planReconfig, type ReconfigPlan } from './plan/plan.ts'
import { currentStateOf } from './plan/planner-input.ts'
import type { Acceptable } from './plan/refusals.ts'
import { type DesiredChange, joinerLines, movedEntries, pathsOf } from './plan/wanted.ts'

interface CheckOptions {
  readonly accept: readonly Acceptable[]
  readonly strict: boolean
}

export interface CheckedPlan {
  readonly plan: ReconfigPlan
  readonly prechecks: readonly PreCheck[]
  readonly refused: Refusal | null
  readonly findings: readonly Finding[]
  readonly secrets: SecretJudgement
  /** The members that the change removes. */
  readonly leaving: readonly ObservedMember[]
}

/** Plans the change and runs all checks. With `installing`, pass its `seen` and `wanted`, which include the joiners. */
export async function planAndCheck(
  seen: EnsembleObservation,
  committed: CommittedConfig,
  wanted: DesiredChange,
  { accept, strict }: CheckOptions,
  signal: AbortSignal,
  installing?: Joining,
): Promise<CheckedPlan> {
  const stateWithoutJoiners = await currentStateOf(seen, committed, [])
  const observedJoiners = await observeJoiners(joinerLines(wanted, stateWithoutJoiners), seen, signal)
  const joiners = observedJoiners.map((joiner) =>
    installing?.pending.includes(joiner.id) ? asPending(joiner) : joiner,
  )
  const currentState = await currentStateOf(seen, committed, joiners)
  const plan = planReconfig(wanted, currentState, new Set(accept))
  // The path lists the membership after each request.
  const path = plan.requests.map(({ to }) => to)
  // A refused plan has no path, so its checks use the membership that was asked for.
  const finalMembership = path.at(-1) ?? pathsOf(wanted, currentState)[0]?.at(-1) ?? committed.membership
  const leavingIds = new Set([...committed.membership.servers.keys()].filter((id) => !finalMembership.servers.has(id)))

  const change = { committed, path, leaving: leavingIds, joiners }
  const [checks, secrets] = await Promise.all([
    runChecks(seen, change, { wanted, currentState }, { accept, strict }, signal),
    judgeSecrets(seen, change, accept, signal),
  ])

  // A change in progress elsewhere also fails other checks, so its lock is reported before them. Only the risk of
  // losing unsaved data (`refused.forgetful`) ranks higher.
  const refused =
    firstRefusalIn(checks, ['refused.forgetful']) ??
    firstRefusalIn(checks, ['refused.locked']) ??
    firstRefusalIn(checks, PERMANENT_REFUSALS) ??
    plan.refused ??
    installing?.refused ??
    firstRefusalIn(checks) ??
    secrets.refused
  const findings = [
    ...checks.flatMap(warningOf),
    ...secrets.findings,
    ...seen.findings,
    ...(installing?.findings ?? []),
  ]
  const removedMembers = seen.overview.members.filter((member) => leavingIds.has(idOf(member)!))
  return { plan, prechecks: checks, refused, findings, secrets, leaving: withSuccessors(removedMembers, installing) }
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
  const [checksByJoiner, networkChecks, preflight] = await Promise.all([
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
  // --strict does not apply to a risk that the user has accepted.
  const hostChecks = preflight.map((check) => (check.code === 'reconfig.accepted' ? check : applyStrict(check, strict)))
  // PRE7, the disk check, runs on the hosts but is shown among the checks of the ensemble.
  const diskCheck = hostChecks.find(({ check }) => check === 'PRE7')
  const options = { degraded: accept.includes('degraded'), mixed: accept.includes('mixed'), strict }
  const ensembleChecks = prechecks(seen, { ...change, disk: diskCheck }, options)
  return [...ensembleChecks, ...serverChecks, ...networkChecks, ...hostChecks.filter((check) => check !== diskCheck)]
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

/** Returns the refusal of the first failed check. With `codes`, only checks with one of those codes count. */
export function firstRefusalIn(checks: readonly PreCheck[], codes?: readonly string[]): Refusal | null {
  const failedCheck = checks.find(({ result, code }) => result === 'refused' && (codes?.includes(code!) ?? true))
  return failedCheck === undefined
    ? null
    : { code: failedCheck.code!, why: precheckMessage(failedCheck), counterexample: null }
}
