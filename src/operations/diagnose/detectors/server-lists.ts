/*
 * Infers from the logs that the members have different server.N entries. An unshared peer is an absent server that
 * only some members dial. An unlisted peer takes part in the elections of a member that does not list it as a voter.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { groupDefinedBy } from '../../../support/group.ts'
import { listText } from '../../../support/plural.ts'
import { servingAfter } from '../incidents/later-states.ts'
import { mayBeAtLeast, mayBeAtMost } from '../incidents/unknown-times.ts'
import { lastTime, namesOf, occurrences, type Problem } from '../problem.ts'

/** Members that start an election together have dialed their peers within this time. */
const DIALING_MS = 10_000

/** A log that ends sooner after the start of an election may lack its connection errors. */
const FIRST_DIAL_MS = 100

const MIN_LASTING_ERRORS = 3

const LISTS_DIFFER = {
  code: 'diagnose.server-lists-differ',
  severity: 'warning',
  remedy:
    'Compare the server.N entries of all members. Do not restart a member that has led its own quorum: it would rejoin with a different tree.',
} as const

/** Each election dials every listed voter, so a member that never reports an absent peer does not list that peer. */
export function unsharedPeers({ members, events }: History): readonly Problem[] {
  const peerErrors = events.filter(({ kind, peer }) => kind.startsWith('peer-') && peer !== undefined)
  const isAbsent = (peer: number): boolean => !members.some(({ id, votes }) => id === peer || votes.has(peer))
  const disputedPeers = [...groupDefinedBy(peerErrors, ({ peer }) => peer)]
    .filter(([peer]) => isAbsent(peer))
    .map(([peer, errors]): DisputedPeer => ({ peer, errors, nonDialers: votersWithout(errors, members) }))
    .filter(({ nonDialers }) => nonDialers.length > 0)
  const byDialers = Map.groupBy(disputedPeers, ({ errors }) => namesOf(errors))
  return [...byDialers].map(([dialerNames, peers]) => differingLists(dialerNames, peers))
}

/** An absent server that some members have dialed, and others have not. */
interface DisputedPeer {
  readonly peer: number
  readonly errors: readonly MemberEvent[]
  readonly nonDialers: readonly Member[]
}

/** The voters that logged none of these errors, although they had been in an election by then. */
function votersWithout(errors: readonly MemberEvent[], members: readonly Member[]): readonly Member[] {
  const dialers = new Set(errors.map(({ member }) => member))
  const wouldShowError = ({ kind, time, run }: MemberEvent): boolean =>
    kind === 'looking' &&
    mayBeAtMost(time, lastTime(errors) + DIALING_MS) &&
    mayBeAtLeast(run.lastTime - time, FIRST_DIAL_MS)
  return members.filter(
    (member) => !dialers.has(member) && member.votes.size > 0 && member.states.some(wouldShowError) && isVoter(member),
  )
}

function differingLists(dialerNames: string, peers: readonly DisputedPeer[]): Problem {
  const events = peers.flatMap(({ errors }) => errors).sort((a, b) => a.order - b.order)
  const ids = peers.map(({ peer }) => String(peer)).sort()
  const noun = ids.length > 1 ? 'servers' : 'server'
  const otherNames = [...new Set(peers.flatMap(({ nonDialers }) => nonDialers))].map(({ name }) => name)
  const message = `the server lists differ: ${dialerNames} dialed ${noun} ${listText(ids)}, which ${listText(otherNames)} never dialed`
  return { ...LISTS_DIFFER, message, events, shown: events.at(-1)! }
}

function isVoter({ states }: Member): boolean {
  return !states.some(({ kind }) => kind === 'observing')
}

/** Members also briefly log errors about a server that joins or leaves in a membership change. */
export function unlistedPeers({ members, events }: History): readonly Problem[] {
  const peerErrors = events.filter(({ kind }) => kind === 'unlisted-peer')
  return [...groupDefinedBy(peerErrors, ({ peer }) => peer)].flatMap(([peer, errors]): Problem[] => {
    const shown = errors.at(-1)!
    const hasJoined = members.some(
      ({ id, states }) => id === peer && states.some(({ kind, order }) => kind === 'serving' && order > shown.order),
    )
    const isTransient = occurrences(errors) < MIN_LASTING_ERRORS && shown.member.states.length > 0
    if (hasJoined || isTransient || servingAfter(shown) !== undefined) return []
    const message = `the server lists differ: server ${peer} takes part in elections, but is not a voter in the list of ${namesOf(errors)}`
    return [{ ...LISTS_DIFFER, message, events: errors, shown }]
  })
}
