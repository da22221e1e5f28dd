/* Findings for the members that left a serving quorum and did not return. */

import { LEFT_LEADER } from '../../../serverlog/departures.ts'
import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { atTime, namesOf, type Problem, secondsText } from '../problem.ts'
import { ELECTION_MS, RESTART_MS } from './waits.ts'

const REMEDY =
  'Check that the server is running, and pass its log to "zkops diagnose LOG". A stopped or killed server logs nothing.'

/** Reports the peers that had been away for longer than a restart takes when the logs end. */
export function departedMembers(history: History): readonly Problem[] {
  const { members, departures, end } = history
  const finalDepartures = departures.filter(
    (event) => end - event.time >= RESTART_MS && isFinalDeparture(event, members),
  )
  // If the leader's log is available, a departure counts only if the leader has seen it.
  const hasLeaderLog = members.some(isServingLeader)
  return [...groupDefinedBy(finalDepartures, ({ peer }) => peer).values()]
    .filter((reports) => !hasLeaderLog || reports.some(isSeenByLeader))
    .map((reports) => departureProblem(reports, history))
}

const isSeenByLeader = ({ value }: MemberEvent): boolean => value === LEFT_LEADER

/** A serving member's last transition is `serving`, and the one before that is its role. */
const isServingLeader = (member: Member): boolean => transitionsOf(member).at(-2)?.kind === 'leading'

/** All `reports` are about the same peer. */
function departureProblem(reports: readonly MemberEvent[], { members, end }: History): Problem {
  const leaderReport = reports.find(isSeenByLeader)
  const events = reports.toSorted((a, b) => a.time - b.time)
  const shown = leaderReport ?? events[0]!
  const { peer } = shown
  const message = leaderReport
    ? `server ${peer} left the quorum${atTime(shown.time)} and has not returned in ${secondsText(end - shown.time)}`
    : `${namesOf(events)} lost the connection to server ${peer}${atTime(shown.time)}; only the log of the leader shows whether it left the quorum`
  const severity = leaderReport ? 'warning' : 'info'
  const suspect = members.find(({ id }) => id === peer)
  return { code: shown.code!, variant: 'left', severity, message, remedy: REMEDY, events, shown, peer, suspect }
}

/**
 * Returns a member's changes of state. Each rotated log shows again that the server is serving, so a `serving` state is
 * dropped unless it follows a different state.
 */
function transitionsOf({ states }: Member): readonly MemberEvent[] {
  return states.filter(({ kind }, i) => kind !== 'serving' || (i > 0 && states[i - 1]!.kind !== 'serving'))
}

/** Whether the peer showed no later sign of life. If an election followed, `missingPeers` reports it instead. */
function isFinalDeparture({ member: reporter, peer, time }: MemberEvent, members: readonly Member[]): boolean {
  const lastTransition = transitionsOf(reporter).at(-1)
  const keptServing = lastTransition === undefined || (lastTransition.kind === 'serving' && lastTransition.time < time)
  if (!keptServing) return false
  return members.every(({ id, votes, lastTime, states }) => {
    if (id === peer) return lastTime < time + ELECTION_MS && states.every((peerState) => peerState.time <= time)
    // `votes` holds the time of each peer's last vote. If the peer never voted, the comparison is false.
    const hasLaterVote = votes.get(peer!)! >= time
    return !hasLaterVote
  })
}
