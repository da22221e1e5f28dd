/* Orders all findings: current faults and their causes first, then past incidents, then advice. */

import { forbidsStop, SEVERITIES } from '../../support/finding.ts'
import type { Draft } from './draft.ts'
import { explains, memberIdsOf, OUTAGE } from './load.ts'
import type { LogFinding } from './log-findings.ts'
import { conditionsOf, type LiveState, unavailableMembers } from './present.ts'
import type { Problem } from './problem.ts'

const WRONG_ID = new Set(['data.other-id', 'diagnose.duplicate-id'])
const EFFECTS_OF_WRONG_ID = new Set(['data.other-id', 'diagnose.bind-failed'])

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
const STALL = new Set(['health.fsync-mean', 'health.fsync-slow', 'health.jvm-pause'])

/** Findings are sorted by their tier, in this order. */
const TIERS = [
  // A member has data only in memory.
  'do not stop',
  'duplicate id',
  // A current error that may explain why a member is unavailable.
  'cause',
  // A member is unavailable, for no stated reason.
  'absence',
  // What the other members log about that.
  'symptom',
  // A current error of a client, or of a member that still serves.
  'other fault',
  // A logged stall or connection limit that explains what the health check found.
  'reason for the health check',
  'outage in the health check',
  'logged warning',
  'other warning',
  'advice',
] as const

const OUTAGE_RANK = { stall: 0, member: 1, quorum: 2 }

interface Entry {
  readonly finding: Draft
  readonly tier: (typeof TIERS)[number]
  readonly memberIds: readonly (number | null)[]
}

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

/** Whether members log this when another member is absent. A failed lookup of a member's own name is its own fault. */
export function isSymptom({ code, variant }: Pick<Problem, 'code' | 'variant'>): boolean {
  return SYMPTOM.has(code) && variant !== 'own-name'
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
  const loadBehind = (effect: Draft): LogFinding | undefined => logs.find((load) => explains(load, effect, present))
  // A stall or the connection limit comes first only if it explains the worst that the health check has found.
  const faults = others.filter(isCause)
  const failures = faults.filter(({ code }) => OUTAGE.test(code) || code === 'health.no-session')
  const worstFaults = failures.length > 0 ? failures : faults
  const reasons = new Set(worstFaults.map((effect) => loadBehind(effect)?.root))

  const context: Context = { present, unavailable, loadBehind, reasons }
  const entries = withoutRepeats([
    ...logs.map((log) => logEntry(log, context)),
    ...others.map((finding) => otherEntry(finding, context)),
  ])
  const sortedEntries = entries.toSorted(
    (a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier) || rankInTier(a, context) - rankInTier(b, context),
  )
  return sortedEntries.map((entry, i) => {
    const earlierEntries = sortedEntries.slice(0, i)
    if (entry.tier !== 'outage in the health check') return linkToCause(entry, earlierEntries)
    return linkedOutage(entry, earlierEntries, unavailable, loadBehind(entry.finding)?.finding.code)
  })
}

interface Context {
  readonly present: LiveState | undefined
  readonly unavailable: Entry['memberIds']
  /** Finds the stall or connection limit that explains a finding. */
  readonly loadBehind: (effect: Draft) => LogFinding | undefined
  /** The stalls and connection limits that explain the worst findings of the health check. */
  readonly reasons: ReadonlySet<Problem | undefined>
}

/** A fault of a member that is serving does not explain why another is not. */
function mayExplain(ids: Entry['memberIds'], { present, unavailable }: Context): boolean {
  if (unavailable.length === 0 || ids.length === 0 || ids.includes(null)) return true
  return conditionsOf(present, ids).some((condition) => condition !== 'serving' && condition !== 'unknown')
}

function logEntry({ finding, memberIds, impact, incident, root }: LogFinding, context: Context): Entry {
  if (impact === 'info') return { finding, memberIds, tier: 'advice' }
  if (incident === 'recovered' || incident === 'stopped') {
    return { finding: { ...finding, past: true }, memberIds, tier: 'logged warning' }
  }
  if (incident === 'ongoing') return { finding, memberIds, tier: ongoingTier(root, context) }
  return { finding, memberIds, tier: context.reasons.has(root) ? 'reason for the health check' : 'logged warning' }
}

function ongoingTier({ code, severity, shown, events, stopsStart }: Problem, context: Context): Entry['tier'] {
  if (shown.member.isClient) return 'other fault'
  const variant = shown.advice?.variant
  const isAboutPeer = !stopsStart && isSymptom({ code, variant })
  if (isAboutPeer || severity !== 'error') return 'symptom'

  // A server that cannot listen on its address may have the id of another member, which is serving.
  const ids = variant === 'address-not-local' ? [] : events.map(({ member }) => member.id)
  return mayExplain(ids, context) ? 'cause' : 'other fault'
}

function otherEntry(finding: Draft, context: Context): Entry {
  const memberIds = memberIdsOf(finding)
  if (!isCause(finding)) return { finding, memberIds, tier: 'advice' }
  if (forbidsStop(finding)) return { finding, memberIds, tier: 'do not stop' }
  const tier =
    finding.source === 'health' ? healthTier(finding, memberIds, context) : hostTier(finding, memberIds, context)
  return { finding, memberIds, tier }
}

function healthTier({ severity }: Draft, memberIds: Entry['memberIds'], context: Context): Entry['tier'] {
  const isAboutUnavailable = memberIds.length > 0 && context.unavailable.length > 0 && mayExplain(memberIds, context)
  return severity === 'error' || isAboutUnavailable ? 'outage in the health check' : 'other warning'
}

/** The tier of a finding about a member's host or files. */
function hostTier(finding: Draft, memberIds: Entry['memberIds'], context: Context): Entry['tier'] {
  const { code, severity, source } = finding
  if (severity === 'error' && WRONG_ID.has(code)) return 'duplicate id'
  if (code === 'diagnose.client-port' && context.loadBehind(finding)) return 'outage in the health check'
  if (severity !== 'error') return source === 'host' ? 'outage in the health check' : 'other warning'
  if (ABSENCES.has(code)) return 'absence'
  return mayExplain(memberIds, context) ? 'cause' : 'other fault'
}

function rankInTier({ tier, finding, memberIds }: Entry, context: Context): number {
  if (tier === 'advice') return SEVERITIES.indexOf(finding.severity)
  if (tier !== 'outage in the health check') return 0
  // A stall, and then any fault of an unavailable member, explains the state of the quorum.
  if (STALL.has(finding.code) && mayExplain(memberIds, context)) return OUTAGE_RANK.stall
  const isAboutMember = finding.code === 'health.no-session' || memberIds.some((id) => context.unavailable.includes(id))
  return isAboutMember ? OUTAGE_RANK.member : OUTAGE_RANK.quorum
}

/** For a wrong id, keeps the finding from the files, which is more precise. For any other fault, keeps the log finding. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const wrongIdCodes = entries.flatMap(({ tier, finding }) => (tier === 'duplicate id' ? finding.code : []))
  const isLogged = ({ code, member }: Draft): boolean =>
    entries.some(
      ({ tier, finding }) =>
        tier === 'cause' && finding.source === 'log' && finding.code === code && finding.member === member,
    )
  return entries.filter(({ tier, finding }) => {
    if (tier === 'duplicate id') return true
    const isRepeat = finding.source === 'host' ? isLogged(finding) : wrongIdCodes.includes(finding.code)
    return !isRepeat
  })
}

/** Whether an entry can explain an absence or an outage. */
function canAffect({ tier, finding: cause }: Entry, { code }: Draft): boolean {
  // The effects of a stall or a limit are decided by `explains`.
  if (tier === 'do not stop' || tier === 'reason for the health check') return false
  // A closed client port can be reported twice: from the host (diagnose.client-port) and by the health check
  // (health.client-port). The first explains the second, which explains no other kind of outage.
  if (!code.endsWith('.client-port')) return cause.code !== 'health.client-port'
  if (cause.code === 'diagnose.client-port') return code !== cause.code
  // A fault in the files takes effect at the next start, so it does not close the port of a running server.
  return tier === 'duplicate id' || (tier === 'cause' && cause.source === 'log')
}

/** Links a member's absence, and the other members' log messages about it, to a current cause. */
function linkToCause(entry: Entry, earlierEntries: readonly Entry[]): Draft {
  const { finding, tier } = entry
  const wrongId = earlierEntries.find((candidate) => candidate.tier === 'duplicate id')?.finding.code
  if (wrongId !== undefined && tier === 'cause' && EFFECTS_OF_WRONG_ID.has(finding.code)) {
    return { ...finding, consequenceOf: wrongId }
  }
  if (finding.consequenceOf !== undefined || (tier !== 'absence' && tier !== 'symptom')) return finding
  const cause = earlierEntries.find((candidate) => isRootCauseOf(candidate, entry))
  return cause === undefined ? finding : { ...finding, consequenceOf: cause.finding.code }
}

/** The root cause of an absence or a symptom is in an earlier tier, and is not itself a consequence. */
function isRootCauseOf(candidate: Entry, { finding, tier, memberIds }: Entry): boolean {
  if (candidate.tier === tier || candidate.finding.consequenceOf !== undefined) return false
  if (candidate.tier === 'do not stop') return false
  const isSameMember = candidate.memberIds.some((id) => memberIds.includes(id))
  if (tier === 'absence') return isSameMember && canAffect(candidate, finding)
  // Causes found in the logs are already linked, and a closed client port does not affect the quorum.
  if (candidate.finding.source !== 'host' || candidate.finding.code === 'diagnose.client-port') return false
  return finding.code === 'diagnose.no-leader' || (isSameMember && isSymptom(finding))
}

/** Links an outage in the health check to the first current finding about an unavailable member, or to `reason`. */
function linkedOutage(
  { finding, memberIds }: Entry,
  earlierEntries: readonly Entry[],
  unavailable: Entry['memberIds'],
  reason: string | undefined,
): Draft {
  if (!OUTAGE.test(finding.code)) return finding
  const affectedIds = memberIds.length > 0 ? memberIds : unavailable
  const cause = earlierEntries.find(
    (other) =>
      canAffect(other, finding) &&
      other.tier !== 'other fault' &&
      !other.finding.recovered &&
      other.memberIds.some((id) => affectedIds.includes(id) || affectedIds.includes(null)),
  )
  const consequenceOf = reason ?? cause?.finding.code
  return consequenceOf === undefined ? finding : { ...finding, consequenceOf }
}
