/*
 * Turns a command line into a roll that can be shown, confirmed and applied: observes the ensemble, finds the restart
 * commands, reports refusals and plans the order. The order is recomputed at every step.
 */

import { observerOf } from '../../change/restart/observer.ts'
import { DOWNTIME, isLeaving, rolloutObserver } from '../../change/restart/rollout.ts'
import { actionMember, type RollMember, type RollView } from '../../change/restart/view.ts'
import type { Target } from '../../ensemble/inventory/target.ts'
import type { Judgement } from '../../ensemble/judge-route.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { isCutOff, noAnswerError } from '../../ensemble/outage.ts'
import type { Rollout } from '../../ensemble/preflight/rollout.ts'
import { verifyExecutors } from '../../ensemble/verify-executors.ts'
import { type Change, idleChange, type Refusal, refusal, refusedChange } from '../../support/change.ts'
import { isCode, ZkopsError } from '../../support/errors.ts'
import type { TaskContext } from '../../support/progress.ts'
import { expectationsOf, healthView } from '../health/view.ts'
import { checkedChange } from './checked-change.ts'
import { execThatApplies } from './containers/recreate.ts'
import { defaultWaitMs, envOf } from './env.ts'
import { pendingMembers } from './if-pending.ts'
import { surveyMembers } from './members/member-facts.ts'
import { pendingRollout } from './members/server-lists.ts'
import { rollPlan } from './plan.ts'
import type { RollEnv, RollKind, RollKindOf, RollOptions, Unplanned } from './work.ts'

/** The default pause between two members, in multiples of syncLimit. */
const SETTLE_SYNC_LIMITS = 2
/** Added for a host that reboots, because the firmware of a physical server alone can take minutes. */
const BOOT_MARGIN_MS = 600_000

/**
 * Throws `server.refused` if no member responds, and `usage` for an unknown member or a
 * missing restart command.
 */
export async function prepareRoll(options: RollOptions, context: TaskContext, kindOf: RollKindOf): Promise<Change> {
  const found = options.live
  const observer = await observerOf(found, context.signal, options.accept)
  const view = observer.first
  requireAnswer(view, found.target, options)

  const { waitMs, bootMs, settleMs } = durationsOf(view, found.target, options)
  const selected = selectMembers(view, options.servers)
  const { exec, to, accept = [], rollback = true } = options
  const env = await envOf({ found, observer, members: selected, waitMs, accept, exec, to, ...context })
  const ids = selected.map(({ id }) => id)
  const [executors, surveys] = await Promise.all([checkExecutors(selected, env), surveyMembers(view, ids, env)])
  const kind = await kindOf(env).catch((error) => refusedKindOrThrow(error, options))

  const { members, refused } = options.ifPending ? await pendingMembers(surveys, env) : { members: selected }
  const roll = { ...env, members, settleMs, bootMs, rollback, kind, isQuestion: options.isQuestion }
  const pending = pendingRollout(view, surveys, env)
  const isIdle = members.length === 0 && pending.rollout === undefined
  if (options.ifPending && (refused || isIdle)) return withoutRestarts(roll, executors.refused ?? refused)
  // Only a plain restart covers every member, so other kinds are refused while a server list is pending.
  if (pending.rollout === undefined || kind.kind !== 'roll restart') {
    const change = await checkedChange(roll, executors, surveys, pending)
    const needsNewContainers = exec === undefined && change.refused?.code === 'refused.same-container'
    const recreate = needsNewContainers ? await execThatApplies(roll) : undefined
    return recreate === undefined ? change : prepareRoll({ ...options, exec: recreate }, context, kindOf)
  }

  // A leader that leaves has nothing pending, but must hand over.
  const { servers: staying } = pending.rollout.to
  const dueIds = ids.filter((id) => members.some((member) => member.id === id) || !staying.has(BigInt(id)))
  const joiningIds = pending.rollout.order.filter((id) => !view.members.some((member) => member.id === id))
  const rolloutRoll = withRollout(
    roll,
    pending.rollout,
    options.ifPending ? [...dueIds, ...joiningIds] : options.servers,
  )
  const rolloutIds = rolloutRoll.members.map(({ id }) => id)
  const [rolloutExecutors, allSurveys] = await Promise.all([
    checkExecutors(rolloutRoll.members, rolloutRoll),
    surveyMembers(view, rolloutIds, rolloutRoll),
  ])
  return checkedChange(rolloutRoll, rolloutExecutors, allSurveys, pending)
}

/** The gates of a restart do not concern a roll that has none. */
function withoutRestarts(roll: Unplanned, refused: Refusal | null | undefined): Change {
  const plan = rollPlan([], [], roll)
  return refused ? refusedChange(plan, refused, roll.found.findings) : idleChange(plan, roll.found.findings)
}

/** Throws `server.refused` if no member responds. */
function requireAnswer(view: RollView, target: Target, options: RollOptions): void {
  // The undo of a failed roll has to start an only server that is down.
  const startsSoleServer = view.members.length === 1 && options.accept?.includes(DOWNTIME) && !isCutOff(view.overview)
  if (view.members.every(({ answer }) => answer === null) && !startsSoleServer) {
    throw noAnswerError(targetName(target), view.overview)
  }
}

/** The timeouts and the pause between two members. Their defaults follow from the ensemble's own limits. */
function durationsOf(
  view: RollView,
  target: Target,
  options: RollOptions,
): Record<'waitMs' | 'bootMs' | 'settleMs', number> {
  const limits = healthView(view.overview, expectationsOf(target), null)
  const waitMs = options.waitMs ?? defaultWaitMs(view, target)
  const bootMs = options.waitMs ?? waitMs + BOOT_MARGIN_MS
  const settleMs = options.settleMs ?? SETTLE_SYNC_LIMITS * limits.syncLimitMs()
  return { waitMs, bootMs, settleMs }
}

/** If a host cannot be read, the roll becomes an empty one that is refused, so that a more basic cause can come first. */
function refusedKindOrThrow(error: unknown, options: RollOptions): RollKind {
  if (!isCode(error, 'refused.executor', 'stopped.command')) throw error
  const why = error.hint === undefined ? error.message : `${error.message}. ${error.hint}`
  return { kind: options.kind ?? 'roll config', phases: [], refused: refusal('executor', why) }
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

function selectMembers({ members }: RollView, ids: readonly number[] | undefined): readonly RollMember[] {
  if (ids === undefined) return members
  return [...new Set(ids)].map((id) => {
    const member = members.find((candidate) => candidate.id === id)
    if (member !== undefined) return member
    const memberIds = members.map((candidate) => candidate.id).join(', ')
    throw new ZkopsError('usage', `server ${id} is not a member`, { hint: `The members are ${memberIds}.` })
  })
}
