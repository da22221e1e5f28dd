/* Turns the edits of a planning context into the plan that is shown, confirmed and applied. */

import { applyEdits, changeId, type ZnodeWork } from '../../../change/znodes/apply.ts'
import { denialAmong } from '../../../change/znodes/denial.ts'
import { stepsOf } from '../../../change/znodes/edit-list.ts'
import { PHASES, type Phase } from '../../../change/znodes/edits.ts'
import type { Conflict } from '../../../change/znodes/model.ts'
import { targetName } from '../../../ensemble/observe-target.ts'
import {
  type Change,
  type Check,
  makePlan,
  type PlanBase,
  type PlanStep,
  type Refusal,
  refusal,
  refusedChange,
  withNotes,
} from '../../../support/change.ts'
import type { Finding } from '../../../support/finding.ts'
import type { Count } from '../../../support/json-types.ts'
import { plural } from '../../../support/plural.ts'
import { rateLimiter } from '../../../support/rate-limit.ts'
import {
  conflictText,
  type Notes,
  observedDenial,
  observedFindings,
  observedLoss,
  observedNotes,
  observedRefusal,
} from './caveats.ts'
import {
  advanceStep,
  type CounterDetails,
  counterDetails,
  counterFindings,
  counterNotes,
  counterRefusal,
  uncheckedCounters,
} from './counters.ts'
import type { PlanContext } from './plan-context.ts'
import { quotaFindings } from './quotas.ts'
import { keepAcceptedTarget, targetRefusal } from './target-refusal.ts'
import type { ValueDiff } from './value-diff.ts'
import { uncheckedVersions, versionFindings, versionNotes, versionRefusal } from './versions.ts'

export type Operation = 'create' | 'set' | 'setacl' | 'delete'

/** The fields that the result of every znode change has, in addition to the plan. */
export interface ZnodeChangeDetails {
  /** @description The id for "znode undo"; null unless the change was applied. */
  readonly id: string | null
  /** @description The number of planned writes. */
  readonly counts: { readonly create: Count; readonly set: Count; readonly setacl: Count; readonly delete: Count }
  /** @description The first 1000 planned writes of each step, with the size of the value that is written or deleted. */
  readonly changes: readonly { readonly op: Operation; readonly path: string; readonly bytes: Count }[]
  /** @description The number of znodes that are left as they are, although the change would otherwise write them. */
  readonly conflictCount: Count
  /** @description The first 1000 of those znodes. */
  readonly conflicts: readonly Conflict[]
  /** @description The sequence counters that the change advances; absent if there are none. */
  readonly counters?: CounterDetails
  /** @description The old and the new value of "znode set". */
  readonly diff?: ValueDiff
}

export const NO_ZNODE_CHANGES: ZnodeChangeDetails = {
  id: null,
  counts: { create: 0, set: 0, setacl: 0, delete: 0 },
  changes: [],
  conflictCount: 0,
  conflicts: [],
}

export interface PreparedZnodes {
  readonly change: Change
  /** The id and the conflicts change when the plan is applied. */
  details(): ZnodeChangeDetails
}

/** What an individual command adds to the plan that all znode changes share. */
export interface Extras extends Pick<ZnodeWork, 'onWritten' | 'isHarmless' | 'secondPass'> {
  readonly refused?: Refusal | undefined
  readonly base?: PlanBase
  readonly notes?: Notes
  readonly findings?: readonly Finding[]
  /** Appended to the detail of every step. */
  readonly detail?: string
  readonly diff?: ValueDiff | undefined
}

const OPERATION_BY_PHASE: Readonly<Record<Phase, Operation>> = {
  grant: 'setacl',
  create: 'create',
  set: 'set',
  delete: 'delete',
  restrict: 'setacl',
}

/**
 * Finishes the planning, and collects the steps, findings and first refusal. No znode is written until `apply` runs.
 */
export async function prepare(planning: PlanContext, extras: Extras = {}): Promise<PreparedZnodes> {
  const { connection, edits, planner, progress, accept } = planning
  await planner.finish()
  progress.finish()

  const { conflicts } = planner.observed
  const steps = planSteps(planning, extras.detail)
  const plan = buildPlan(planning, steps, extras)
  const findings = await collectFindings(planning, extras)
  const refused = (await targetRefusal(connection, accept)) ?? firstRefusal(planning, steps.length, extras)

  // `conflicts` can grow while the plan is applied, so its present count is saved.
  const plannedConflictCount = conflicts.count
  let id: string | null = null

  async function apply(): ReturnType<Change['apply']> {
    await keepAcceptedTarget(connection, accept)
    const rate = rateLimiter(planning.rate, connection.signal)
    const work = { ...extras, ...planning, versions: planner.versions, plan, rate, conflicts }
    const applied = await applyEdits(work).finally(edits.close)
    id = changeId(applied.journal!)
    return { ...applied, verified: [...applied.verified, ...omissionChecks(planning, plannedConflictCount)] }
  }

  // A refused change reports no planned writes.
  const { counts, changes } = plannedWrites(planning, refused === undefined ? PHASES : [])
  return {
    change: refused === undefined ? { plan, refused: null, findings, apply } : refusedChange(plan, refused, findings),
    details: () => ({
      id,
      counts,
      changes,
      conflictCount: conflicts.count,
      conflicts: conflicts.first,
      ...(edits.counters.pairs === 0 ? {} : { counters: counterDetails(planning) }),
      ...(extras.diff === undefined ? {} : { diff: extras.diff }),
    }),
  }
}

function planSteps(planning: PlanContext, detailSuffix = ''): Omit<PlanStep, 'n'>[] {
  const { edits, data, resumed } = planning
  const steps = stepsOf(edits).map((phase) => {
    if (phase === 'advance') return advanceStep(planning)
    const { count, bytes, first } = edits.phases[phase]
    const action = OPERATION_BY_PHASE[phase]
    const detail = `${plural(count, 'znode')}${action === 'setacl' ? '' : `, ${bytes} B of data`}${detailSuffix}`
    return { action, target: count === 1 ? first[0]!.path : data.path, detail, reversible: true }
  })
  if (steps.length > 0 || resumed === undefined) return steps
  // An interrupted run has made all the writes, but its journal is still open.
  return [{ action: 'finish', target: data.path, detail: 'no writes remain: close the journal', reversible: true }]
}

function buildPlan(planning: PlanContext, steps: Omit<PlanStep, 'n'>[], extras: Extras): Change['plan'] {
  const { edits, data, kind } = planning
  const { target } = planning.connection
  const base = { ensemble: targetName(target), path: data.path, chroot: data.chroot, versions: edits.fingerprint() }
  const undo = kind === 'znode undo' ? 'The command that reverts this undo is printed afterwards.' : 'zkops znode undo'
  const notes = [
    ...(extras.notes ?? []),
    ...observedNotes(planning),
    ...versionNotes(planning),
    ...counterNotes(planning),
  ]
  return withNotes(
    makePlan({ kind, base: { ...base, ...extras.base }, steps, loses: observedLoss(planning), undo }),
    // A note that does not apply is false or undefined.
    notes.filter((note) => typeof note === 'string'),
  )
}

async function collectFindings(planning: PlanContext, extras: Extras): Promise<Finding[]> {
  return [
    ...planning.connection.findings,
    ...(extras.findings ?? []),
    ...observedFindings(planning),
    ...counterFindings(planning),
    ...versionFindings(planning),
    ...(await quotaFindings(planning)),
  ]
}

function firstRefusal(planning: PlanContext, stepCount: number, extras: Extras): Refusal | undefined {
  const refused =
    observedDenial(planning) ??
    extras.refused ??
    observedRefusal(planning) ??
    counterRefusal(planning) ??
    versionRefusal(planning)
  if (refused !== undefined) return refused

  // Conflicts refuse the change only if they leave nothing to write.
  const { conflicts } = planning.planner.observed
  if (stepCount > 0 || conflicts.count === 0) return undefined
  return denialAmong(conflicts.first, planning.access) ?? refusal('conflict', conflictText(conflicts))
}

/** Reports what the plan has left out: counters and versions that are not verified, and znodes in conflict. */
function omissionChecks(planning: PlanContext, conflictCount: number): Check[] {
  const checks = [...uncheckedCounters(planning), ...uncheckedVersions(planning)]
  if (conflictCount === 0) return checks
  const detail = `${plural(conflictCount, 'znode')} left unchanged because of conflicts`
  return [...checks, { check: 'complete', ok: false, detail }]
}

function plannedWrites(
  { edits }: PlanContext,
  phases: readonly Phase[],
): Pick<ZnodeChangeDetails, 'counts' | 'changes'> {
  const counts = { create: 0, set: 0, setacl: 0, delete: 0 }
  for (const phase of phases) counts[OPERATION_BY_PHASE[phase]] += edits.phases[phase].count
  const changes = phases.flatMap((phase) =>
    edits.phases[phase].first.map((edit) => ({ op: OPERATION_BY_PHASE[phase], ...edit })),
  )
  return { counts, changes }
}
