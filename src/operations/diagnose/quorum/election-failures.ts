/*
 * Collects what went wrong while a member waited for a leader: the errors in resolving or reaching its peers, and the
 * stalls of its election. An error is persistent if it is still logged after the time that a normal election takes.
 */

import type { Member, MemberEvent } from '../../../serverlog/members.ts'
import type { Isolation } from './network.ts'
import { ELECTION_MS, type Wait, wasRunning } from './waits.ts'

/** How far back to search for the errors of an election whose beginning was not logged. */
const UNLOGGED_MS = 15 * 60_000

interface Failures extends Pick<Isolation, 'peerErrors' | 'stalls'> {
  /** The member kept failing to reach every peer. */
  readonly missesAll: boolean
}

/** What a member logged in the last election of a wait. */
export function failuresDuring(member: Member, { rounds, end }: Wait, others: readonly Member[]): Failures {
  const start = rounds.at(-1)!
  // If the log lacks the LOOKING line, the election began some time before the first line that indicates it.
  const since = start.time - (start.rule.kind === 'looking' ? 0 : UNLOGGED_MS)
  const electionEvents = member.events.filter(
    ({ time, order }) => time >= since && (end === undefined || order <= end.order),
  )
  const persistentErrors = (wanted: string): readonly MemberEvent[] =>
    electionEvents.filter(
      ({ kind, peer, until: last }) => kind === wanted && peer !== undefined && last - start.time >= ELECTION_MS,
    )

  // Failed name resolution is the cause, unless it affects only one peer that is gone.
  const lookupErrors = persistentErrors('peer-unresolved')
  const isDnsFailure =
    persistentErrors('peer-unreachable').length === 0 &&
    lookupErrors.some((error) => error.peer !== lookupErrors[0]!.peer || wasPeerRunning(error, others))
  const reason = isDnsFailure ? 'peer-unresolved' : 'peer-unreachable'

  const peerErrors = electionEvents.filter(({ kind, peer }) => kind === reason && peer !== undefined)
  const stalls = electionEvents.filter(({ kind }) => kind === 'election-stalled')
  const missedPeers = new Set(persistentErrors(reason).map(({ peer }) => peer))
  const missesAll = missedPeers.size >= 2 && others.every(({ id }) => id === null || missedPeers.has(id))
  return { peerErrors, stalls, missesAll }
}

export function wasPeerRunning(error: MemberEvent, others: readonly Member[]): boolean {
  return others.some((other) => other.id === error.peer && wasRunning(other, error))
}
