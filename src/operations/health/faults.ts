/* The faults that `--changes` follows from run to run, and whether a run could have seen an earlier one. */

import { memberKey } from '../../ensemble/overview.ts'
import type { Fault } from '../../ensemble/state/state.ts'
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
/** The other reasons belong to the setup, in which the rule did find the fault. */
const LOST_DATA: readonly Reason[] = ['silent', 'exec', 'process', 'port', 'session', 'admin']

/** An unknown verdict without a finding is a fault too. */
export function faultsOf(
  view: HealthView,
  findings: readonly Finding[],
  gaps: ReadonlyMap<string, Gap>,
  isUnknown: boolean,
): Faults {
  const outages = (view.before?.alerts ?? []).filter(({ code, isOpen }) => isOpen && OUTAGE.test(code))
  const found = findings.flatMap(({ code, member, severity, evidence = {} }): Faults['found'] => {
    const isEvent = RULES.some((rule) => rule.code === code && rule.event && !rule.persists)
    const isSilenced = evidence.silenced !== undefined
    if (severity === 'info' && (isEvent || !isSilenced)) return []
    // The restart or election that ends an outage is part of the recovery.
    if (INTERRUPTION.test(code) && outages.some((one) => (one.member ?? member) === member)) return []
    const subject = (evidence.directory ?? evidence.port ?? evidence.where ?? evidence.fault)?.toString()
    return [{ code, member, subject, isEvent, isError: severity === 'error', isSilenced }]
  })
  const isHidden = ({ code, member, isEvent }: Fault): boolean => {
    if (isEvent || code === 'health.no-answer') return false
    if (member === undefined && found.some((one) => one.member === undefined && OUTAGE.test(one.code))) return true
    if (view.members.some((one) => memberKey(one) === member && one.answer === null)) return true
    const gap = gaps.get(code)
    if (gap === undefined || !LOST_DATA.includes(gap.reason)) return false
    return member === undefined || (gap.members?.map(memberKey).includes(member) ?? true)
  }
  const unknown = { code: 'health.not-checked', isEvent: false, isError: false, isSilenced: false }
  return { found: isUnknown && found.length === 0 ? [unknown] : found, isHidden }
}
