/* Orders the steps of a roll, and describes them for its plan. */

import { planStepOf } from '../../change/install/job.ts'
import { configText } from '../../change/restart/config-text.ts'
import { inRestartOrder } from '../../change/restart/order.ts'
import { actionMember, type RollMember, type RollView } from '../../change/restart/view.ts'
import { closingText, type Protection, reopeningText } from '../../change/secrets/protection.ts'
import { type MemberAction, restartActions } from '../../ensemble/member-actions.ts'
import { targetName } from '../../ensemble/observe-target.ts'
import { LOSES_NOTHING, makePlan, type PlanStep } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { NOTHING_TO_UNDO } from '../../support/plan-phrases.ts'
import type { PathChanges, RollKind, RollStep, RollWork, Unplanned } from './work.ts'

export function orderedSteps({ kind, members, observer }: Unplanned): RollStep[] {
  return kind.phases.flatMap(({ isDone }, phase) => {
    const dueMembers = members.filter((member) => isDone?.(member) !== true)
    return inRestartOrder(dueMembers, observer.first.rollout).map(({ id }) => ({ phase, id }))
  })
}

/** `settingFindings` report the deployed settings that the restarts bring into effect. */
export function rollPlan(
  steps: readonly RollStep[],
  settingFindings: readonly Finding[],
  roll: Unplanned,
): RollWork['plan'] {
  const { found, kind, settleMs, observer } = roll
  const view = observer.first
  const appliesDeployedFiles = settingFindings.length > 0 || view.rollout !== undefined
  const restartUndo = appliesDeployedFiles
    ? 'deploy the previous zoo.cfg files, and roll again'
    : `${NOTHING_TO_UNDO}: a restart changes no settings`
  return makePlan({
    kind: kind.kind,
    base: {
      ensemble: targetName(found.target),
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
}

export function planSteps(steps: readonly RollStep[], roll: Unplanned): readonly Omit<PlanStep, 'n'>[] {
  return [...steps.map((step) => describeStep(step, roll)), ...(roll.kind.closing ?? []).map(planStepOf)]
}

/** The plan step quotes its commands verbatim. */
function describeStep({ phase, id }: RollStep, roll: Unplanned): Omit<PlanStep, 'n'> {
  const { kind, members, observer, pathChanges } = roll
  const { verb, detail, actions: phaseActions } = kind.phases[phase]!
  const member = members.find((candidate) => candidate.id === id)!
  const commands = (phaseActions?.(member) ?? restartCommandsToShow(member, roll)).map(({ text }) => text)
  const parts: string[] = []
  // The role explains the restart order. It is shown only in the first phase, because later leaders are not known yet.
  if (phase === 0) parts.push(member.ready ? roleText(member, observer.first) : `${member.state}, so first`)
  if (detail !== undefined) parts.push(detail(member))
  if (pathChanges !== undefined && isFirstPhaseOf(member, phase, kind)) parts.push(...pathChangeTexts(id, pathChanges))
  parts.push(`runs: ${commands.join(' ; ')}`)
  return { action: verb, target: `${member.name} (${member.address.host})`, detail: parts.join('; '), reversible: true }
}

export function isFirstPhaseOf(member: RollMember, phase: number, { phases }: RollKind): boolean {
  return phases.slice(0, phase).every(({ isDone }) => isDone?.(member) === true)
}

function pathChangeTexts(id: number, { closing, reopening }: PathChanges): readonly string[] {
  const isOwn = (protection: Protection): boolean => protection.id === id
  return [...closing.filter(isOwn).map(closingText), ...reopening.filter(isOwn).map(reopeningText)]
}

/**
 * `doubt` is the reason why a host supplies no commands. The fault behind it may have a refusal of its own, which
 * should be reported first, so the commands are shown as "unknown" here instead of throwing.
 */
function restartCommandsToShow(
  member: RollMember,
  { actions, isQuestion }: Unplanned,
): readonly Pick<MemberAction, 'text'>[] {
  const supervisor = actions.supervisor(actionMember(member))
  if (supervisor.doubt === undefined && !isQuestion) return actions.restart(actionMember(member))
  return restartActions(supervisor) ?? [{ text: 'unknown' }]
}

/** Throws `usage` for a step without a command. */
export function requireCommands(steps: readonly RollStep[], { kind, actions, members }: Unplanned): void {
  for (const { phase, id } of steps) {
    if (kind.phases[phase]!.actions === undefined) {
      // This only looks up the commands, and throws if there are none.
      actions.restart(actionMember(members.find((member) => member.id === id)!))
    }
  }
}

function roleText({ id, state, role }: RollMember, { rollout }: RollView): string {
  if (state === 'standalone') return state
  if (state === 'leading') return rollout?.order[0] === id ? 'leader that loses its vote, so first' : 'leader, so last'
  return role === 'observer' ? 'observer' : 'follower'
}
