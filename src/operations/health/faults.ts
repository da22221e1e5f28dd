/* Relates the findings of one run to the alerts that `--changes` has stored. */

import { memberKey } from '../../ensemble/overview.ts'
import type { Alert, Fault, Verdict } from '../../ensemble/state/state.ts'
import type { Finding } from '../../support/finding.ts'
import { INTERRUPTION_CODES } from './excuses.ts'
import type { Gap, Reason } from './gaps.ts'
import type { HealthStatus } from './judge.ts'
import { RULES } from './rules/index.ts'
import type { HealthView } from './view.ts'

export interface Faults {
  /** Sorted by severity. A silenced fault is expected in the current maintenance window. */
  readonly found: readonly (Fault & { readonly isSilenced: boolean })[]
  /** Unless it is ok, `found` has a fault that is not silenced. */
  readonly verdict: Verdict
  /** Whether the fault may last although this run did not find it. */
  isHidden(fault: Fault): boolean
}

const OUTAGE_CODES = new Set(['health.no-answer', 'health.no-quorum', 'health.member-down', 'health.not-serving'])
/** The gaps that can appear after a rule has found a fault. The other reasons are permanent in a setup. */
const LOST_DATA: readonly Reason[] = ['silent', 'exec', 'process', 'port', 'session', 'admin', 'slow', 'role']

/** An unknown verdict without a finding is a fault too. */
const NOT_CHECKED = { code: 'health.not-checked', isEvent: false, isError: false, isSilenced: false }

/** The evidence that tells several faults of one rule and member apart. The first that is set is used. */
const SUBJECT_KEYS = ['directory', 'port', 'where', 'fault']

/** Whether an event belongs to a reported fault: the restart that ends an outage, or the rejections at a limit. */
function isPartOf({ code, member }: Finding, alert: Alert): boolean {
  const coversMember = alert.member == null || alert.member === member
  if (!alert.isOpen || !coversMember) return false
  const isRejection = code === 'health.rejected-connections'
  if (OUTAGE_CODES.has(alert.code)) return isRejection || INTERRUPTION_CODES.has(code)
  return isRejection && alert.code === 'health.client-connections' && alert.isError
}

/** The run that sees the end of a fault still counts its last events. They are no reason for an alarm. */
export function withAftermathAsNotes(findings: readonly Finding[], alerts: readonly Alert[]): readonly Finding[] {
  const isOver = (alert: Alert): boolean =>
    !findings.some(({ code, member }) => code === alert.code && member === alert.member)
  return findings.map((finding) => {
    const faults = alerts.filter((alert) => isPartOf(finding, alert))
    return faults.length > 0 && faults.every(isOver) ? { ...finding, severity: 'info' } : finding
  })
}

const isEnsembleOutage = ({ code, member }: Fault): boolean => member === undefined && OUTAGE_CODES.has(code)

/** The verdict of a message with this status and these faults. */
export const verdictWith = (status: HealthStatus, faults: readonly Fault[]): Verdict =>
  status === 'critical' && faults.some(isEnsembleOutage) ? 'outage' : status

export function faultsOf(
  view: HealthView,
  findings: readonly Finding[],
  gaps: ReadonlyMap<string, Gap>,
  status: HealthStatus,
): Faults {
  const alerts = view.before?.alerts ?? []
  const faults = explainingFaults(findings, alerts, status)
  const hasEnsembleOutage = faults.some(isEnsembleOutage)

  const isHidden = ({ code, member, isEvent }: Fault): boolean => {
    // An event cannot last, and every run sees whether members answer.
    if (isEvent || code === 'health.no-answer') return false
    if (member === undefined && hasEnsembleOutage) return true
    const isMemberSilent = view.members.some((other) => memberKey(other) === member && other.answer === null)
    return isMemberSilent || hasLostData(gaps.get(code), member)
  }

  return { found: faults, verdict: verdictWith(status, faults), isHidden }
}

/** Any status but ok needs a fault that a message can list, even if the only finding is part of a silenced fault. */
function explainingFaults(
  findings: readonly Finding[],
  alerts: readonly Alert[],
  status: HealthStatus,
): Faults['found'] {
  const faults = findings.flatMap((finding) => faultOf(finding, alerts) ?? [])
  if (status === 'ok' || faults.some(({ isSilenced }) => !isSilenced)) return faults
  const cause = findings.find(({ severity }) => severity !== 'info')
  return [cause === undefined ? NOT_CHECKED : faultOf(cause, [])!, ...faults]
}

/** Undefined for a note, and for an event that belongs to a fault that was already reported. */
function faultOf(finding: Finding, alerts: readonly Alert[]): Faults['found'][number] | undefined {
  const { code, member, severity, evidence = {} } = finding
  const rule = RULES.find((candidate) => candidate.code === code)
  const openAlert = alerts.find((alert) => alert.isOpen && alert.code === code && alert.member === member)
  // An event is treated as a fault with a duration if its effect persists, or if it can continue and the previous run
  // saw it too.
  const isLasting = rule?.persists || (rule?.continues && openAlert !== undefined)
  const isEvent = rule?.event === true && !isLasting
  const isSilenced = evidence.silenced !== undefined
  const mayOutlastMaintenance = isSilenced && !isEvent
  if (severity === 'info' && !mayOutlastMaintenance) return undefined

  // A finding that has its own open alert is kept, or that alert would wrongly be reported as ended.
  const awaitsOwnEnd = openAlert?.isEvent === false
  if (!awaitsOwnEnd && alerts.some((alert) => isPartOf(finding, alert))) return undefined

  const subject = SUBJECT_KEYS.map((key) => evidence[key]).find((value) => value != null)
  return { code, member, subject: subject?.toString(), isEvent, isError: severity === 'error', isSilenced }
}

function hasLostData(gap: Gap | undefined, member: string | undefined): boolean {
  if (gap === undefined || !LOST_DATA.includes(gap.reason)) return false
  return member === undefined || gap.members === undefined || gap.members.map(memberKey).includes(member)
}
