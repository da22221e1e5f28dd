/* Orders all findings: current faults and their causes first, then past incidents, then advice. */
import { SEVERITIES, type Severity } from '../../support/finding.ts'
import type { LogFinding } from './log-findings.ts'
import { canBeStalled, type LiveState, unavailableMembers } from './present.ts'
import type { DiagnosisFinding } from './result.ts'

/** Other lint errors, such as disabled ACL checks, are only risks. */
const FATAL_LINT: ReadonlySet<string> = new Set([
  'config.jvm-flag-invalid',
  'config.myid',
  'config.rejected',
  'config.server-lists-differ',
  'config.shared-port',
  'config.unknown-class',
])
/** These codes report that a member is unavailable, but not why. */
const ABSENCES: ReadonlySet<string> = new Set(['diagnose.not-running', 'diagnose.host-dark', 'diagnose.client-port'])
/** The health check codes for unavailable members and their effect on the quorum. */
const OUTAGE = /^(?:health\.(?:member-down|not-serving|no-(?:answer|leader|quorum|spare))|diagnose\.client-port)$/

const TIERS = [
  'duplicate id',
  'cause',
  'absence',
  'symptom',
  'other fault',
  'reason for the health check',
  'outage in the health check',
  'logged warning',
  'other warning',
  'advice',
] as const

interface Entry {
  readonly finding: DiagnosisFinding
  readonly tier: (typeof TIERS)[number]
  readonly memberIds: readonly (number | null)[]
}

/** Whether a code is a symptom that members log when another member is absent, for whatever reason. */
export function isSymptom(code: string): boolean {
  return /^diagnose\.(?:peer-un|no-leader|sync-timeout|election-loop|isolated|session-expiry|log-flood|server-lists)/.test(
    code,
  )
}

/** Configuration advice and notes about the input never explain an outage. */
export function isCause({ code, severity, source }: DiagnosisFinding): boolean {
  return source === 'lint' ? severity === 'error' && FATAL_LINT.has(code) : source !== 'input' && severity !== 'info'
}

/** `logs` are already ranked, and keep their order within a tier. */
export function orderDiagnosisFindings(
  logs: readonly LogFinding[],
  others: readonly DiagnosisFinding[],
  present: LiveState | undefined,
): readonly DiagnosisFinding[] {
  const unavailable = unavailableMembers(present).map(({ id }) => id)
  /** A fault of a member that is serving does not explain why another is not. */
  const mayExplain = (ids: Entry['memberIds']): boolean =>
    unavailable.length === 0 || ids.length === 0 || ids.some((id) => id === null || unavailable.includes(id))

  const hasOutage = unavailable.length > 0 || others.some((one) => one.source === 'health' && isCause(one))
  // A stall or the connection limit explains why running members do not respond.
  const reasons = new Set(
    logs.flatMap(({ blocksResponses, root, finding, memberIds }) => {
      if (!blocksResponses || !hasOutage || present === undefined || finding.code !== root.code) return []
      const isStall = root.code !== 'diagnose.connection-limit'
      return unavailable.length === 0 || (isStall && canBeStalled(present, memberIds)) ? root : []
    }),
  )

  const logEntry = ({ finding, memberIds, impact, incident, root }: LogFinding): Entry => {
    if (impact === 'info') return { finding, memberIds, tier: 'advice' }
    if (incident === 'recovered' || incident === 'stopped')
      return { finding: { ...finding, past: true }, memberIds, tier: 'logged warning' }
    if (incident !== 'ongoing')
      return { finding, memberIds, tier: reasons.has(root) ? 'reason for the health check' : 'logged warning' }
    const { member } = root.shown
    if (member.isClient) return { finding, memberIds, tier: 'other fault' }
    if (isSymptom(root.code) || root.severity !== 'error') return { finding, memberIds, tier: 'symptom' }
    return {
      finding,
      memberIds,
      tier: mayExplain(root.events.map((event) => event.member.id)) ? 'cause' : 'other fault',
    }
  }
  const otherEntry = (finding: DiagnosisFinding): Entry => {
    const { code, severity, source, member } = finding
    const memberIds = member === undefined || !/^\d+$/.test(member) ? [] : [Number(member)]
    const tier = (): Entry['tier'] => {
      if (!isCause(finding)) return 'advice'
      if (source === 'health') {
        const isOutage =
          severity === 'error' || (memberIds.length > 0 && unavailable.length > 0 && mayExplain(memberIds))
        return isOutage ? 'outage in the health check' : 'other warning'
      }
      if (source === 'host' && code === 'diagnose.duplicate-id') return 'duplicate id'
      if (code === 'diagnose.client-port' && reasons.size > 0) return 'outage in the health check'
      if (severity !== 'error') return source === 'host' ? 'outage in the health check' : 'other warning'
      return ABSENCES.has(code) ? 'absence' : mayExplain(memberIds) ? 'cause' : 'other fault'
    }
    return { finding, memberIds, tier: tier() }
  }

  const entries = withoutRepeats([...logs.map(logEntry), ...others.map(otherEntry)])
  const level = ({ tier, finding, memberIds }: Entry): number => {
    // A fault of an unavailable member explains the state of the quorum.
    if (tier === 'outage in the health check') return memberIds.some((id) => unavailable.includes(id)) ? 0 : 1
    return tier === 'advice' ? severityRank(finding.severity) : 0
  }
  const sorted = entries.toSorted((a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier) || level(a) - level(b))
  const reason = [...reasons][0]?.code
  return sorted.map((entry, i) =>
    entry.tier === 'outage in the health check'
      ? linkedOutage(entry, sorted.slice(0, i), unavailable, reason)
      : linkToCause(entry, sorted.slice(0, i)),
  )
}

function severityRank(severity: Severity): number {
  return SEVERITIES.indexOf(severity)
}

/** For a duplicate id, keeps the host finding, which is more precise. For any other fault, keeps the log finding. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const hasDuplicate = entries.some(({ tier }) => tier === 'duplicate id')
  const isLogged = ({ code, member }: DiagnosisFinding): boolean =>
    entries.some(
      ({ tier, finding }) =>
        tier === 'cause' && finding.source === 'log' && finding.code === code && finding.member === member,
    )
  return entries.filter(({ tier, finding }) =>
    finding.source === 'host'
      ? tier === 'duplicate id' || !isLogged(finding)
      : !(hasDuplicate && finding.code === 'diagnose.duplicate-id'),
  )
}

/** Links a member's absence, and the other members' log messages about it, to a current cause. */
function linkToCause({ finding, tier, memberIds }: Entry, earlier: readonly Entry[]): DiagnosisFinding {
  if (finding.consequenceOf !== undefined || (tier !== 'absence' && tier !== 'symptom')) return finding
  const cause = earlier.find((candidate) => {
    if (candidate.tier === tier || candidate.finding.consequenceOf !== undefined) return false
    const isSameMember = candidate.memberIds.some((id) => memberIds.includes(id))
    if (tier === 'absence') return isSameMember
    // Causes found in the logs are already linked, and a closed client port does not affect the quorum.
    if (candidate.finding.source !== 'host' || candidate.finding.code === 'diagnose.client-port') return false
    return finding.code === 'diagnose.no-leader' || (isSameMember && isSymptom(finding.code))
  })
  return cause === undefined ? finding : { ...finding, consequenceOf: cause.finding.code }
}

/** Links an outage in the health check to the first current finding about an unavailable member, or to `reason`. */
function linkedOutage(
  { finding, memberIds }: Entry,
  earlier: readonly Entry[],
  unavailable: Entry['memberIds'],
  reason: string | undefined,
): DiagnosisFinding {
  if (!OUTAGE.test(finding.code)) return finding
  const affected = memberIds.length > 0 ? memberIds : unavailable
  const cause = earlier.find(
    (other) =>
      other.tier !== 'other fault' && !other.finding.recovered && other.memberIds.some((id) => affected.includes(id)),
  )
  const consequenceOf = reason ?? cause?.finding.code
  return consequenceOf === undefined ? finding : { ...finding, consequenceOf }
}
