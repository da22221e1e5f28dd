/* Orders all findings: current faults and their causes first, then past incidents, then advice. */
import { forbidsStop, SEVERITIES } from '../../support/finding.ts'
import type { Draft } from './draft.ts'
import { explains, memberIdsOf, OUTAGE } from './load.ts'
import type { LogFinding } from './log-findings.ts'
import { conditionsOf, type LiveState, unavailableMembers } from './present.ts'
import type { Problem } from './problem.ts'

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
  readonly finding: Draft
  readonly tier: (typeof TIERS)[number]
  readonly memberIds: readonly (number | null)[]
}

const SYMPTOM =
  /^diagnose\.(?:peer-un|no-leader|sync-timeout|election-loop|isolated|session-expiry|log-flood|server-lists)/

/** Whether members log this when another member is absent, for whatever reason. Their own name is no such symptom. */
export function isSymptom({ code, variant }: Pick<Problem, 'code' | 'variant'>): boolean {
  return SYMPTOM.test(code) && variant !== 'own-name'
}

/** Configuration advice and notes about the input never explain an outage. */
export function isCause({ code, severity, source }: Draft): boolean {
  return source === 'lint' ? severity === 'error' && FATAL_LINT.has(code) : source !== 'input' && severity !== 'info'
}

/** `logs` are already ranked, and keep their order within a tier. */
export function orderDiagnosisFindings(
  logs: readonly LogFinding[],
  others: readonly Draft[],
  present: LiveState | undefined,
): readonly Draft[] {
  const unavailable = unavailableMembers(present).map(({ id }) => id)
  /** A fault of a member that is serving does not explain why another is not. */
  const mayExplain = (ids: Entry['memberIds']): boolean =>
    unavailable.length === 0 ||
    ids.length === 0 ||
    ids.includes(null) ||
    conditionsOf(present, ids).some((one) => !/serving|unknown/.test(one))

  const loadBehind = (effect: Draft): LogFinding | undefined => logs.find((load) => explains(load, effect, present))
  // A stall or the connection limit comes first only if it explains the worst that the health check has found.
  const faults = others.filter(isCause)
  const failures = faults.filter(({ code }) => OUTAGE.test(code) || code === 'health.no-session')
  const reasons = new Set((failures.length > 0 ? failures : faults).map((effect) => loadBehind(effect)?.root))

  const logEntry = ({ finding, memberIds, impact, incident, root }: LogFinding): Entry => {
    if (impact === 'info') return { finding, memberIds, tier: 'advice' }
    if (incident === 'recovered' || incident === 'stopped') {
      return { finding: { ...finding, past: true }, memberIds, tier: 'logged warning' }
    }
    if (incident !== 'ongoing') {
      return { finding, memberIds, tier: reasons.has(root) ? 'reason for the health check' : 'logged warning' }
    }
    const { member } = root.shown
    if (member.isClient) return { finding, memberIds, tier: 'other fault' }
    const isAboutPeer = !root.stopsStart && isSymptom({ code: root.code, variant: root.shown.advice?.variant })
    if (isAboutPeer || root.severity !== 'error') return { finding, memberIds, tier: 'symptom' }
    // A server that cannot listen on its address may have the id of another member, which is serving.
    const ids = root.shown.advice?.variant === 'address-not-local' ? [] : root.events.map((event) => event.member.id)
    return { finding, memberIds, tier: mayExplain(ids) ? 'cause' : 'other fault' }
  }
  const otherEntry = (finding: Draft): Entry => {
    const { code, severity, source } = finding
    const memberIds = memberIdsOf(finding)
    const tier = (): Entry['tier'] => {
      if (!isCause(finding)) return 'advice'
      if (forbidsStop(finding)) return 'do not stop'
      if (source === 'health') {
        const isOutage =
          severity === 'error' || (memberIds.length > 0 && unavailable.length > 0 && mayExplain(memberIds))
        return isOutage ? 'outage in the health check' : 'other warning'
      }
      if (severity === 'error' && /duplicate-id|other-id/.test(code)) return 'duplicate id'
      if (code === 'diagnose.client-port' && loadBehind(finding)) return 'outage in the health check'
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
    return finding.code === 'health.no-session' || memberIds.some((id) => unavailable.includes(id)) ? 1 : 2
  }
  const sorted = entries.toSorted((a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier) || level(a) - level(b))
  return sorted.map((entry, i) =>
    entry.tier === 'outage in the health check'
      ? linkedOutage(entry, sorted.slice(0, i), unavailable, loadBehind(entry.finding)?.finding.code)
      : linkToCause(entry, sorted.slice(0, i)),
  )
}

/** For a wrong id, keeps the finding from the files, which is more precise. For any other fault, keeps the log finding. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const inFiles = entries.flatMap(({ tier, finding }) => (tier === 'duplicate id' ? finding.code : []))
  const isLogged = ({ code, member }: Draft): boolean =>
    entries.some(
      ({ tier, finding }) =>
        tier === 'cause' && finding.source === 'log' && finding.code === code && finding.member === member,
    )
  return entries.filter(
    ({ tier, finding }) =>
      tier === 'duplicate id' || (finding.source === 'host' ? !isLogged(finding) : !inFiles.includes(finding.code)),
  )
}

/** A fault in the files takes effect at the next start, so it does not close the port of a running server. */
function canAffect({ tier, finding: cause }: Entry, { code }: Draft): boolean {
  // The effects of a stall or a limit are decided by `explains`.
  if (tier === 'do not stop' || tier === 'reason for the health check') return false
  if (!code.endsWith('.client-port')) return cause.code !== 'health.client-port'
  if (cause.code === 'diagnose.client-port') return code !== cause.code
  return tier === 'duplicate id' || (tier === 'cause' && cause.source === 'log')
}

/** Links a member's absence, and the other members' log messages about it, to a current cause. */
function linkToCause({ finding, tier, memberIds }: Entry, earlier: readonly Entry[]): Draft {
  const wrongId = earlier.find((candidate) => candidate.tier === 'duplicate id')?.finding.code
  if (wrongId !== undefined && tier === 'cause' && /bind-failed|other-id/.test(finding.code)) {
    return { ...finding, consequenceOf: wrongId }
  }
  if (finding.consequenceOf !== undefined || (tier !== 'absence' && tier !== 'symptom')) return finding
  const cause = earlier.find((candidate) => {
    if (candidate.tier === tier || candidate.finding.consequenceOf !== undefined) return false
    if (candidate.tier === 'do not stop') return false
    const isSameMember = candidate.memberIds.some((id) => memberIds.includes(id))
    if (tier === 'absence') return isSameMember && canAffect(candidate, finding)
    // Causes found in the logs are already linked, and a closed client port does not affect the quorum.
    if (candidate.finding.source !== 'host' || candidate.finding.code === 'diagnose.client-port') return false
    return finding.code === 'diagnose.no-leader' || (isSameMember && isSymptom(finding))
  })
  return cause === undefined ? finding : { ...finding, consequenceOf: cause.finding.code }
}

/** Links an outage in the health check to the first current finding about an unavailable member, or to `reason`. */
function linkedOutage(
  { finding, memberIds }: Entry,
  earlier: readonly Entry[],
  unavailable: Entry['memberIds'],
  reason: string | undefined,
): Draft {
  if (!OUTAGE.test(finding.code)) return finding
  const affected = memberIds.length > 0 ? memberIds : unavailable
  const cause = earlier.find(
    (other) =>
      canAffect(other, finding) &&
      other.tier !== 'other fault' &&
      !other.finding.recovered &&
      other.memberIds.some((id) => affected.includes(id) || affected.includes(null)),
  )
  const consequenceOf = reason ?? cause?.finding.code
  return consequenceOf === undefined ? finding : { ...finding, consequenceOf }
}
