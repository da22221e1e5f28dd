/* Turns canary results into findings and an overall status. */

import type { Threshold } from '../../../config/inventory/inventory.ts'
import { areAllMembersKnown, membersUnknown } from '../../../ensemble/clients/query-all.ts'
import type { ObservedTarget } from '../../../ensemble/observe-target.ts'
import { cutOffHint } from '../../../ensemble/outage.ts'
import { memberKey, memberName, memberStateText, type Overview } from '../../../ensemble/overview.ts'
import { hasUnlistedVoters } from '../../../ensemble/reachability.ts'
import { type Remedy, remedyText } from '../../../ensemble/remedies.ts'
import type { ObservedMember } from '../../../net/observe/model.ts'
import { RelayError } from '../../../net/transport.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { HealthStatus } from '../judge.ts'
import { CANARY_THRESHOLDS, type LimitFlags, readLimits } from '../limits.ts'
import { type Issue, type Limits, severityOf } from '../rule.ts'
import { tlsIssues } from '../rules/client-ports.ts'
import { MEMBERSHIP_REMEDY, unlistedVotersMessage } from '../rules/membership.ts'
import { unreachableIssues } from '../rules/reachability.ts'
import { type CANARY_FINDINGS, CANARY_REMEDIES, canaryFinding } from './findings.ts'
import type { ParentCleanup } from './parent.ts'
import { STEPS } from './round.ts'
import type { CanaryMember, TrialFailure, TrialResult } from './trial.ts'

const PERCENTILES = ['p50', 'p95', 'p99'] as const

export type Percentile = (typeof PERCENTILES)[number]

const SINGLE_ROUND_LIMITS: Limits = { warn: 500, critical: null }

const PERCENTILE_LIMITS: Readonly<Record<Percentile, Limits>> = {
  p50: { warn: 50, critical: 200 },
  p95: { warn: null, critical: null },
  p99: { warn: 100, critical: 1000 },
}

export const CANARY_LIMITS: ReadonlyMap<string, Limits> = new Map<string, Limits>([
  ...STEPS.map((step) => [step, SINGLE_ROUND_LIMITS] as const),
  ...STEPS.flatMap((step) =>
    PERCENTILES.map((percentile) => [`${step}-${percentile}`, PERCENTILE_LIMITS[percentile]] as const),
  ),
])

/**
 * Canary latency thresholds in milliseconds: `create`, `read`, `watch` and `delete` for a single round, and
 * `create-p99` etc. with --performance. In the inventory, their names have the prefix `canary-`. Throws `usage`.
 */
export function canaryLimits(
  inventory: Readonly<Record<string, Threshold>>,
  flags: LimitFlags,
): ReadonlyMap<string, Limits> {
  const thresholds = Object.entries(inventory).flatMap(([key, threshold]) =>
    key.startsWith(CANARY_THRESHOLDS) ? [[key.slice(CANARY_THRESHOLDS.length), threshold] as const] : [],
  )
  return readLimits(CANARY_LIMITS, thresholds, flags)
}

type Code = keyof typeof CANARY_FINDINGS

/**
 * A failure is an error, unless its cause is the route or the permissions of this client. Members that were already
 * unreachable before the test are left to `coverageFindings`.
 */
export function failureFinding({ member, reader, failure }: TrialResult): readonly Finding[] {
  if (failure === null || member.unreachable !== undefined) return []
  const isUnreachable = failure.error instanceof RelayError || isClientPortBlocked(member, failure)
  const code = isUnreachable ? 'canary.unreachable' : codeOf(failure)
  const { step, error } = failure
  const readerNote = reader === null || reader === member ? '' : ` (reading from server ${memberKey(reader)})`
  const description = step === 'state' || step === 'session' ? error.message : `${step}: ${error.message}${readerNote}`
  const severity = code === 'canary.not-allowed' || code === 'canary.unreachable' ? 'warning' : 'error'
  return [
    canaryFinding(code, severity, description, { member: memberKey(member), evidence: { step, code: error.code } }),
  ]
}

export const liveRemedyOf = ({ code, evidence }: Finding): Remedy | undefined =>
  evidence?.code === 'server.session-closed-require-sasl' ? LOGIN_REMEDY : CANARY_REMEDIES[code]

const LOGIN_REMEDY: Remedy = ({ live }) =>
  `The server requires a login. Pass --jaas for SASL; --auth-user helps only if enforce.auth.schemes allows digest. To check the ensemble without a login, run: ${live('health check')}`

/** The AdminServer shows that the member serves, but its client port cannot be used from this host. */
function isClientPortBlocked({ answer }: TrialResult['member'], { step, error }: TrialFailure): boolean {
  return (
    answer?.via === 'admin' &&
    step === 'session' &&
    ['server.refused', 'server.tls', 'server.no-port'].includes(error.code)
  )
}

const NOT_ALLOWED = [
  'server.no-auth',
  'server.auth-failed',
  'server.session-closed-require-sasl',
  'server.quota-exceeded',
]

function codeOf({ step, error }: TrialFailure): Code {
  if (NOT_ALLOWED.includes(error.code)) return 'canary.not-allowed'
  if (step === 'state') return 'canary.not-serving'
  return step === 'session' ? 'canary.no-session' : 'canary.failed'
}

/** Checks the step times of a single round, or the percentiles of several. */
export function slowFindings(member: CanaryMember, key: string, limits: ReadonlyMap<string, Limits>): Finding[] {
  return timesOf(member).flatMap(([name, ms]) => {
    const { given: _userLimits, ...limit } = limits.get(name)!
    const severity = severityOf(ms, limit)
    if (severity === null) return []
    const message = `${name.replace('-', ', ')}: ${ms} ms`
    return [canaryFinding('canary.slow', severity, message, { member: key, evidence: { limit: name, ms, ...limit } })]
  })
}

/** Each time is paired with the name of its threshold. */
export function timesOf({ performance, ...member }: CanaryMember): readonly (readonly [string, number])[] {
  if (performance === null) {
    return STEPS.flatMap((step) => {
      const ms = member[`${step}Ms`]
      return ms === null ? [] : [[step, ms] as const]
    })
  }
  return STEPS.flatMap((step) => PERCENTILES.map((name) => [`${step}-${name}`, performance[step][name]] as const))
}

export function cleanupFindings(
  path: string,
  removedCount: number,
  parentCleanup: ParentCleanup | 'unknown',
): readonly Finding[] {
  const findings: Finding[] = []
  if (removedCount > 0) {
    const message = `removed ${removedCount === 1 ? '1 znode' : `${removedCount} znodes`} left by a killed run`
    findings.push(canaryFinding('canary.left-over', 'info', message, { path }))
  }
  if (parentCleanup === 'left') {
    findings.push(canaryFinding('canary.parent-left', 'info', 'another run still uses the parent', { path }))
  }
  if (parentCleanup === 'unknown') {
    findings.push(canaryFinding('canary.parent-left', 'info', 'cannot delete the parent', { path }))
  }
  return findings
}

/** The status is unknown if no member could be tested or the membership is unknown. */
export function statusOf(members: readonly CanaryMember[], findings: readonly Finding[]): HealthStatus {
  if (members.some(({ unreachable }) => unreachable === 'cut-off')) return 'unknown'
  if (hasError(findings)) return 'critical'
  const warnings = findings.filter(({ severity }) => severity === 'warning')
  if (warnings.length === 0) return 'ok'
  const isBlocked = warnings.some(({ code }) =>
    ['canary.not-allowed', 'canary.tls-mismatch', 'canary.unreachable'].includes(code),
  )
  const hasAnyPassed = members.some(({ ok }) => ok)
  if (isBlocked && !hasAnyPassed) return 'unknown'
  return warnings.every(({ code }) => code === 'clients.members-unknown') ? 'unknown' : 'warning'
}

/** Omits the members that are unreachable over the network and a leader that serves no clients, unless none is left. */
export function testedMembers({ members }: Overview): readonly ObservedMember[] {
  const testableMembers = members.filter(
    ({ unreachable, answer }) => unreachable !== 'network' && !answer?.refusesClients,
  )
  return testableMembers.length === 0 ? members : testableMembers
}

/** Reports what the test could not cover: members that cannot be reached, and members that are not known. */
export function coverageFindings(observed: ObservedTarget): readonly Finding[] {
  const { overview } = observed
  const cutOffIssues = overview.members
    .filter(({ unreachable }) => unreachable === 'cut-off')
    .map((member): Issue => {
      const message = memberStateText(
        memberName(member),
        `not reachable from here (${member.failures.at(-1)?.message}); its state is unknown`,
      )
      return { severity: 'warning', member, message, remedy: cutOffHint({ members: [member] }) }
    })
  const findings = [
    ...tlsIssues(overview).map((issue) => findingOf('canary.tls-mismatch', issue)),
    ...[...unreachableIssues(overview), ...cutOffIssues].map((issue) => findingOf('canary.unreachable', issue)),
  ]
  const membersUnknownNote = membersUnknown(overview.members.length)
  if (hasUnlistedVoters(overview)) {
    const message = unlistedVotersMessage(overview.members)
    return [...findings, { ...membersUnknownNote, severity: 'warning', message, remedy: MEMBERSHIP_REMEDY }]
  }
  return findings.length > 0 || areAllMembersKnown(observed) ? findings : [membersUnknownNote]
}

function findingOf(code: Code, { severity, message, member, evidence = {}, remedy }: Issue): Finding {
  return canaryFinding(code, severity, message, {
    member: memberKey(member!),
    evidence,
    remedy: remedy && remedyText(remedy),
  })
}
