/*
 * Orders all findings: current faults and their causes first, then past incidents, then advice. Each finding gets a
 * tier (tiers.ts), repeats are dropped, and the sorted findings are linked to their causes (consequences.ts).
 */

import { forbidsStop, SEVERITIES } from '../../../support/finding.ts'
import type { Draft } from '../draft.ts'
import { isUnreadyPod, isWeakReason } from '../finding-roles.ts'
import type { LiveState } from '../live/present.ts'
import type { LogFinding } from '../log-findings.ts'
import { linkConsequences } from './consequences.ts'
import { withRestarts } from './restarts.ts'
import { mayExplainOutage, type Situation, situationOf } from './situation.ts'
import { type Entry, logEntry, otherEntry, TIERS, type Tier } from './tiers.ts'

/** The health check codes for a stall, which explains slow and missing responses. */
const STALL = new Set(['health.fsync-mean', 'health.fsync-slow', 'health.jvm-pause'])

const PERMISSION_FAULTS = new Set(['data.not-writable', 'data.unreadable'])

const CAUSE_RANK = { present: 0, reason: 1, other: 2 }
const OUTAGE_RANK = { stall: 0, member: 1, quorum: 2 }

/** `logs` are already ranked, and keep their order within a tier. */
export function orderDiagnosisFindings(
  logs: readonly LogFinding[],
  others: readonly Draft[],
  present: LiveState | undefined,
  restarts: readonly Draft[] = [],
): readonly Draft[] {
  const situation = situationOf(logs, others, present)
  const entries = [
    ...logs.map((log) => logEntry(log, situation)),
    ...others.map((finding) => otherEntry(finding, situation)),
  ]
  const rankOf = (entry: Entry): number =>
    entry.tier === 'cause' ? causeRank(entry, entries) : rankInTier(entry, situation)
  const placeOf = (entry: Entry): number => (precedesStopWarning(entry, entries) ? -1 : TIERS.indexOf(entry.tier))
  const sortedEntries = withoutRepeats(entries).toSorted((a, b) => placeOf(a) - placeOf(b) || rankOf(a) - rankOf(b))
  return linkConsequences(withRestarts(sortedEntries, restarts), situation)
}

/** A disk that is still full is the cause of a member's unsaved data, and needs space before that can be saved. */
function precedesStopWarning({ tier, finding }: Entry, entries: readonly Entry[]): boolean {
  const isCurrentFullDisk = finding.code === 'data.disk-full' && (tier === 'cause' || tier === 'other fault')
  return (
    isCurrentFullDisk && entries.some((other) => forbidsStop(other.finding) && other.finding.member === finding.member)
  )
}

/** What the host shows now comes first. A reason for the end of a process precedes the report of that end. */
function causeRank({ finding }: Entry, entries: readonly Entry[]): number {
  const ofMember = entries
    .map((entry) => entry.finding)
    .filter(({ member, past }) => member === finding.member && !past)
  if (finding.blocksStart) return CAUSE_RANK.present
  if (finding.consequenceOf !== undefined || isWeakReason(finding)) return CAUSE_RANK.other
  if (ofMember.some((other) => other.blocksStart && isSameFault(finding, other))) return CAUSE_RANK.present
  return ofMember.some(isWeakReason) ? CAUSE_RANK.reason : CAUSE_RANK.other
}

/** A log cannot tell a missing volume from a directory that was never created, so it never stands in for the host. */
function isSameFault(logged: Draft, onHost: Draft): boolean {
  const isMissingVolume = onHost.blocksStart === true && onHost.code === 'data.missing'
  return logged.code === onHost.code && logged.member === onHost.member && !isMissingVolume
}

function rankInTier({ tier, finding, memberIds }: Entry, situation: Situation): number {
  if (tier === 'advice') return SEVERITIES.indexOf(finding.severity)
  if (tier !== 'outage in the health check') return 0
  // A stall, and then any fault of an unavailable member, explains the state of the quorum.
  if (STALL.has(finding.code) && mayExplainOutage(memberIds, situation)) return OUTAGE_RANK.stall
  const isAboutMember =
    finding.code === 'health.no-session' ||
    isUnreadyPod(finding) ||
    memberIds.some((id) => situation.unavailableIds.includes(id))
  return isAboutMember ? OUTAGE_RANK.member : OUTAGE_RANK.quorum
}

/**
 * For a wrong id, keeps the finding from the files, which is more precise. For any other fault, keeps the log finding,
 * which has its time and its line. Of two warnings not to stop a member, keeps that of the health check, which knows
 * whether the other members have the data.
 */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const findingsIn = (tier: Tier): readonly Draft[] =>
    entries.filter((entry) => entry.tier === tier).map(({ finding }) => finding)
  const wrongIds = findingsIn('duplicate id')
  const loggedCauses = findingsIn('cause').filter(({ source }) => source === 'log')
  const healthWarnings = findingsIn('do not stop').filter(({ source }) => source === 'health')

  const isRepeat = (finding: Draft): boolean => {
    if (finding.source !== 'host') return wrongIds.some((wrongId) => wrongId.code === finding.code)
    if (forbidsStop(finding)) return healthWarnings.some(({ member }) => member === finding.member)
    return loggedCauses.some((logged) => isSameFault(logged, finding))
  }
  return entries
    .filter(({ tier, finding }) => tier === 'duplicate id' || !isRepeat(finding))
    .map((entry) => ({ ...entry, finding: withHostRemedy(entry.finding, findingsIn('cause')) }))
}

/** The remedy from the host names the path and its owner, and begins with the mount if the directory has no data. */
function withHostRemedy(finding: Draft, causes: readonly Draft[]): Draft {
  if (finding.source !== 'log' || !PERMISSION_FAULTS.has(finding.code) || !causes.includes(finding)) return finding
  const remedy = causes.find((cause) => cause.source === 'host' && isSameFault(finding, cause))?.remedy
  return remedy === undefined ? finding : { ...finding, remedy }
}
