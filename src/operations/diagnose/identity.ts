/* Findings about member identity: duplicate ids, differing server lists and loopback addresses. */

import { LOOPBACK } from '../../serverlog/address.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { groupBy } from '../../support/group.ts'
import { lastTime, listText, namesOf, occurrences, type Problem, restartAfter, servingAfter } from './problem.ts'

/** A host name that resolves to an address such as 127.0.1.1. */
const NAMED_LOOPBACK = /^(?!localhost|127\.)[^/]+\/127\.(?!0\.0\.)/
const FAILED_DIAL = /peer-unreachable|join-failed/

/** Members that start an election together have dialed their peers within this time. */
const DIALING_MS = 10_000
/** A log that ends sooner after the start of an election may lack its connection errors. */
const FIRST_DIAL_MS = 100
const DUPLICATE_ID = 'diagnose.duplicate-id'
const REPEATED = 3
const LISTS_DIFFER = {
  code: 'diagnose.server-lists-differ',
  severity: 'warning',
  remedy:
    'Compare the server.N entries of all members. Do not restart a member that has led its own quorum: it would rejoin with a different tree.',
} as const

export function duplicateIds({ members }: History): readonly Problem[] {
  return [...groupBy(members, ({ id, name }) => id ?? name).values()].flatMap((duplicates): Problem[] => {
    const all = duplicates.flatMap(({ events }) => events).sort((a, b) => a.order - b.order)
    const claims = all.filter(({ kind }) => kind === 'duplicate-id')
    return duplicates.length === 1 ? claimedId(duplicates[0]!, claims) : sharedId(duplicates, claims)
  })
}

/** The log of only one server with this id is known. `claims` are its records of another. */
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
  const shown = claims[0] ?? outsiders[0]?.states[0] ?? firstStates.at(-1)!
  return [{ code: DUPLICATE_ID, severity: 'error', message, events, shown, involved: duplicates }]
}

/** Each election dials every listed voter, so a member that never reports an absent peer does not list that peer. */
export function unsharedPeers({ members, events }: History): readonly Problem[] {
  const peerErrors = events.filter(({ kind, peer }) => kind.startsWith('peer-') && peer !== undefined)
  const unshared = [...groupBy(peerErrors, ({ peer }) => peer)].flatMap(([peer, all]) => {
    if (members.some(({ id, votes }) => id === peer || votes.has(peer))) return []
    const dialing = new Set(all.map(({ member }) => member))
    const hasElected = ({ kind, time, run }: MemberEvent): boolean =>
      kind === 'looking' && !(time > lastTime(all) + DIALING_MS) && !(run.lastTime - time < FIRST_DIAL_MS)
    const others = members.filter(
      (member) => !dialing.has(member) && member.votes.size > 0 && member.states.some(hasElected) && isVoter(member),
    )
    return others.length === 0 ? [] : [{ peer, all, others }]
  })
  return [...groupBy(unshared, ({ all }) => namesOf(all))].map(([names, group]): Problem => {
    const own = group.flatMap(({ all }) => all).sort((a, b) => a.order - b.order)
    const peers = group.map(({ peer }) => String(peer)).sort()
    const others = [...new Set(group.flatMap((entry) => entry.others))].map(({ name }) => name)
    return {
      ...LISTS_DIFFER,
      message: `the server lists differ: ${names} dialed server${peers.length > 1 ? 's' : ''} ${listText(peers)}, which ${listText(others)} never dialed`,
      events: own,
      shown: own.at(-1)!,
    }
  })
}

function isVoter({ states }: Member): boolean {
  return !states.some(({ kind }) => kind === 'observing')
}

/** Members also briefly log errors about a server that joins or leaves in a membership change. */
export function unlistedPeers({ members, events }: History): readonly Problem[] {
  const peerErrors = events.filter(({ kind }) => kind === 'unlisted-peer')
  return [...groupBy(peerErrors, ({ peer }) => peer)].flatMap(([peer, all]): Problem[] => {
    const shown = all.at(-1)!
    const hasJoined = members.some(
      ({ id, states }) => id === peer && states.some(({ kind, order }) => kind === 'serving' && order > shown.order),
    )
    const isTransient = occurrences(all) < REPEATED && shown.member.states.length > 0
    if (hasJoined || isTransient || servingAfter(shown) !== undefined) return []
    const message = `the server lists differ: server ${peer} takes part in elections, but is not a voter in the list of ${namesOf(all)}`
    return [{ ...LISTS_DIFFER, message, events: all, shown }]
  })
}

/** A single-host ensemble may use loopback addresses, so this requires evidence of other hosts as well as a symptom. */
export function loopbackBinds({ members, events }: History, symptoms: readonly Problem[]): readonly Problem[] {
  const dialed = events.flatMap(({ kind, subject }) => (FAILED_DIAL.test(kind) && subject) || [])
  return members.flatMap((member): Problem[] => {
    const { id, name, electionAddress: address } = member
    if (address === undefined || !LOOPBACK.test(address)) return []
    const addresses = [...dialed, ...members.flatMap(({ electionAddress }) => electionAddress ?? [])]
    const isNamed = NAMED_LOOPBACK.test(address)
    if (!isNamed && addresses.every((other) => LOOPBACK.test(other))) return []

    const related = symptoms.filter(({ severity, recovery, peer, events, code }) => {
      if (severity === 'info' || recovery !== undefined) return false
      if (peer !== undefined) return peer === id
      return code === 'diagnose.election-loop' || events.some((event) => event.member === member)
    })
    const shown = member.events.findLast(({ kind }) => kind === 'listening')
    if (related.length === 0 || shown === undefined) return []
    const message = `${name} listens for its peers on the loopback address ${address}, which other hosts cannot reach`
    return [{ code: 'diagnose.loopback-bind', severity: 'error', message, events: [shown], shown }]
  })
}
