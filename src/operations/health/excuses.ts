/*
 * Decides which planned work explains a fault. A maintenance window explains every fault that is expected in
 * maintenance. A roll explains only what its own steps cause, so a second fault still alerts.
 */

import type { PlannedRestart, PlannedWork } from '../../change/ensemble/planned-work.ts'
import { activeWindow, type MaintenanceWindow } from '../../ensemble/maintenance-window.ts'
import { highestEpoch } from '../../ensemble/overview.ts'
import { votingMembers } from '../../ensemble/votes.ts'
import { epochOf } from '../../formats/zxid.ts'
import { idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { type Issue, metric, type Rule } from './rule.ts'
import type { HealthView } from './view.ts'

/** The events that a restart leaves behind. */
export const INTERRUPTION_CODES = new Set(['health.restarted', 'health.elections', 'health.leader-changed'])

/** These last from the first restart of a roll to its last, because only some members have the change. */
const PARTIAL_CHANGE_CODES = new Set([
  'health.restart-pending',
  'health.file-differs',
  'health.stale-store',
  'health.versions-differ',
  'health.config-differs',
])

/** What the absence of one member does to the ensemble. A lost quorum is never expected, but a doubtful one is. */
const ABSENCE_CODES = new Set([
  'health.no-spare',
  'health.no-quorum',
  'health.learners-stuck',
  'health.znodes-differ',
  'health.ephemerals-differ',
])

/** The times of a restart come from the clock of another host. */
const CLOCK_SLACK_MS = 1000

export function excuseOf(
  rule: Rule,
  { member, expectedInMaintenance = rule.expectedInMaintenance }: Issue,
  view: HealthView,
  { windows, restarts, roll }: PlannedWork,
): MaintenanceWindow | undefined {
  if (!expectedInMaintenance) return undefined
  // An event may be found only after the window in which it happened has ended.
  const window = activeWindow(windows, view.at) ?? (rule.event ? windowOfRole(member, view, windows) : undefined)
  if (window !== undefined) return window

  if (INTERRUPTION_CODES.has(rule.code)) return causeOfInterruption(rule, member, view, restarts)
  const current = currentRestarts(restarts, view)
  if (PARTIAL_CHANGE_CODES.has(rule.code)) return roll ?? current.at(-1)
  if (member !== undefined) return current.find((restart) => isRestartOf(member, restart, view))
  return ABSENCE_CODES.has(rule.code) && lacksOnlyRestarted(view, current) ? current.at(-1) : undefined
}

/** The restarts that the sample may have seen: those that had neither ended nor overrun when it began. */
export const currentRestarts = (restarts: readonly PlannedRestart[], { at }: HealthView): readonly PlannedRestart[] =>
  restarts.filter(({ until }) => Date.parse(until) > at.getTime())

/** Whether members are out of service, and planned work explains that for all of them. */
export function isAbsencePlanned(view: HealthView, { windows, restarts }: PlannedWork): boolean {
  const absentMembers = view.members.filter(isAbsent)
  if (absentMembers.length === 0) return false
  if (activeWindow(windows, view.at) !== undefined) return true
  const current = currentRestarts(restarts, view)
  return absentMembers.every((member) => current.some((restart) => isRestartOf(member, restart, view)))
}

const isAbsent = (member: ObservedMember): boolean => ['down', 'looking', 'read-only'].includes(stateOf(member))

function lacksOnlyRestarted(view: HealthView, current: readonly PlannedRestart[]): boolean {
  const { members, membership, quorum, unseenVoters } = view
  if (quorum.voters - quorum.serving - unseenVoters > 1) return false
  const absentVoters = votingMembers(members, membership).filter(isAbsent)
  return absentVoters.every((voter) => current.some((restart) => isRestartOf(voter, restart, view)))
}

/** A member without a known id is the restarted one only if no other member can be. */
function isRestartOf(member: ObservedMember, { server }: PlannedRestart, { members }: HealthView): boolean {
  // The id of a standalone server depends on how it was selected.
  if (idOf(member) === server || (members.length === 1 && stateOf(member) === 'standalone')) return true
  if (idOf(member) !== null || members.some((other) => idOf(other) === server)) return false
  return !members.some((other) => other !== member && idOf(other) === null && isAbsent(other))
}

/** When the member took its present role. A restart or an election resets the uptime. */
function roleStartMs(member: ObservedMember | null, { at }: HealthView): number | undefined {
  const uptimeMs = member === null ? null : metric(member, 'uptime')
  return uptimeMs === null ? undefined : at.getTime() - uptimeMs
}

/** The time since which an event has happened. A member that was added since the previous run has no sample of its own. */
function previousSampleMs(member: ObservedMember | null, view: HealthView): number {
  const sample = (member === null ? null : view.lastSample(member)) ?? view.before
  return sample === null ? Infinity : Date.parse(sample.at)
}

/** The window in which the member, or else the leader, took its role since the previous run. */
function windowOfRole(
  member: ObservedMember | undefined,
  view: HealthView,
  windows: readonly MaintenanceWindow[],
): MaintenanceWindow | undefined {
  const subject = member ?? view.leader
  const startMs = roleStartMs(subject, view)
  if (startMs === undefined || startMs <= previousSampleMs(subject, view)) return undefined
  return windows.find(({ from, until }) => startMs >= Date.parse(from) && startMs < Date.parse(until))
}

/** The restart that explains a restart or an election, unless there are signs of another one. */
function causeOfInterruption(
  { code }: Rule,
  member: ObservedMember | undefined,
  view: HealthView,
  restarts: readonly PlannedRestart[],
): PlannedRestart | undefined {
  const endMs = ({ until }: PlannedRestart): number => Date.parse(until) + CLOCK_SLACK_MS
  const isOwn = (restart: PlannedRestart): boolean => member !== undefined && isRestartOf(member, restart, view)
  const causes = restarts
    .filter((restart) => endMs(restart) >= previousSampleMs(member ?? null, view))
    .filter((restart) => isOwn(restart) || restart.election !== undefined)

  const startMs = roleStartMs(member ?? view.leader, view)
  const wasInterruptedLater = startMs !== undefined && causes.every((restart) => startMs > endMs(restart))
  if (wasInterruptedLater) return undefined
  if (code === 'health.restarted') return causes.findLast(isOwn)
  return hasUnplannedEpoch(view, restarts) ? undefined : causes.at(-1)
}

/** Every election begins an epoch, so the epochs since the previous run show one that no restart has caused. */
function hasUnplannedEpoch({ before, members }: HealthView, restarts: readonly PlannedRestart[]): boolean {
  const earlierEpochs = Object.values(before?.members ?? {}).map(({ zxid }) => Number(epochOf(BigInt(zxid ?? 0))))
  let explainedEpoch = Math.max(0, ...earlierEpochs)
  for (const { election } of restarts) {
    if (election == null || election.fromEpoch > explainedEpoch) continue
    explainedEpoch = Math.max(explainedEpoch, election.toEpoch ?? Infinity)
  }
  return highestEpoch(members) > explainedEpoch
}
