/*
 * Decides whether a peer has returned after a member failed to reach it. The return is inferred from the peer's votes,
 * from its own log, and from the later elections of that member.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { statesAfter } from '../incidents/later-states.ts'
import { ELECTION_MS, waitsOf } from './waits.ts'

export const LONG_WAIT_MS = 60_000

/** A member in an election logs at least once a minute, so a longer silence means that it has stopped waiting. */
export const MAX_SILENCE_MS = 2 * LONG_WAIT_MS

export interface PeerActivity {
  /** Whether the peer was running at any time in the logs. */
  readonly wasUp: boolean
  /** Undefined if the peer's own log is not among the inputs. */
  readonly peerMember: Member | undefined
  /** The last `serving` state in that log. */
  readonly lastService: MemberEvent | undefined
  /** The time of that state or of the peer's last vote, whichever is later; -Infinity if neither is known. */
  readonly lastSeenAt: number
}

/** The evidence that a peer was running is its votes in any log, and its own elections. */
export function activityOfPeer({ members }: History, { peer }: MemberEvent): PeerActivity {
  const peerMember = members.find(({ id }) => id === peer)
  const votes = members.flatMap((member) => (member === peerMember ? [] : (member.votes.get(peer!) ?? [])))
  const lastService = peerMember?.states.findLast(({ kind }) => kind === 'serving')
  const lastSeenAt = Math.max(...[...votes, lastService?.time ?? Number.NaN].filter((seenAt) => !Number.isNaN(seenAt)))
  return {
    wasUp: votes.length > 0 || lastService !== undefined,
    peerMember,
    lastService,
    lastSeenAt,
  }
}

/** The errors about one peer after which it is not known to have returned, in the order of the history. */
export function openErrorsAmong(errors: readonly MemberEvent[], activity: PeerActivity): readonly MemberEvent[] {
  const errorsByMember = [...Map.groupBy(errors, ({ member }) => member).values()]
  const currentErrors = errorsByMember.filter((memberErrors) => !isOutdated(memberErrors.at(-1)!)).flat()
  return currentErrors.filter((error) => !hasReturnedAfter(error, activity)).sort((a, b) => a.order - b.order)
}

/** A later election that succeeds without the error shows that the peer is back, or no longer a member. */
function isOutdated(last: MemberEvent): boolean {
  const laterStates = statesAfter(last).map(({ kind }) => kind)
  return laterStates.includes('looking') && laterStates.lastIndexOf('serving') > laterStates.indexOf('looking')
}

/** Whether the peer was back after this failed attempt to reach it. */
function hasReturnedAfter(event: MemberEvent, { peerMember, lastService, lastSeenAt }: PeerActivity): boolean {
  const { peer } = event
  // The peer may be running for the others, and out of reach for this member.
  const servedAfterLogEnd = lastService !== undefined && lastService.time > event.member.lastTime
  if (isStillWaiting(event) && !servedAfterLogEnd) return false

  if (peer === undefined) return statesAfter(event).some(({ kind }) => kind === 'serving')
  // Without timestamps, only the order of the lines within one log can show the return.
  if (Number.isNaN(event.until)) return event.run.stream.returnedPeers.has(peer)
  if (lastSeenAt >= event.until) return true

  // A connection attempt that began before the peer was up can fail after its vote has arrived.
  const isStillServing = lastService !== undefined && lastService === peerMember!.states.at(-1)
  return isStillServing && peerMember!.lastTime > event.until + ELECTION_MS
}

/** Whether the member that made a failed attempt still waits for that peer. Its attempts back off to one a minute. */
export function isStillWaiting({ kind, member, peer, until }: MemberEvent): boolean {
  const lastVoteTime = member.votes.get(peer!)
  const hasRecentVote = lastVoteTime !== undefined && lastVoteTime >= until - ELECTION_MS
  const hasAnswer = member.states.at(-1)?.kind !== 'looking' || hasRecentVote
  if (kind === 'peer-unreachable' && hasAnswer) return false
  const isRecent = member.lastTime - until <= MAX_SILENCE_MS
  if (!isRecent) return false
  const wait = waitsOf(member).at(-1)
  return wait !== undefined && wait.end === undefined && until - wait.rounds[0]!.time >= ELECTION_MS
}
