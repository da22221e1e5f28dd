/*
 * Identifies the counterpart of a fault: the leader, follower or client at the other end of the connection. A timeout
 * is logged by the side that waited, but the side to examine is the one that was silent.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { listText } from '../../../support/plural.ts'
import { QUIET_MS } from '../incidents/recency.ts'
import { mayBeAtLeast, mayBeAtMost } from '../incidents/unknown-times.ts'
import { lastTime } from '../problem.ts'
import { ELECTION_MS } from '../quorum/waits.ts'

const MAX_COUNTERPARTS = 3

/** Names the member or the clients to examine, which the message itself does not show. */
export function otherSide(events: readonly MemberEvent[], suspect: Member | undefined, history: History): string {
  const { kind, advice, time } = events[0]!
  if (advice?.variant === 'follower-silent') return counterpartClause(events, 'did not answer')
  if (kind === 'sync-timeout') {
    return suspect ? `: ${suspect.name} was leading` : counterpartClause(events.slice(-1), 'was leading')
  }
  if (kind !== 'session-expired') return ''

  const end = lastTime(events) + QUIET_MS
  const returns = history.events.filter(
    (event) => event.kind === 'session-invalid' && mayBeAtLeast(event.until, time) && mayBeAtMost(event.time, end),
  )
  return counterpartClause(returns, 'then tried to resume an expired session')
}

function counterpartClause(events: readonly MemberEvent[], predicate: string): string {
  const names = new Set(events.map(counterpartName).filter((name) => name !== undefined))
  return names.size === 0 ? '' : `: ${listText([...names].slice(-MAX_COUNTERPARTS))} ${predicate}`
}

/** The peer of an event, or the address of its client without the port. */
function counterpartName({ peer, subject }: MemberEvent): string | undefined {
  return peer === undefined ? subject?.replace(/:\d+$/, '') : `server ${peer}`
}

export function peerOf({ peer }: MemberEvent, members: readonly Member[]): Member | undefined {
  return members.find(({ id }) => id === peer)
}

/** The leader of the event's member at the time of the event, if the leader's log is among the inputs. */
export function leaderAt(members: readonly Member[], { time, member }: MemberEvent): Member | undefined {
  const termStarts = members.flatMap((other) => lastStateBefore(time, other, (kind) => kind === 'leading') ?? [])
  const lastJoin = lastStateBefore(time, member, (kind) => /following|observing/.test(kind))

  // The log may be that of an earlier leader, so its term must begin with this member's, or last until the event.
  const joinedTerm = lastJoin && termStarts.find((start) => Math.abs(start.time - lastJoin.time) < ELECTION_MS)
  const runningTerm = termStarts.find((start) => isStillLeading(start, time))
  return (joinedTerm ?? runningTerm)?.member
}

function isStillLeading({ member, run }: MemberEvent, time: number): boolean {
  const role = lastStateBefore(time, member, (kind) => kind !== 'serving')
  return role?.kind === 'leading' && run.lastTime > time
}

function lastStateBefore(
  time: number,
  { states }: Member,
  isWanted: (kind: MemberEvent['kind']) => boolean,
): MemberEvent | undefined {
  return states.findLast((state) => isWanted(state.kind) && state.time < time)
}
