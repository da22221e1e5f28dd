/*
 * Orders all findings: current faults and their causes first, then past incidents, then advice. Each finding gets a
 * tier (tiers.ts), repeats are dropped, and the sorted findings are linked to their causes (consequences.ts).
 */

import { SEVERITIES } from '../../support/finding.ts'
import { linkConsequences } from './consequences.ts'
import type { Draft } from './draft.ts'
import type { LogFinding } from './log-findings.ts'
import type { LiveState } from './present.ts'
import { mayExplainOutage, type Situation, situationOf } from './situation.ts'
import { type Entry, logEntry, otherEntry, TIERS, type Tier } from './tiers.ts'

/** The health check codes for a stall, which explains slow and missing responses. */
const STALL = new Set(['health.fsync-mean', 'health.fsync-slow', 'health.jvm-pause'])

const OUTAGE_RANK = { stall: 0, member: 1, quorum: 2 }

/** `logs` are already ranked, and keep their order within a tier. */
export function orderDiagnosisFindings(
  logs: readonly LogFinding[],
  others: readonly Draft[],
  present: LiveState | undefined,
): readonly Draft[] {
  const situation = situationOf(logs, others, present)
  const entries = [
    ...logs.map((log) => logEntry(log, situation)),
    ...others.map((finding) => otherEntry(finding, situation)),
  ]
  const sortedEntries = withoutRepeats(entries).toSorted(
    (a, b) => TIERS.indexOf(a.tier) - TIERS.indexOf(b.tier) || rankInTier(a, situation) - rankInTier(b, situation),
  )
  return linkConsequences(sortedEntries, situation)
}

function rankInTier({ tier, finding, memberIds }: Entry, situation: Situation): number {
  if (tier === 'advice') return SEVERITIES.indexOf(finding.severity)
  if (tier !== 'outage in the health check') return 0
  // A stall, and then any fault of an unavailable member, explains the state of the quorum.
  if (STALL.has(finding.code) && mayExplainOutage(memberIds, situation)) return OUTAGE_RANK.stall
  const isAboutMember =
    finding.code === 'health.no-session' || memberIds.some((id) => situation.unavailableIds.includes(id))
  return isAboutMember ? OUTAGE_RANK.member : OUTAGE_RANK.quorum
}

/** For a wrong id, keeps the finding from the files, which is more precise. For any other fault, keeps the log finding. */
function withoutRepeats(entries: readonly Entry[]): readonly Entry[] {
  const findingsIn = (tier: Tier): readonly Draft[] =>
    entries.filter((entry) => entry.tier === tier).map(({ finding }) => finding)
  const wrongIds = findingsIn('duplicate id')
  const loggedCauses = findingsIn('cause').filter(({ source }) => source === 'log')

  const isRepeat = ({ source, code, member }: Draft): boolean => {
    if (source === 'host') return loggedCauses.some((logged) => logged.code === code && logged.member === member)
    return wrongIds.some((wrongId) => wrongId.code === code)
  }
  return entries.filter(({ tier, finding }) => tier === 'duplicate id' || !isRepeat(finding))
}
