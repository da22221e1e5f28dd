/* The part that a finding can play in an outage: a possible cause, or a symptom on another member. */

import type { Draft } from './draft.ts'
import type { Problem } from './problem.ts'

const SYMPTOM = new Set([
  'diagnose.election-loop',
  'diagnose.isolated',
  'diagnose.log-flood',
  'diagnose.no-leader',
  'diagnose.peer-unreachable',
  'diagnose.peer-unresolved',
  'diagnose.server-lists-differ',
  'diagnose.session-expiry',
  'diagnose.sync-timeout',
])

const STANDING_RISKS = new Set([
  'health.empty-dir',
  'health.heap-too-large',
  'health.not-enabled',
  'health.release-loses-data',
])

/** Whether a finding describes the deployment rather than the outage. It is never the cause, but is always shown. */
export const isStandingRisk = ({ code }: Pick<Draft, 'code'>): boolean => STANDING_RISKS.has(code)

/** Whether Kubernetes keeps clients from a member that may serve. */
export const isUnreadyPod = ({ code, evidence }: Draft): boolean =>
  code === 'health.pod-unready' || evidence?.nodeSilent === true

const EXIT_VARIANTS = new Set(['exit', 'jvm-crash', 'killed', 'oom-killer'])

/** Configuration advice and notes about the input never explain an outage. */
export function isCause({ severity, source, evidence }: Draft): boolean {
  if (source === 'lint') return severity === 'error' && !evidence?.isRisk
  return source !== 'input' && severity !== 'info'
}

/** Whether members log this when another member is absent. A failed lookup of a member's own name is its own fault. */
export function isSymptom({ code, variant }: Pick<Problem, 'code' | 'variant'>): boolean {
  return SYMPTOM.has(code) && variant !== 'own-name'
}

/** A server that cannot load a key store or trust store keeps running, but closes every TLS connection. */
export function isUnloadedStore({ code, variant }: Pick<Problem, 'code' | 'variant'>): boolean {
  return code === 'diagnose.tls' && variant === 'store'
}

/** Whether a finding reports the end of a process, rather than a fault in one that still runs. */
export function isExit({ code, variant = '' }: Draft): boolean {
  return code === 'diagnose.fatal-error' && EXIT_VARIANTS.has(variant)
}

/** Whether a finding says that a process has ended or failed to start, but not why. */
export function isBareEnd({ variant }: Pick<Draft, 'variant'>): boolean {
  return variant === 'exit' || variant === 'no-reason'
}

/**
 * Whether any other fault of the member explains this one. A start script writes its pid file to dataDir, so it reports
 * a denied write for every fault of that directory or its setting.
 */
export function isWeakReason(finding: Pick<Draft, 'variant'>): boolean {
  return isBareEnd(finding) || finding.variant === 'script-permissions'
}
