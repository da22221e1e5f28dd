/*
 * Builds the history of an ensemble from its scanned logs. A stream is the lines of one file that have the same origin,
 * such as a pod. Each member gets the facts (such as its version and directories) and the events of all its streams.
 */

import type { Facts, LogEvent, Stream } from './events.ts'
import { isLog, isServerId, Roster } from './roster.ts'
import { assignEvents, compareTimes } from './timeline.ts'
import { isLaterOrUnknown } from './timestamps.ts'

export interface Member extends Omit<Facts, 'votes'> {
  /** Null if no log shows the id, as for a standalone server without myid. */
  readonly id: number | null
  /** A display name such as `server 1`. A server without an id is named after its log. */
  readonly name: string
  /** The pod, host or file of the member's first log. */
  readonly origin: string
  /** True if the log belongs to an application that uses a ZooKeeper client. */
  readonly isClient: boolean
  readonly files: string[]
  /** The time of the last vote from each peer. */
  readonly votes: Map<number, number>
  readonly events: MemberEvent[]
  /** The state changes in `events`. */
  readonly states: MemberEvent[]
}

export interface MemberEvent extends LogEvent {
  readonly member: Member
  /** The position in the timeline of all members. */
  readonly order: number
}

export interface History {
  readonly members: readonly Member[]
  readonly clients: readonly Member[]
  readonly events: readonly MemberEvent[]
  /** The last time that each peer closed its connections to a member. These are not among `events`. */
  readonly departures: readonly MemberEvent[]
  /** The time of the last line in any server log, or NaN. */
  readonly end: number
}

/** The members apply a membership change within this time of each other. */
const RECONFIG_MS = 5000
const NOT_IN_TIMELINE = -1

/**
 * Builds the servers, the clients and their common timeline. `isNamed` returns whether the user passed a file, rather
 * than a directory that contains it.
 */
export function historyOf(
  streams: readonly Stream[],
  logEvents: readonly LogEvent[],
  isNamed: (file: string) => boolean,
): History {
  // The roster gives each server stream an owner: a server id, or the log's family if the id is unknown.
  const roster = new Roster(streams, logEvents, isNamed)
  mergeFacts(roster)

  const clientStreams = new Set(streams.filter((stream) => stream.isClient && isLog(stream, isNamed)))
  for (const stream of clientStreams) {
    // Without an owner, `memberOf` creates a client, which is then listed even if it has no events.
    if (!roster.owners.has(stream)) roster.memberOf(stream, undefined)
  }
  const events = assignEvents(logEvents, roster, clientStreams)

  // So far, only facts and events have created members. A pasted routine message yields neither, so its server is
  // created here.
  if (roster.members.size === 0) {
    for (const [stream, owner] of roster.owners) {
      if (stream.isServer) roster.memberOf(stream, owner)
    }
  }

  const allMembers = [...roster.members.values()].sort(
    (a, b) => (a.id ?? Number.MAX_VALUE) - (b.id ?? Number.MAX_VALUE),
  )
  const servers = allMembers.filter((member) => !member.isClient && !isLeftover(member, allMembers))
  const clients = allMembers.filter(({ isClient }) => isClient)
  const departures = collectDepartures(streams, servers, roster)
  return { members: servers, clients, events, departures, end: latestLogTime(servers) }
}

/** A start that rejected its id leaves an empty member, which does not indicate an additional server. */
function isLeftover(member: Member, allMembers: readonly Member[]): boolean {
  const isEmpty = member.id === null && member.events.length === 0
  return isEmpty && allMembers.some(({ id, origin }) => id !== null && origin === member.origin)
}

function latestLogTime(servers: readonly Member[]): number {
  const times = servers.map(({ lastTime }) => lastTime).filter((time) => !Number.isNaN(time))
  return times.length === 0 ? Number.NaN : Math.max(...times)
}

/** Gives each member the latest facts and votes from all of its logs. */
function mergeFacts(roster: Roster): void {
  const entries = [...roster.owners].flatMap(([stream, streamOwner]) =>
    [...stream.facts].map(([id, facts]) => ({ stream, owner: id ?? streamOwner, facts })),
  )
  // The oldest facts are applied first, so that newer ones overwrite them.
  entries.sort((a, b) => compareTimes(a.facts.lastTime, b.facts.lastTime))

  for (const { stream, owner, facts } of entries) {
    // In a merged log, lines without an id do not indicate an additional member.
    if (!isServerId(owner) && stream.facts.size > 1) continue
    const { votes, ...otherFacts } = facts
    const member = roster.memberOf(stream, owner)
    Object.assign(member, otherFacts)
    for (const [peer, time] of votes) {
      if (isLaterOrUnknown(time, member.votes.get(peer) ?? Number.NaN)) member.votes.set(peer, time)
    }
  }
}

/** A membership change also closes connections, so only the departures after the last change are returned. */
function collectDepartures(streams: readonly Stream[], servers: readonly Member[], roster: Roster): MemberEvent[] {
  const reconfiguredAt = Math.max(...streams.map(({ departures }) => departures.reconfiguredAt))
  const memberEvents: MemberEvent[] = []
  for (const event of streams.flatMap(({ departures }) => departures.events())) {
    const member = servers.find(({ id }) => id === roster.ownerOf(event))
    if (member !== undefined && event.time > reconfiguredAt + RECONFIG_MS) {
      memberEvents.push({ ...event, member, order: NOT_IN_TIMELINE })
    }
  }
  return memberEvents
}
