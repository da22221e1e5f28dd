/* Findings for the members that left a serving quorum and did not return. */
import { LEFT_LEADER } from '../../serverlog/departures.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import { atTime, namesOf, type Problem, secondsText } from './problem.ts'
import { ELECTION_MS, RESTART_MS } from './waits.ts'

const REMEDY =
  'Check that the server is running, and run zkops diagnose on its log. A stopped or killed server logs nothing.'

export function departedMembers({ members, departures, end }: History): readonly Problem[] {
  const open = departures.filter((event) => end - event.time >= RESTART_MS && isFinalDeparture(event, members))
  const hasLeader = members.some((member) => transitionsOf(member).at(-2)?.kind === 'leading')
  return [...groupBy(open, ({ peer }) => peer)].flatMap(([peer, all]): Problem[] => {
    const confirmed = all.find(({ value }) => value === LEFT_LEADER)
    if (confirmed === undefined && hasLeader) return []
    const events = all.toSorted((a, b) => a.time - b.time)
    const shown = confirmed ?? events[0]!
    const message = confirmed
      ? `server ${peer} left the quorum${atTime(shown.time)} and has not returned in ${secondsText(end - shown.time)}`
      : `${namesOf(events)} lost the connection to server ${peer}${atTime(shown.time)}; only the log of the leader shows whether it left the quorum`
    const severity = confirmed ? 'warning' : 'info'
    const suspect = members.find(({ id }) => id === peer)
    return [{ code: shown.code!, variant: 'left', severity, message, remedy: REMEDY, events, shown, peer, suspect }]
  })
}

/** Every rotated file shows again that its server is serving. That is a transition only after another state. */
function transitionsOf({ states }: Member): readonly MemberEvent[] {
  return states.filter(({ kind }, i) => kind !== 'serving' || (states[i - 1]?.kind ?? kind) !== kind)
}

/** After an election, the members' connection errors show which peer is missing. */
function isFinalDeparture({ member, peer, time }: MemberEvent, members: readonly Member[]): boolean {
  const state = transitionsOf(member).at(-1)
  if (state !== undefined && !(state.kind === 'serving' && state.time < time)) return false
  return members.every(({ id, votes, lastTime, states }) => {
    if (id === peer) return lastTime < time + ELECTION_MS && states.every((own) => own.time <= time)
    const hasLaterVote = votes.get(peer!)! >= time
    return !hasLaterVote
  })
}
