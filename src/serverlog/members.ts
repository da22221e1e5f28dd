/* Assigns the streams and events of all logs to members, and orders the events in time. */

import { type Facts, isState, type LogEvent, type Stream } from './events.ts'
import { signatureOf } from './record.ts'
import { isLog, isServerId, Roster, SUPERVISOR } from './roster.ts'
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

/** The lines of one start that go to different files are written within this time. */
const SAME_START_MS = 1000
/** The number of earlier events that are searched for a copy. */
const MAX_COPY_DISTANCE = 1000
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
  const events = assignEvents(withoutStderrEchoes(logEvents).sort(compareEvents), roster, clientStreams)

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

/** An unknown time (NaN) comes first. */
function compareTimes(a: number, b: number): number {
  return (a || 0) - (b || 0)
}

function withoutStderrEchoes(logEvents: readonly LogEvent[]): LogEvent[] {
  // Standard error repeats the last message of a failed start, without a time, and is often a separate file.
  const hasTimedFailure = logEvents.some(({ kind, time }) => kind === 'start-failed' && !Number.isNaN(time))
  const isEcho = ({ time, text }: LogEvent): boolean =>
    hasTimedFailure && Number.isNaN(time) && text.endsWith('exiting abnormally')
  return logEvents.filter((event) => !isEcho(event))
}

/** Adds each event to its member, and returns the timeline of all members. */
function assignEvents(
  sortedEvents: readonly LogEvent[],
  roster: Roster,
  clientStreams: ReadonlySet<Stream>,
): MemberEvent[] {
  const timeline: MemberEvent[] = []
  for (const event of sortedEvents) {
    const { stream } = event.run
    const owner = roster.ownerOf(event)
    const isFromServer = owner !== undefined
    if (!isFromServer) {
      if (!clientStreams.has(stream) || !isRelevantToClient(event)) continue
      reclassifyForClient(event)
    }
    // Of systemd's own lines, only the exits describe the server.
    if (SUPERVISOR.test(stream.tag) && event.kind !== 'exited') continue
    appendEvent(timeline, roster.memberOf(stream, owner, event), event)
  }
  return timeline
}

/** Adds an event to the timeline and to its member, unless it repeats or continues an earlier event. */
function appendEvent(timeline: MemberEvent[], member: Member, event: LogEvent): void {
  if (isCopyFromOtherFile(event, member.events)) return
  const previousState = member.states.at(-1)
  if (continuesPrevious(event, previousState)) {
    // systemd reports the OOM killer and the exit on separate lines, so the cause is copied to the recorded exit.
    if (event.advice?.variant === 'oom-killer' && previousState!.kind === 'exited') previousState!.advice = event.advice
    return
  }

  const memberEvent = Object.assign(event, { member, order: timeline.length })
  timeline.push(memberEvent)
  member.events.push(memberEvent)
  if (isState(event.kind)) member.states.push(memberEvent)
  if (event.until > member.lastTime || Number.isNaN(member.lastTime)) member.lastTime = event.until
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

function isRelevantToClient({ run, kind, code }: LogEvent): boolean {
  if (run.isClient || kind === 'unknown-error') return true
  // An exit is ignored, because zkCli.sh exits with 1 after a failed command.
  return code !== undefined && kind !== 'unknown-warning' && kind !== 'exited'
}

/** Server rules do not apply to an application's own records, so its errors are counted as unknown errors. */
function reclassifyForClient(event: LogEvent): void {
  if (event.run.isClient || event.kind === 'unknown-error') return
  const subject = signatureOf(event.text)
  Object.assign(event, { kind: 'unknown-error', code: 'diagnose.unknown-error', advice: undefined, subject })
}

/** Events without a time come first, in the order of their lines. */
function compareEvents(a: LogEvent, b: LogEvent): number {
  const fileA = a.run.stream.file
  const fileB = b.run.stream.file
  const byTime = compareTimes(a.time, b.time)
  if (byTime !== 0) return byTime
  if (fileA === fileB) return a.line - b.line
  return fileA < fileB ? -1 : 1
}

/** A server often writes the same record to its console output and to its log file. */
function isCopyFromOtherFile(event: LogEvent, earlierEvents: readonly LogEvent[]): boolean {
  const oldest = Math.max(0, earlierEvents.length - MAX_COPY_DISTANCE)
  for (let i = earlierEvents.length - 1; i >= oldest && earlierEvents[i]!.time === event.time; i--) {
    const { kind, text, run } = earlierEvents[i]!
    if (kind === event.kind && text === event.text && run.stream.file !== event.run.stream.file) return true
  }
  return false
}

/** Whether an event continues the previous start, start failure or exit, whose lines can span several logs. */
function continuesPrevious({ kind, code, time, run }: LogEvent, previousState: LogEvent | undefined): boolean {
  // A start that systemd did not attempt is not part of the preceding exit.
  if (kind === 'exited' && code === 'diagnose.start-failed') return false
  if (kind === 'exited') return previousState?.kind === 'exited' || previousState?.kind === 'start-failed'

  const isStartOrFailure = kind === 'start' || kind === 'start-failed'
  if (!isStartOrFailure || previousState?.kind !== kind) return false
  return previousState.run.stream.file !== run.stream.file && time - previousState.time < SAME_START_MS
}
