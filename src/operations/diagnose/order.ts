/* Orders all findings: current faults and their causes first, then past incidents, then advice. */
import { forbidsStop, SEVERITIES } from '../../support/finding.ts'
import { isLongStall } from './causality.ts'
import type { LogFinding } from './log-findings.ts'
import { canBeStalled, conditionsOf, type LiveState, unavailableMembers } from './present.ts'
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
const OUTAGE =
  /^(?:health\.(?:client-port|member-down|not-serving|no-(?:answer|leader|quorum|spare))|diagnose\.client-port)$/

/** The health check codes for a stall, which explains slow and missing responses. */
const STALL = /^health\.(?:fsync-|jvm-pause)/

const TIERS = [
  'do not stop',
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
    unavailable.length === 0 ||
    ids.length === 0 ||
    ids.includes(null) ||
    conditionsOf(present, ids).some((one) => !/serving|unknown/.test(one))

  const hasOutage = unavailable.length > 0 || others.some((one) => one.source === 'health' && isCause(one))
  // A stall or the connection limit explains why running members do not respond.
  const reasons = new Set(
    logs.flatMap(({ isActive, root, finding, memberIds }) => {
      if (!isActive || !hasOutage || present === undefined || finding.code !== root.code) return []
      if (unavailable.length === 0) return isLongStall(root) || root.code === 'diagnose.connection-limit' ? root : []
      return isLongStall(root) && canBeStalled(present, memberIds) ? root : []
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
    // A server that cannot listen on its address may have the id of another member, which is serving.
    const ids = root.shown.advice?.variant === 'address-not-local' ? [] : root.events.map((event) => event.member.id)
    return { finding, memberIds, tier: mayExplain(ids) ? 'cause' : 'other fault' }
  }
  const otherEntry = (finding: DiagnosisFinding): Entry => {
    const { code, severity, source, member } = finding
    // The health check names a member by its address if it reports no id.
    const memberIds = /^\d+$/.test(member ?? '') ? [Number(member)] : member && OUTAGE.test(code) ? [null] : []
    const tier = (): Entry['tier'] => {
      if (!isCause(finding)) return 'advice'
      if (forbidsStop(finding)) return 'do not stop'
      if (source === 'health') {
        const isOutage =
          severity === 'error' || (memberIds.length > 0 && unavailable.length > 0 && mayExplain(memberIds))
        return isOutage ? 'outage in the health check' : 'other warning'
      }
      if (severity === 'error' && /duplicate-id|other-id/.test(code)) return 'duplicate id'
      if (code === 'diagnose.client-port' && reasons.size > 0) return 'outage in the health check'
      if (severity !== 'error') return source === 'host' ? 'outage in the health check' : 'other warning'
      return ABSENCES.has(code) ? 'absence' : mayExplain(memberIds) ? 'cause' : 'other fault'
    }
    return { finding, memberIds, tier: tier() }
  }

  const entries = withoutRepeats([...logs.map(logEntry), ...others.map(otherEntry)])
  const level = ({ tier, finding, memberIds }: Entry): number => {
    if (tier !== 'outage in the health check') return tier === 'advice' ? SEVERITIES.indexOf(finding.severity) : 0
    // A stall, and then any fault of an unavailable member, explains the state of the quorum.
    if (STALL.test(finding.code) && mayExplain(memberIds)) return 0
    return memberIds.some((id) => unavailable.includes(id)) ? 1 : 2
  }
  const sorted = entries.toSorted((a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier) || level(a) - level(b))
  const reason = [...reasons][0]?.code
  return sorted.map((entry, i) =>
    entry.tier === 'outage in the health check'
      ? linkedOutage(entry, sorted.slice(0, i), unavailable, reason)
      : linkToCause(entry, sorted.slice(0, i)),
  )
}

/** For a wrong id, keeps the finding from the files, which is more precise. For any other fault, keeps the log finding. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const inFiles = entries.flatMap(({ tier, finding }) => (tier === 'duplicate id' ? finding.code : []))
  const isLogged = ({ code, member }: DiagnosisFinding): boolean =>
    entries.some(
      ({ tier, finding }) =>
        tier === 'cause' && finding.source === 'log' && finding.code === code && finding.member === member,
    )
  return entries.filter(
    ({ tier, finding }) =>
      tier === 'duplicate id' || (finding.source === 'host' ? !isLogged(finding) : !inFiles.includes(finding.code)),
  )
}

/** Links a member's absence, and the other members' log messages about it, to a current cause. */
function linkToCause({ finding, tier, memberIds }: Entry, earlier: readonly Entry[]): DiagnosisFinding {
  const wrongId = earlier.find((candidate) => candidate.tier === 'duplicate id')?.finding.code
  if (wrongId !== undefined && tier === 'cause' && /bind-failed|other-id/.test(finding.code))
    return { ...finding, consequenceOf: wrongId }
  if (finding.consequenceOf !== undefined || (tier !== 'absence' && tier !== 'symptom')) return finding
  const cause = earlier.find((candidate) => {
    if (candidate.tier === tier || candidate.finding.consequenceOf !== undefined) return false
    if (candidate.tier === 'do not stop') return false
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
      other.tier !== 'other fault' &&
      other.tier !== 'do not stop' &&
      other.finding.code !== 'health.client-port' &&
      !other.finding.recovered &&
      other.memberIds.some((id) => affected.includes(id) || affected.includes(null)),
  )
  const consequenceOf = reason ?? cause?.finding.code
  return consequenceOf === undefined ? finding : { ...finding, consequenceOf }
}
