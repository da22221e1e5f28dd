/*
 * Turns a command line into a roll that can be shown, confirmed and applied: observes the ensemble, finds the restart
 * commands, reports refusals and plans the order. The order is recomputed at every step.
 */

import { unfinishedJournals } from '../../change/ensemble/find.ts'
import { isInProgress, type Journal } from '../../change/ensemble/journal.ts'
import { findTargetToChange } from '../../change/ensemble/maintenance.ts'
import { unfinishedRefusal } from '../../change/ensemble/unfinished.ts'
import { observerOf } from '../../change/restart/observer.ts'
import { refusalOf } from '../../change/restart/refusals.ts'
import { DOWNTIME, isLeaving, rolloutObserver } from '../../change/restart/rollout.ts'
import { startRefusal } from '../../change/restart/start-refusal.ts'
import { actionMember, type RollMember, type RollView, votersIn } from '../../change/restart/view.ts'
import { ensembleName } from '../../ensemble/identity.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { isCutOff, noAnswerError } from '../../ensemble/outage.ts'
import type { Rollout, RolloutVerdict } from '../../ensemble/preflight/rollout.ts'
import { type Judgement, verifyExecutors } from '../../ensemble/verify-executors.ts'
import { type Change, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { TaskContext } from '../../support/progress.ts'
import { expectationsOf, healthView } from '../health/view.ts'
import { applyRoll } from './apply.ts'
import { checkedPlan, checkRoll, refusedRoll, rootCause } from './check.ts'
import { judgeClientPorts } from './client-ports.ts'
import { defaultWaitMs, envOf } from './env.ts'
import { rollFinding } from './findings.ts'
import { pendingSettings } from './pending-settings.ts'
import { orderedSteps, requireCommands, rollPlan } from './plan.ts'
import { pendingRollout, type Surveys, surveyMembers } from './preflight.ts'
import type { RollEnv, RollKind, RollKindOf, RollOptions, RollWork, Unplanned } from './work.ts'

/** The default pause between two members, in multiples of syncLimit. */
const SETTLE_SYNC_LIMITS = 2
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
  const settleMs = options.settleMs ?? SETTLE_SYNC_LIMITS * limits.syncLimitMs()
  const members = selectMembers(view, options.servers)
  const { exec, to, accept = [], rollback = true } = options
  const env = await envOf({ found, observer, members, waitMs, accept, exec, to, ...context })
  const ids = members.map(({ id }) => id)
  const [executors, surveys] = await Promise.all([checkExecutors(members, env), surveyMembers(view, ids, env)])
  // If a host cannot be read, the roll becomes an empty one that is refused, so that a more basic cause can come first.
  const kind = await kindOf(env).catch((error): RollKind => {
    if (!isCode(error, 'refused.executor', 'stopped.command')) throw error
    const why = error.hint === undefined ? error.message : `${error.message}. ${error.hint}`
    return { kind: options.kind ?? 'roll config', phases: [], refused: refusal('executor', why) }
  })

  const roll = { ...env, settleMs, bootMs, rollback, kind }
  const pending = pendingRollout(view, surveys, env)
  // Only a plain restart covers every member, so other kinds are refused while a server list is pending.
  if (pending.rollout === undefined || kind.kind !== 'roll restart') return changeOf(roll, executors, surveys, pending)

  const rolloutRoll = withRollout(roll, pending.rollout, options.servers)
  const rolloutIds = rolloutRoll.members.map(({ id }) => id)
  const [rolloutExecutors, allSurveys] = await Promise.all([
    checkExecutors(rolloutRoll.members, rolloutRoll),
    surveyMembers(view, rolloutIds, rolloutRoll),
  ])
  return changeOf(rolloutRoll, rolloutExecutors, allSurveys, pending)
}

/**
 * Turns a restart into a rollout, which puts the new server list in the members' files into effect. A departing member
 * is restarted only to transfer leadership, and only if its own file still lists it.
 */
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
  selectedMembers: readonly RollMember[],
  { observer, actions, accept, signal }: RollEnv,
): Promise<Judgement> {
  const members = observer.first.members.map(actionMember)
  return verifyExecutors({
    actions,
    members,
    ids: selectedMembers.map(({ id }) => id),
    purpose: 'restart',
    accept,
    signal,
  })
}

async function changeOf(
  roll: Unplanned,
  executors: Judgement,
  surveys: Surveys,
  pending: RolloutVerdict,
): Promise<Change> {
  const { found, kind, members } = roll
  const steps = orderedSteps(roll)
  const ids = [...new Set(steps.map(({ id }) => id))]
  const membersToRestart = members.filter(({ id }) => ids.includes(id))
  const settingFindings = await pendingSettings(membersToRestart, surveys, roll)
  const plan = rollPlan(steps, settingFindings, roll)

  const unfinished = await unfinishedJournals(ensembleName(found.target))
  const findings = [
    ...found.findings,
    ...(kind.findings ?? []),
    ...unfinished.flatMap((journal) => supersededFindings(journal, found.target)),
  ]
  // A member that another change is restarting must not be reported as down, so that change is named first.
  const blocking = blockingChange(unfinished, found.target)
  if (blocking !== null) return refusedChange(plan, blocking, findings)

  const startRefusals = membersToRestart.flatMap(
    (member) => startRefusal(member, surveys.get(member.id), roll, 'restart') ?? [],
  )
  // A kind without phases has no restart to check, so its refusal precedes those of the checks.
  const kindRefusal = kind.phases.length === 0 ? kind.refused : null
  const earlyRefusal = executors.refused ?? startRefusals[0] ?? kindRefusal ?? null
  const evidence = { surveys, pending, unhealthy: ensembleRefusal(ids, roll) }
  const judgement = earlyRefusal === null ? await checkRoll(steps, evidence, roll) : refusedRoll(earlyRefusal)
  const { refused, outage } = judgement
  if (refused !== null) return refusedChange(plan, await rootCause(refused, roll), findings)

  requireCommands(steps, roll)
  const ports = await judgeClientPorts(ids, surveys, roll)
  if (ports.refused !== null) return refusedChange(plan, ports.refused, findings)
  findings.push(...ports.findings)
  if (steps.length > 0) findings.push(...executors.findings, ...judgement.findings, ...settingFindings)

  const work: RollWork = { ...roll, plan, steps, done: new Set(), resumed: null, outage }
  return { plan: checkedPlan(plan, judgement), refused: null, findings, apply: () => applyRoll(work) }
}

function ensembleRefusal(ids: readonly number[], { kind, flags, to, accept, observer }: Unplanned): Refusal | null {
  const view = observer.first
  const missingVoters = votersIn(view).filter(({ ready }) => !ready)
  const acceptsDowntime = accept.includes(DOWNTIME)
  if (missingVoters.length !== 1) return refusalOf(view, ids, acceptsDowntime)

  // If the roll repairs the one missing voter, only that restart is judged. The gates check the others once it is back.
  const { id, unreached } = missingVoters[0]!
  const refused = refusalOf(view, kind.repairs?.includes(id) ? [id] : ids, acceptsDowntime)
  if (refused?.code !== 'refused.degraded') return refused

  // An unreachable voter may be running. The command of an upgrade may contain {to}, which a plain restart cannot fill.
  const canSuggestRestart = !unreached && to === undefined
  if (!canSuggestRestart) return refused
  return { ...refused, why: `${refused.why}: zkops roll restart --member ${id}${flags}` }
}

function selectMembers({ members }: RollView, ids: readonly number[] | undefined): readonly RollMember[] {
  if (ids === undefined) return members
  return [...new Set(ids)].map((id) => {
    const member = members.find((candidate) => candidate.id === id)
    if (member !== undefined) return member
    const memberIds = members.map((candidate) => candidate.id).join(', ')
    throw new ZkopsError('usage', `server ${id} is not a member`, { hint: `The members are ${memberIds}.` })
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
