/* Findings about member identity: duplicate ids, differing server lists and loopback addresses. */

import { LOOPBACK } from '../../serverlog/address.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import { restartAfter, servingAfter } from './later-states.ts'
import { lastTime, listText, namesOf, occurrences, type Problem } from './problem.ts'
import { mayBeAtLeast, mayBeAtMost } from './unknown-times.ts'

/**
 * A host name that resolves to a loopback address other than 127.0.0.x, as in "zk1/127.0.1.1". Debian puts such an
 * entry into /etc/hosts, so it is rarely intended.
 */
const NAMED_LOOPBACK = /^(?!localhost|127\.)[^/]+\/127\.(?!0\.0\.)/
const FAILED_DIAL = /peer-unreachable|join-failed/

/** Members that start an election together have dialed their peers within this time. */
const DIALING_MS = 10_000
/** A log that ends sooner after the start of an election may lack its connection errors. */
const FIRST_DIAL_MS = 100
const DUPLICATE_ID = 'diagnose.duplicate-id'
const MIN_LASTING_ERRORS = 3
const LISTS_DIFFER = {
  code: 'diagnose.server-lists-differ',
  severity: 'warning',
  remedy:
    'Compare the server.N entries of all members. Do not restart a member that has led its own quorum: it would rejoin with a different tree.',
} as const

export function duplicateIds({ members }: History): readonly Problem[] {
  return [...groupBy(members, ({ id, name }) => id ?? name).values()].flatMap((duplicates): Problem[] => {
    const mergedEvents = duplicates.flatMap(({ events }) => events).sort((a, b) => a.order - b.order)
    const claims = mergedEvents.filter(({ kind }) => kind === 'duplicate-id')
    return duplicates.length === 1 ? claimedId(duplicates[0]!, claims) : sharedId(duplicates, claims)
  })
}

/** Only one log has this id. `claims` are its records of being contacted by another server with the same id. */
function claimedId({ name }: Member, claims: readonly MemberEvent[]): Problem[] {
  if (claims.length === 0) return []
  const recovery = restartAfter(claims.at(-1)!)
  const severity = recovery ? 'warning' : 'error'
  const message = `${name} was contacted by a server with the same id: two servers have this myid, or the server.N entry of another member leads to this one`
  return [{ code: DUPLICATE_ID, severity, message, events: claims, shown: claims[0]!, recovery }]
}

/** The logs of several servers show the same id. */
function sharedId(duplicates: readonly Member[], claims: readonly MemberEvent[]): Problem[] {
  // Standalone servers do not use their ids.
  if (claims.length === 0 && duplicates.every(({ role }) => role === 'standalone')) return []

  const { id } = duplicates[0]!
  const firstStates = duplicates.flatMap(({ states }) => states.slice(0, 1)).sort((a, b) => a.order - b.order)
  const events = claims.length > 0 ? claims : firstStates
  const outsiders = duplicates.filter(({ states }) => !states.some(({ kind }) => kind === 'serving'))
  const outsiderText = outsiders.length === 1 ? `; the one of ${outsiders[0]!.origin} never joined` : ''
  const message = `the servers of ${listText(duplicates.map(({ origin }) => origin))} had the id ${id} at the same time${outsiderText}`
  // Quotes the best evidence: a logged conflict, the server that never joined, or else the one that started last.
  const shown = claims[0] ?? outsiders[0]?.states[0] ?? firstStates.at(-1)!
  return [{ code: DUPLICATE_ID, severity: 'error', message, events, shown, involved: duplicates }]
}

/** Each election dials every listed voter, so a member that never reports an absent peer does not list that peer. */
export function unsharedPeers({ members, events }: History): readonly Problem[] {
  const peerErrors = events.filter(({ kind, peer }) => kind.startsWith('peer-') && peer !== undefined)
  const isAbsent = (peer: number): boolean => !members.some(({ id, votes }) => id === peer || votes.has(peer))
  const disputedPeers = [...groupBy(peerErrors, ({ peer }) => peer)]
    .filter(([peer]) => isAbsent(peer))
    .map(([peer, errors]): DisputedPeer => ({ peer, errors, nonDialers: votersWithout(errors, members) }))
    .filter(({ nonDialers }) => nonDialers.length > 0)
  const byDialers = groupBy(disputedPeers, ({ errors }) => namesOf(errors))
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
  return [...groupBy(peerErrors, ({ peer }) => peer)].flatMap(([peer, errors]): Problem[] => {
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

/** A single-host ensemble may use loopback addresses, so this requires evidence of other hosts as well as a symptom. */
export function loopbackBinds({ members, events }: History, symptoms: readonly Problem[]): readonly Problem[] {
  const dialedAddresses = events.filter(({ kind }) => FAILED_DIAL.test(kind)).flatMap(({ subject }) => subject || [])
  return members.flatMap((member): Problem[] => {
    const { name, electionAddress: address } = member
    if (address === undefined || !LOOPBACK.test(address)) return []
    const addresses = [...dialedAddresses, ...members.flatMap(({ electionAddress }) => electionAddress ?? [])]
    const isNamed = NAMED_LOOPBACK.test(address)
    const mayBeSingleHost = !isNamed && addresses.every((other) => LOOPBACK.test(other))
    if (mayBeSingleHost) return []

    const hasSymptom = symptoms.some((symptom) => isOngoingSymptomOf(member, symptom))
    const shown = member.events.findLast(({ kind }) => kind === 'listening')
    if (!hasSymptom || shown === undefined) return []
    const message = `${name} listens for its peers on the loopback address ${address}, which other hosts cannot reach`
    return [{ code: 'diagnose.loopback-bind', severity: 'error', message, events: [shown], shown }]
  })
}

function isOngoingSymptomOf(member: Member, { severity, recovery, peer, events, code }: Problem): boolean {
  if (severity === 'info' || recovery !== undefined) return false
  if (peer !== undefined) return peer === member.id
  return code === 'diagnose.election-loop' || events.some((event) => event.member === member)
}
