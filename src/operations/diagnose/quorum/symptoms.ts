/*
 * Combines the detectors of a disturbed quorum. Several of them can recognize the same outage, so a symptom is omitted
 * if a more specific problem already accounts for it.
 */

import type { LeaderlessPeriod } from '../../../serverlog/leaderless.ts'
import type { History } from '../../../serverlog/members.ts'
import { withLiveRecovery } from '../incidents/live-recovery.ts'
import type { LiveState } from '../live/present.ts'
import type { Problem } from '../problem.ts'
import { departedMembers } from './departures.ts'
import { electionLoops } from './election-loops.ts'
import { missingPeers } from './missing-peers.ts'
import { isolatedMembers } from './network.ts'
import { withBlockedQuorumPorts } from './port.ts'
import { failedJoins, missingLeader } from './quorum.ts'

/** The signs that members are missing from the quorum, except those that the differing server lists explain. */
export function quorumSymptoms(
  history: History,
  periods: readonly LeaderlessPeriod[],
  listConflicts: readonly Problem[],
  present: LiveState | undefined,
): readonly Problem[] {
  const isolations = isolatedMembers(history)
  const explainedEvents = new Set([...listConflicts, ...isolations].flatMap(({ events }) => events))
  const loops = withBlockedQuorumPorts(history, electionLoops(history))
  const absentPeers = missingPeers(history, periods, explainedEvents)
  const isReported = (peer: number | undefined): boolean =>
    absentPeers.some(
      (problem) => problem.peer === peer && problem.recovery === undefined && problem.severity !== 'info',
    )
  // The health check shows whether a peer is still a member.
  const isMember = (peer: number | undefined): boolean =>
    present === undefined || present.members.length < 2 || present.members.some(({ id }) => id === peer || id === null)

  // An ongoing election loop already reports the failed joins of which it consists.
  const hasOngoingLoop = loops.some(({ recovery }) => recovery === undefined)
  const joinFailures = hasOngoingLoop ? [] : failedJoins(history)

  return [
    ...isolations,
    ...loops,
    ...joinFailures,
    ...absentPeers,
    ...departedMembers(history).filter(({ peer }) => !isReported(peer) && isMember(peer)),
    ...missingLeader(history, periods).filter(({ events }) => !events.every((event) => explainedEvents.has(event))),
  ].map((symptom) => withLiveRecovery(symptom, present))
}
