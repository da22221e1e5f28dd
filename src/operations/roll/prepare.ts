/*
 * Turns a command line into a roll that can be shown, confirmed and applied: observes the ensemble, finds the restart
 * commands, reports refusals and plans the order. The order is recomputed at every step.
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { isInProgress, type Journal } from '../../change/ensemble/journal.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { unfinishedRefusal } from '../../change/ensemble/unfinished.ts'
import { planStepOf } from '../../change/install/job.ts'
import { inRestartOrder } from '../../change/restart/gates.ts'
import { refusalOf } from '../../change/restart/refusals.ts'
import { DOWNTIME, isLeaving, rolloutObserver } from '../../change/restart/rollout.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import {
  actionMember,
  configText,
  observerOf,
  type RollMember,
  type RollView,
  votersIn,
} from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { type MemberAction, type MemberActions, restartActions } from '../../ensemble/member-actions.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { isCutOff, noAnswerError } from '../../ensemble/outage.ts'
import type { Rollout, RolloutVerdict } from '../../ensemble/preflight/rollout.ts'
import { type Judgement, verifyExecutors } from '../../ensemble/verify-executors.ts'
import {
  type Change,
  LOSES_NOTHING,
  makePlan,
  type PlanStep,
  type Refusal,
  refusal,
  refusedChange,
} from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import type { TaskContext } from '../../support/progress.ts'
import { expectationsOf, healthView } from '../health/view.ts'
import { applyRoll } from './apply.ts'
import { checkedPlan, checkRoll, refusedRoll, rootCause } from './check.ts'
import { judgeClientPorts } from './client-ports.ts'
import { defaultWaitMs, envOf } from './env.ts'
import { rollFinding } from './findings.ts'
import { pendingSettings } from './pending-settings.ts'
import { pendingRollout, type Surveys, surveyMembers } from './preflight.ts'
import type { RollEnv, RollKind, RollKindOf, RollOptions, RollStep, RollWork, Unplanned } from './work.ts'

/** Added for a host that reboots, because the firmware of a physical server alone can take minutes. */
const BOOT_MARGIN_MS = 600_000

/**
 * Throws the errors of `findTarget`, `server.refused` if no member responds, and `usage` for an unknown member or a
 * missing restart command.
 */
export async function prepareRoll(options: RollOptions, context: TaskContext, kindOf: RollKindOf): Promise<Change> {
  const found = await findTargetToChange(options.live)
  const observer = await observerOf(found, context.signal, options.accept)
  const view = observer.first
  // The undo of a failed roll has to start an only server that is down.
  const startsSoleServer = view.members.length === 1 && options.accept?.includes(DOWNTIME) && !isCutOff(view.overview)
  if (view.members.every(({ answer }) => answer === null) && !startsSoleServer) {
    throw noAnswerError(targetName(found.target), view.overview, found.target.flags)
  }

  const limits = healthView(view.overview, expectationsOf(found.target), null)
  const waitMs = options.waitMs ?? defaultWaitMs(view, found.target)
  const bootMs = options.waitMs ?? waitMs + BOOT_MARGIN_MS
  const settleMs = options.settleMs ?? 2 * limits.syncLimitMs()
  const members = selected(view, options.servers)
  const { exec, to, accept = [], rollback = true } = options
  const env = await envOf({ found, observer, members, waitMs, accept, exec, to, ...context })
  const ids = members.map(({ id }) => id)
  const [executors, surveys] = await Promise.all([checkExecutors(members, env), surveyMembers(view, ids, env)])
  const kind = await kindOf(env).catch((error): RollKind => {
    if (!isCode(error, 'refused.executor', 'stopped.command')) throw error
    const why = [error.message, error.hint ?? []].flat().join('. ')
    return { kind: options.kind ?? 'roll config', phases: [], refused: refusal('executor', why) }
  })

  const roll = { ...env, settleMs, bootMs, rollback, kind }
  const pending = pendingRollout(view, surveys, env)
  // Only a plain restart covers every member, so other kinds are refused while a server list is pending.
  if (pending.rollout === undefined || kind.kind !== 'roll restart') return changeOf(roll, executors, surveys, pending)

  const widened = withRollout(roll, pending.rollout, options.servers)
  const all = widened.members.map(({ id }) => id)
  const [checked, allSurveys] = await Promise.all([
    checkExecutors(widened.members, widened),
    surveyMembers(view, all, widened),
  ])
  return changeOf(widened, checked, allSurveys, pending)
}

/** A departing member is restarted only to transfer leadership, and only if its own file still lists it. */
export function withRollout(roll: Unplanned, rollout: Rollout, ids: readonly number[] | undefined): Unplanned {
  const observer = rolloutObserver(roll.observer, rollout)
  const canRestart = (id: number): boolean =>
    !isLeaving(observer.first, id) || rollout.files.get(id)?.servers.has(BigInt(id)) === true
  const members = observer.first.members.filter(
    ({ id }) => rollout.order.includes(id) && canRestart(id) && (ids?.includes(id) ?? true),
  )
  return { ...roll, observer, members }
}

export function checkExecutors(
  selected: readonly RollMember[],
  { observer, actions, accept, signal }: RollEnv,
): Promise<Judgement> {
  const members = observer.first.members.map(actionMember)
  return verifyExecutors({ actions, members, ids: selected.map(({ id }) => id), purpose: 'restart', accept, signal })
}

async function changeOf(
  roll: Unplanned,
  executors: Judgement,
  surveys: Surveys,
  pending: RolloutVerdict,
): Promise<Change> {
  const { found, kind, members, settleMs, observer } = roll
  const view = observer.first
  const name = targetName(found.target)
  const steps = kind.phases.flatMap(({ isDone }, phase) =>
    inRestartOrder(
      members.filter((member) => isDone?.(member) !== true),
      view.rollout,
    ).map(({ id }): RollStep => ({ phase, id })),
  )
  const ids = [...new Set(steps.map(({ id }) => id))]
  const deployed = await pendingSettings(
    members.filter(({ id }) => ids.includes(id)),
    surveys,
    roll,
  )
  const hasChanges = deployed.length > 0 || view.rollout !== undefined
  const restartUndo = hasChanges
    ? 'deploy the previous zoo.cfg files, and roll again'
    : `${NOTHING_TO_UNDO}: a restart changes no settings`
  const plan = makePlan({
    kind: kind.kind,
    base: {
      ensemble: name,
      leader: view.leaders[0] ?? null,
      configVersion: view.membership?.version ?? null,
      configuration: configText(view.membership),
      members: view.members.map(({ id, role, state, version }) => ({ id, role, state, version })),
      ...(view.rollout && { deployed: configText(view.rollout.to)! }),
      settleMs,
      ...kind.base,
    },
    steps: steps.length === 0 ? [] : planSteps(steps, roll),
    loses: LOSES_NOTHING,
    undo: kind.undo ?? restartUndo,
  })

  const unfinished = await unfinishedJournals(ensembleName(found.target))
  const findings = [
    ...found.findings,
    ...(kind.findings ?? []),
    ...unfinished.flatMap((journal) => supersededFindings(journal, found.target)),
  ]
  // A member that another change is restarting must not be reported as down, so that change is named first.
  const blocking = blockingChange(unfinished, found.target)
  if (blocking !== null) return refusedChange(plan, blocking, findings)

  const unstartable = members
    .filter(({ id }) => ids.includes(id))
    .flatMap((member) => startRefusal(member, surveys.get(member.id), roll, 'restart') ?? [])
  const unusable = executors.refused ?? unstartable[0] ?? (kind.phases.length === 0 ? kind.refused : null) ?? null
  const evidence = { surveys, pending, unhealthy: ensembleRefusal(ids, roll) }
  const checked = unusable === null ? await checkRoll(steps, evidence, roll) : refusedRoll(unusable)
  const { refused, outage } = checked
  if (refused !== null) return refusedChange(plan, await rootCause(refused, roll), findings)

  requireCommands(steps, roll)
  const ports = await judgeClientPorts(ids, surveys, roll)
  if (ports.refused !== null) return refusedChange(plan, ports.refused, findings)
  findings.push(...ports.findings)
  if (steps.length > 0) findings.push(...executors.findings, ...checked.findings, ...deployed)

  const work: RollWork = { ...roll, plan, steps, done: new Set(), resumed: null, outage }
  return { plan: checkedPlan(plan, checked), refused: null, findings, apply: () => applyRoll(work) }
}

function ensembleRefusal(ids: readonly number[], { kind, flags, to, accept, observer }: Unplanned): Refusal | null {
  const view = observer.first
  const missing = votersIn(view).filter(({ ready }) => !ready)
  const id = missing.length === 1 ? missing[0]!.id : undefined
  // The gates check the other members once the repaired one is back.
  const refused = refusalOf(
    view,
    id !== undefined && kind.repairs?.includes(id) ? [id] : ids,
    accept.includes(DOWNTIME),
  )
  if (missing.some(({ unreached }) => unreached)) return refused
  // The command of an upgrade may contain {to}, which a plain restart cannot fill.
  if (refused?.code !== 'refused.degraded' || id === undefined || to !== undefined) return refused
  return { ...refused, why: `${refused.why}: zkops roll restart --member ${id}${flags}` }
}

export function planSteps(steps: readonly RollStep[], roll: Unplanned): readonly Omit<PlanStep, 'n'>[] {
  return [...steps.map((step) => planStep(step, roll)), ...(roll.kind.closing ?? []).map(planStepOf)]
}

/** The plan step quotes its commands verbatim. */
function planStep({ phase, id }: RollStep, { kind, actions, members, observer }: Unplanned): Omit<PlanStep, 'n'> {
  const { verb, detail, actions: phaseActions } = kind.phases[phase]!
  const member = members.find((candidate) => candidate.id === id)!
  const commands = (phaseActions?.(member) ?? shownRestart(member, actions)).map(({ text }) => text)
  const parts: string[] = []
  // The leader in a later phase is not known yet.
  if (phase === 0) parts.push(member.ready ? roleText(member, observer.first) : `${member.state}, so first`)
  if (detail !== undefined) parts.push(detail(member))
  parts.push(`runs: ${commands.join(' ; ')}`)
  return { action: verb, target: `${member.name} (${member.address.host})`, detail: parts.join('; '), reversible: true }
}

/** A host may show no supervisor because of a fault that has its own refusal, which then comes first. */
function shownRestart(member: RollMember, actions: MemberActions): readonly Pick<MemberAction, 'text'>[] {
  const supervisor = actions.supervisor(actionMember(member))
  if (supervisor.doubt === undefined) return actions.restart(actionMember(member))
  return restartActions(supervisor) ?? [{ text: 'unknown' }]
}

/** Throws `usage` for a step without a command. */
export function requireCommands(steps: readonly RollStep[], { kind, actions, members }: Unplanned): void {
  for (const { phase, id } of steps) {
    if (kind.phases[phase]!.actions === undefined) {
      actions.restart(actionMember(members.find((member) => member.id === id)!))
    }
  }
}

function roleText({ id, state, role }: RollMember, { rollout }: RollView): string {
  if (state === 'standalone') return state
  if (state === 'leading') return rollout?.order[0] === id ? 'leader that loses its vote, so first' : 'leader, so last'
  return role === 'observer' ? 'observer' : 'follower'
}

function selected({ members }: RollView, ids: readonly number[] | undefined): readonly RollMember[] {
  if (ids === undefined) return members
  return [...new Set(ids)].map((id) => {
    const member = members.find((candidate) => candidate.id === id)
    if (member !== undefined) return member
    const known = members.map((candidate) => candidate.id).join(', ')
    throw new ZkopsError('usage', `server ${id} is not a member`, { hint: `The members are ${known}.` })
  })
}

/** A new roll replaces an abandoned roll, but any other unfinished change blocks it. */
function blockingChange(unfinished: readonly Journal[], { flags }: Target): Refusal | null {
  const other =
    unfinished.find((journal) => isInProgress(journal) === true) ?? unfinished.find(({ kind }) => kind !== 'roll')
  return other === undefined ? null : { ...unfinishedRefusal(other, flags), counterexample: { journal: other.file } }
}

function supersededFindings(journal: Journal, { flags }: Target): readonly Finding[] {
  const { id, kind, startedAt, file } = journal
  if (kind !== 'roll' || isInProgress(journal) === true) return []
  const message = `this roll replaces an unfinished one that began ${startedAt} (${id})`
  const remedy = `To continue that one instead: zkops roll resume${flags}`
  return [rollFinding('roll.unfinished', 'warning', message, { file, remedy })]
}
