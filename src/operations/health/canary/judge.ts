/* Turns canary results into findings and an overall status. */

import { memberKey } from '../../../ensemble/overview.ts'
import type { Remedy } from '../../../ensemble/remedies.ts'
import { RelayError } from '../../../net/transport.ts'
import { type Finding, hasError } from '../../../support/finding.ts'
import type { HealthStatus } from '../judge.ts'
import { type CANARY_FINDINGS, CANARY_REMEDIES, canaryFinding } from './findings.ts'
import type { CanaryMember } from './member-result.ts'
import type { ParentCleanup } from './parent.ts'
import type { TrialFailure, TrialResult } from './trial.ts'

export type CanaryCode = keyof typeof CANARY_FINDINGS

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

const LOGIN_REMEDY: Remedy =
  'The server requires a login. Pass --jaas for SASL; --auth-user helps only if enforce.auth.schemes allows digest. To check the ensemble without a login, run: zkops health check'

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

function codeOf({ step, error }: TrialFailure): CanaryCode {
  if (NOT_ALLOWED.includes(error.code)) return 'canary.not-allowed'
  if (step === 'state') return 'canary.not-serving'
  return step === 'session' ? 'canary.no-session' : 'canary.failed'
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
