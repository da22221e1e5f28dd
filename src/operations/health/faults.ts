/* Relates the findings of one run to the alerts that `--changes` has stored. */
import { memberKey } from '../../ensemble/overview.ts'
import type { Alert, Fault } from '../../ensemble/state/state.ts'
import type { Finding } from '../../support/finding.ts'
import type { Gap, Reason } from './gaps.ts'
import { RULES } from './rules/index.ts'
import type { HealthView } from './view.ts'

export interface Faults {
  /** Sorted by severity. A silenced fault is expected in the current maintenance window. */
  readonly found: readonly (Fault & { readonly isSilenced: boolean })[]
  /** Whether the fault may last although this run did not find it. */
  isHidden(fault: Fault): boolean
}

const OUTAGE = /^health\.(?:no-answer|no-quorum|member-down|not-serving)$/
const INTERRUPTION = /^health\.(?:restarted|elections|leader-changed)$/
/** The gaps that can appear after a rule has found a fault. The other reasons are permanent in a setup. */
const LOST_DATA: readonly Reason[] = ['silent', 'exec', 'process', 'port', 'session', 'admin', 'slow']

/** Whether an event belongs to a reported fault: the restart that ends an outage, or the rejections at a limit. */
function isPartOf({ code, member }: Finding, alert: Alert): boolean {
  if (!alert.isOpen || (alert.member ?? member) !== member) return false
  const isRejection = code === 'health.rejected-connections'
  if (OUTAGE.test(alert.code)) return isRejection || INTERRUPTION.test(code)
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

/** An unknown verdict without a finding is a fault too. */
export function faultsOf(
  view: HealthView,
  findings: readonly Finding[],
  gaps: ReadonlyMap<string, Gap>,
  isUnknown: boolean,
): Faults {
  const alerts = view.before?.alerts ?? []
  const found = findings.flatMap((finding): Faults['found'] => {
    const { code, member, severity, evidence = {} } = finding
    const { event = false, persists, continues } = RULES.find((rule) => rule.code === code) ?? {}
    const open = alerts.find((alert) => alert.isOpen && alert.code === code && alert.member === member)
    const isLasting = persists || (continues && open !== undefined)
    const isEvent = event && !isLasting
    const isSilenced = evidence.silenced !== undefined
    if (severity === 'info' && (isEvent || !isSilenced)) return []

    const awaitsOwnEnd = open?.isEvent === false
    if (!awaitsOwnEnd && alerts.some((alert) => isPartOf(finding, alert))) return []
    const subject = (evidence.directory ?? evidence.port ?? evidence.where ?? evidence.fault)?.toString()
    return [{ code, member, subject, isEvent, isError: severity === 'error', isSilenced }]
  })

  const isHidden = ({ code, member, isEvent }: Fault): boolean => {
    if (isEvent || code === 'health.no-answer') return false
    if (member === undefined && found.some((fault) => fault.member === undefined && OUTAGE.test(fault.code))) {
      return true
    }
    if (view.members.some((observed) => memberKey(observed) === member && observed.answer === null)) return true
    const gap = gaps.get(code)
    if (gap === undefined || !LOST_DATA.includes(gap.reason)) return false
    return member === undefined || (gap.members?.map(memberKey).includes(member) ?? true)
  }

  const unknown = { code: 'health.not-checked', isEvent: false, isError: false, isSilenced: false }
  return { found: isUnknown && found.length === 0 ? [unknown] : found, isHidden }
}
