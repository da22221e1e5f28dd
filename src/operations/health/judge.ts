/*
 * Applies the rules to a view, and derives the findings, the overall status and the state for the next run. An event,
 * such as a restart, is the difference between two runs, so only one run finds it. That suits cron. Nagios and
 * Prometheus notify only of a state that lasts, so events are stored and repeated for them.
 */

import { lagOf } from '../../ensemble/member-status.ts'
import { isCutOff } from '../../ensemble/outage.ts'
import { memberKey } from '../../ensemble/overview.ts'
import { remedyText } from '../../ensemble/remedies.ts'
import type { Silence } from '../../ensemble/state/silence.ts'
import type { Growth, HealthState, StoredEvent, StoredIdentity, StoredSample } from '../../ensemble/state/state.ts'
import { nextTrend, storedNumbers } from '../../ensemble/state/trend.ts'
import { counterOf } from '../../formats/zxid.ts'
import { isKeeper } from '../../net/observe/keeper.ts'
import { addressKey, idOf, type ObservedMember, stateOf } from '../../net/observe/model.ts'
import { hex64, maxOf } from '../../support/bigint.ts'
import { DAY_MS, HOUR_MS } from '../../support/duration.ts'
import { bySeverity, type Finding, hasError } from '../../support/finding.ts'
import { distinctBy } from '../../support/group.ts'
import { applicableRules, forKeeper, keeperRemedy } from './keeper.ts'
import type { LimitsOf } from './limits.ts'
import type { Issue, Rule } from './rule.ts'
import { RULES } from './rules/index.ts'
import { breachKey, type HealthView, isEditedSince } from './view.ts'

/** The default for Nagios and Prometheus. It outlasts three attempts that are two minutes apart. */
export const HOLD_MS = 5 * 60_000

export interface Events {
  /** The findings of earlier runs to report again. */
  readonly held: readonly Finding[]
  readonly stored: readonly StoredEvent[]
}

interface EventOptions {
  readonly rules: readonly Rule[]
  readonly holdMs: number
  readonly silence: Silence | null
}

export function eventsOf(
  { at, before }: Pick<HealthView, 'at' | 'before'>,
  findings: readonly Finding[],
  { rules, holdMs, silence }: EventOptions,
): Events {
  const ruleOf = (code: string): Rule | undefined => rules.find((rule) => rule.code === code)
  const current = findings
    .filter(({ code, severity }) => severity !== 'info' && ruleOf(code)?.event)
    .map(
      ({ evidence, ...finding }): StoredEvent => ({
        ...finding,
        ...(ruleOf(finding.code)?.lasts && { evidence }),
        at: at.toISOString(),
      }),
    )

  const isWithin = (event: StoredEvent, ms: number): boolean => at.getTime() - Date.parse(event.at) < ms
  const hasRecurred = ({ code, member, severity }: StoredEvent): boolean =>
    current.some((event) => event.code === code && event.member === member && event.severity === severity)
  const earlier = (before?.events ?? []).filter(
    (event) => isWithin(event, Math.max(holdMs, DAY_MS)) && !hasRecurred(event),
  )
  const held = earlier.filter((event) => {
    const rule = ruleOf(event.code)
    if (rule === undefined || !isWithin(event, holdMs)) return false
    return silence === null || !rule.expectedInMaintenance
  })
  return { held: held.map(heldFinding), stored: [...earlier, ...current] }
}

/** The stored events whose effect has not been undone, unless this run has found them again. */
export function lastingEvents(
  view: HealthView,
  findings: readonly Finding[],
  rules: readonly Rule[],
): readonly Finding[] {
  const lasting = (view.before?.events ?? [])
    .filter(({ code }) => !findings.some((finding) => finding.code === code && finding.severity !== 'info'))
    .filter(({ code, evidence }) => evidence && rules.find((rule) => rule.code === code)?.lasts?.(evidence, view))
  return distinctBy(lasting, ({ code, severity }) => code + severity).map(heldFinding)
}

function heldFinding({ at, ...finding }: StoredEvent): Finding {
  return { ...finding, message: `at ${at}: ${finding.message}`, evidence: { detectedAt: at } }
}

export type HealthStatus = 'ok' | 'warning' | 'critical' | 'unknown'

export function judge(
  view: HealthView,
  rules: readonly Rule[],
  limitsOf: LimitsOf,
  silence: Silence | null,
  expired: readonly Silence[] = [],
): readonly Finding[] {
  const windowOf = ({ event }: Rule, { member }: Issue): Silence | null =>
    silence ?? (event ? windowOfRole(member ?? view.leader, view, expired) : null)
  const findings = applicableRules(rules, view)
    .flatMap((rule) =>
      [...rule.check(view, limitsOf(rule))].map((issue) => findingOf(rule, issue, windowOf(rule, issue), view)),
    )
    .sort(bySeverity)
  return forKeeper(findings, rules, view)
}

/** The window in which the member took its role since the previous run. A restart or an election resets the uptime. */
function windowOfRole(member: ObservedMember | null, view: HealthView, windows: readonly Silence[]): Silence | null {
  const since = view.at.getTime() - (member?.answer?.metrics.get('uptime') ?? Number.NaN)
  if (member === null || !view.hasNewRole(member)) return null
  return windows.find(({ from, until }) => since >= Date.parse(from) && since < Date.parse(until)) ?? null
}

function remedyOf(rule: Rule, { remedy = rule.remedy, member }: Issue, { members, expected }: HealthView): string {
  const key = member && memberKey(member)
  if (!members.some(isKeeper)) return remedyText(remedy, expected.target, key)
  return remedyText(keeperRemedy(rule.code) ?? remedy, { flags: '', ...expected.target, omitsDiagnose: true }, key)
}

function findingOf(rule: Rule, issue: Issue, silence: Silence | null, view: HealthView): Finding {
  const { severity, member, message, evidence } = issue
  const { expectedInMaintenance: expected = rule.expectedInMaintenance } = issue
  const silenced = silence !== null && expected && severity !== 'info'
  return {
    code: rule.code,
    severity: silenced ? 'info' : severity,
    message: silenced ? `${message} (expected: ${silence.why})` : message,
    ...(member === undefined ? {} : { member: memberKey(member) }),
    evidence: { ...evidence, ...(silenced ? { silenced: severity, silencedUntil: silence.until } : {}) },
    remedy: remedyOf(rule, issue, view),
  }
}

export function statusOf(view: HealthView, findings: readonly Finding[]): HealthStatus {
  const cutOff = !view.expected.singleMember && isCutOff(view)
  if (hasError(findings.filter(({ code }) => !cutOff || code !== 'health.no-answer'))) return 'critical'
  if (cutOff) return 'unknown'
  // Members that reject all queries count as neither healthy nor faulty.
  const states = view.members.map(stateOf)
  if (states.includes('unknown') && states.every((state) => state === 'unknown' || state === 'down')) return 'unknown'
  const warnings = findings.filter(({ severity }) => severity === 'warning')
  if (warnings.length === 0) return 'ok'
  return warnings.every(({ code }) => code === 'health.members-unknown') ? 'unknown' : 'warning'
}

/** The state that the next run compares with. Members that do not respond keep their previous entry. */
export function nextState(view: HealthView, target: string, findings: readonly Finding[]): Omit<HealthState, 'form'> {
  const { at, before, leader, quorum } = view
  const leaderId = leader === null ? null : idOf(leader)
  const changed = before !== null && before.leader !== null && leaderId !== null && leaderId !== before.leader
  const hourAgo = at.getTime() - HOUR_MS
  const earlier = (before?.leaderChanges ?? []).filter((timestamp) => Date.parse(timestamp) > hourAgo)
  const members = view.members.flatMap((member): [string, StoredSample][] => {
    const sample = storedSampleOf(member, view)
    return sample === null ? [] : [[memberKey(member), sample]]
  })
  return {
    target,
    at: at.toISOString(),
    leader: leaderId ?? before?.leader ?? null,
    leaderChanges: changed ? [...earlier, at.toISOString()] : earlier,
    voters: Math.max(before?.voters ?? 0, quorum.voters),
    places: storedIdentities(view),
    members: { ...before?.members, ...Object.fromEntries(members) },
    trend: nextTrend(view, before),
    breaches: Object.fromEntries(
      findings.map(({ code, member }) => {
        const key = breachKey(code, member ?? null)
        const known = before?.breaches[key]
        return [key, { since: known?.since ?? at.toISOString(), runs: (known?.runs ?? 0) + 1 }]
      }),
    ),
  }
}

/** The next run falls back on these addresses, so those that are no longer in the membership are dropped. */
function storedIdentities({ before, members, membership, expected }: HealthView): HealthState['places'] {
  const current = new Set(members.map(({ address }) => addressKey(address)))
  const kept = Object.entries(before?.places ?? {}).filter(
    ([key]) => membership === null || expected.singleMember || current.has(key),
  )
  const located = members.filter((member) => member.answer !== null || stateOf(member) === 'down')
  return Object.fromEntries([...kept, ...located.flatMap(storedIdentity)])
}

function storedIdentity(member: ObservedMember): readonly (readonly [string, StoredIdentity])[] {
  const id = idOf(member)
  // On 3.4, the reported configuration does not identify observers.
  const role = stateOf(member) === 'observing' ? 'observer' : member.address.role
  return id === null ? [] : [[addressKey(member.address), { id, role }]]
}

function storedSampleOf(member: ObservedMember, view: HealthView): StoredSample | null {
  const { answer } = member
  if (answer === null) return null
  const known = view.lastSample(member)
  const highest = known?.highestZxid == null ? 0n : BigInt(known.highestZxid)
  // The first zxid of an epoch is not a transaction, so a member may report a lower one after a restart.
  const highestReported = answer.zxid !== null && counterOf(answer.zxid) > 0n ? maxOf(answer.zxid, highest) : highest

  const storedNames = RULES.flatMap(({ storedMetrics, counts }) => [...storedMetrics, ...counts])
  const counted = RULES.flatMap(({ counts }) => counts).map((name) => [name, growthOf(member, name, view)] as const)
  const lag = lagOf(member, view)
  const swappedBytes = view.local.get(memberKey(member))?.swappedBytes ?? null
  return {
    at: view.at.toISOString(),
    state: answer.state,
    highestZxid: highestReported === 0n ? null : hex64(highestReported),
    zxid: answer.zxid === null ? null : hex64(answer.zxid),
    metrics: {
      ...storedNumbers(answer, storedNames),
      ...(swappedBytes === null ? {} : { swapped_bytes: swappedBytes }),
      ...(lag === null ? {} : { lag }),
    },
    process: storedProcess(member, view),
    grown: Object.fromEntries(counted.filter(([, growth]) => growth.length > 0)),
  }
}

/** Once zoo.cfg has been edited, only an earlier run knows the settings that the process started with. */
function storedProcess(member: ObservedMember, view: HealthView): StoredSample['process'] {
  const { startedAtMs = null, config = null } = view.local.get(memberKey(member)) ?? {}
  const known = view.knownProcess(member)
  if (startedAtMs === null) return known
  const isOriginal = config !== null && !isEditedSince(config, startedAtMs)
  return { startedAtMs, settings: isOriginal ? config.settings : known?.settings }
}

/** Covers one hour at one run per minute. With more frequent runs, older entries are dropped. */
const MAX_GROWTH = 60

function growthOf(member: ObservedMember, name: string, view: HealthView): readonly Growth[] {
  const by = view.delta(member, name) ?? 0
  const last = by === 0 ? [] : [{ since: view.lastSample(member)!.at, by }]
  return [...view.pastGrowth(member, name, HOUR_MS), ...last].slice(-MAX_GROWTH)
}
