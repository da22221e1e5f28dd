/*
 * Assigns each finding a tier, which says how directly it explains the current outage. A finding from the logs is
 * judged by the state of its incident, and any other by its source and severity. An entry is a finding with its tier
 * and the members that it is about.
 */

import { forbidsStop } from '../../../support/finding.ts'
import type { Draft } from '../draft.ts'
import { isCause, isSymptom, isUnloadedStore, isUnreadyPod } from '../finding-roles.ts'
import type { Ids } from '../live/present.ts'
import type { LogFinding } from '../log-findings.ts'
import type { Problem } from '../problem.ts'
import { memberIdsOf } from './load.ts'
import { mayExplainOutage, type Situation } from './situation.ts'

/** Findings are sorted by their tier, in this order. */
export const TIERS = [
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

export type Tier = (typeof TIERS)[number]

export interface Entry {
  readonly finding: Draft
  readonly tier: Tier
  readonly memberIds: Ids
}

const WRONG_ID = new Set(['data.other-id', 'diagnose.duplicate-id'])
/** These codes report that a member is unavailable, but not why. */
const ABSENCES: ReadonlySet<string> = new Set(['diagnose.not-running', 'diagnose.host-dark', 'diagnose.client-port'])

export function logEntry({ finding, memberIds, impact, incident, root }: LogFinding, situation: Situation): Entry {
  if (impact === 'info') return { finding, memberIds, tier: 'advice' }
  if (incident === 'recovered' || incident === 'stopped') {
    return { finding: { ...finding, past: true }, memberIds, tier: 'logged warning' }
  }
  if (isUnloadedStore(finding) && memberIds.some((id) => situation.unavailableIds.includes(id))) {
    return { finding: { ...finding, severity: 'error' }, memberIds, tier: 'cause' }
  }
  if (incident === 'ongoing') return { finding, memberIds, tier: ongoingTier(root, situation) }
  return {
    finding,
    memberIds,
    tier: situation.loadsBehindWorstFaults.has(root) ? 'reason for the health check' : 'logged warning',
  }
}

function ongoingTier({ code, severity, shown, events, stopsStart }: Problem, situation: Situation): Tier {
  if (shown.member.isClient) return 'other fault'
  const variant = shown.advice?.variant
  const isAboutPeer = !stopsStart && isSymptom({ code, variant })
  if (isAboutPeer || severity !== 'error') return 'symptom'

  // A server that cannot listen on its address may have the id of another member, which is serving.
  const ids = variant === 'address-not-local' ? [] : events.map(({ member }) => member.id)
  return mayExplainOutage(ids, situation) ? 'cause' : 'other fault'
}

export function otherEntry(finding: Draft, situation: Situation): Entry {
  const memberIds = memberIdsOf(finding)
  if (!isCause(finding)) return { finding, memberIds, tier: 'advice' }
  if (forbidsStop(finding)) return { finding, memberIds, tier: 'do not stop' }
  const tier =
    finding.source === 'health' ? healthTier(finding, memberIds, situation) : hostTier(finding, memberIds, situation)
  return { finding, memberIds, tier }
}

function healthTier(finding: Draft, memberIds: Ids, situation: Situation): Tier {
  const isAboutUnavailable =
    memberIds.length > 0 && situation.unavailableIds.length > 0 && mayExplainOutage(memberIds, situation)
  const isOutage = finding.severity === 'error' || isAboutUnavailable || isUnreadyPod(finding)
  return isOutage ? 'outage in the health check' : 'other warning'
}

/** The tier of a finding about a member's host or files. */
function hostTier(finding: Draft, memberIds: Ids, situation: Situation): Tier {
  const { code, severity, source } = finding
  if (severity === 'error' && WRONG_ID.has(code)) return 'duplicate id'
  if (code === 'diagnose.client-port' && situation.loadBehind(finding)) return 'outage in the health check'
  if (severity !== 'error') return source === 'host' ? 'outage in the health check' : 'other warning'
  if (ABSENCES.has(code)) return 'absence'
  return mayExplainOutage(memberIds, situation) ? 'cause' : 'other fault'
}
