/* Assigns the streams and events of all logs to members, and orders the events in time. */
import { basename, dirname } from 'node:path'
import { getOrInsert, groupBy } from '../support/group.ts'
import { type Facts, isState, type LogEvent, type Stream } from './events.ts'
import { signatureOf } from './record.ts'
import { withoutPid } from './scanner.ts'
import { serversOf } from './twins.ts'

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

const SPLIT_MS = 1000
/** The members apply a membership change within this time of each other. */
const RECONFIG_MS = 5000
const SUPERVISOR = / systemd(?:\[\d+\])?$/
const HOST_AND_PROCESS = /^(\S+) (\S+)\[\d+\]$/
const ROTATION = /(?:[.-](?:gz|log|out|txt|json|previous|\d{4}-\d\d-\d\d[\d_T.-]*|\d{8,}))+$/

function idsOf({ facts }: Stream): number[] {
  return [...facts.keys()].filter((id) => id !== undefined)
}

/** Returns a key that the rotated files of one log and its console output share. */
function familyOf({ file, tag }: Stream): string {
  const name = basename(file)
    .replace(/(\.(?:log|out))[.-][\d._T-]+(?:\.gz)?$/, '$1')
    .replace(ROTATION, '')
  return tag === '' ? `${dirname(file)}/${name}` : `${dirname(file)}/ ${withoutPid(tag)}`
}

/** Maps each stream to the default owner of its lines without an id: a server id, or else the log family. */
function ownersOf(streams: readonly Stream[], isNamed: (file: string) => boolean): Map<Stream, number | string> {
  const owners = new Map<Stream, number | string>()
  for (const [family, familyStreams] of groupBy(streams, familyOf)) {
    const ids = new Set(familyStreams.flatMap(idsOf))
    const isServer = familyStreams.some((stream) => stream.isServer)
    for (const stream of familyStreams) {
      // Notes and documentation in a directory can quote messages too.
      if (!stream.isStamped && stream.tag === '' && !isNamed(stream.file)) continue
      // A bare stack trace is attributed to a server, but a log in the layout of another program is not.
      if (!isServer && (stream.isClient || stream.isStamped || stream.tag !== '' || !stream.hasMatch)) continue
      const streamIds = idsOf(stream)
      owners.set(stream, streamIds.length === 1 ? streamIds[0]! : ids.size === 1 ? [...ids][0]! : family)
    }
  }
  return owners
}

/** systemd logs a server's exit under its own name. Maps each systemd stream to the stream of that server. */
function supervisedBy(streams: readonly Stream[], servers: readonly Stream[]): Map<Stream, Stream> {
  const supervised = new Map<Stream, Stream>()
  for (const stream of streams.filter(({ tag, hasMatch }) => hasMatch && SUPERVISOR.test(tag))) {
    const host = stream.tag.replace(SUPERVISOR, ' ')
    const server = servers.findLast(
      ({ file, tag }) => file === stream.file && tag.startsWith(host) && !SUPERVISOR.test(tag),
    )
    if (server !== undefined) supervised.set(stream, server)
  }
  return supervised
}

/** `isNamed` returns whether the user passed a file, rather than a directory that contains it. */
export function historyOf(
  streams: readonly Stream[],
  logEvents: readonly LogEvent[],
  isNamed: (file: string) => boolean,
): History {
  const owners = ownersOf(streams, isNamed)
  const supervised = supervisedBy(streams, [...owners.keys()])
  for (const [stream, server] of supervised) owners.set(stream, owners.get(server)!)
  const families = new Map(streams.map((stream) => [stream, familyOf(supervised.get(stream) ?? stream)]))
  const ownerOf = ({
    run: { id, inheritedId, rejectedId, stream, isClient },
  }: LogEvent): number | string | undefined => {
    const fallback = isClient ? undefined : owners.get(stream)
    if (fallback === undefined) return undefined
    return id ?? inheritedId ?? (typeof fallback === 'number' ? fallback : (rejectedId ?? fallback))
  }
  const logOf = (stream: Stream, segment: number): string => `${segment} ${families.get(stream)}`
  // Maps each duplicate id to the logs of each server that uses it.
  const duplicateIds = new Map<number | string, readonly (readonly string[])[]>()
  for (const [owner, events] of groupBy(
    logEvents.filter(({ run }) => !supervised.has(run.stream)),
    ownerOf,
  )) {
    const servers = serversOf(groupBy(events, ({ run }) => logOf(run.stream, run.segment)))
    if (servers.length > 1) duplicateIds.set(owner, servers)
  }
  const members = new Map<string, Member>()
  /** If `owner` is undefined, returns the member that represents the stream's client. */
  const memberOf = (stream: Stream, owner: number | string | undefined, event?: LogEvent): Member => {
    const family = families.get(stream)!
    const servers = owner === undefined ? undefined : duplicateIds.get(owner)
    const isOwn = (log: string): boolean =>
      event && !supervised.has(stream) ? log === logOf(stream, event.run.segment) : log.endsWith(` ${family}`)
    const duplicateIndex = servers?.findIndex((logs) => logs.some(isOwn))
    const key = owner === undefined ? `client ${family}` : `server ${owner} ${Math.max(0, duplicateIndex ?? 0)}`
    const member = getOrInsert(members, key, () => newMember(stream, owner, duplicateIndex !== undefined, event?.line))
    if (!member.files.includes(stream.file)) member.files.push(stream.file)
    return member
  }
  const facts = [...owners].flatMap(([stream, key]) =>
    [...stream.facts].map(([id, known]) => ({ stream, key: id ?? key, known })),
  )
  for (const { stream, key, known } of facts.sort((a, b) => (a.known.lastTime || 0) - (b.known.lastTime || 0))) {
    // In a merged log, lines without an id do not indicate an additional member.
    if (typeof key === 'string' && stream.facts.size > 1) continue
    const { votes, ...latest } = known
    const member = Object.assign(memberOf(stream, key), latest)
    for (const [peer, time] of votes) if (!(time <= member.votes.get(peer)!)) member.votes.set(peer, time)
  }
  const clientStreams = new Set(
    streams.filter(({ isClient, isStamped, tag, file }) => isClient && (isStamped || tag !== '' || isNamed(file))),
  )
  for (const stream of clientStreams) if (!owners.has(stream)) memberOf(stream, undefined)
  const events: MemberEvent[] = []
  // Standard error repeats the last message of a failed start, without a time, and is often a separate file.
  const hasTimedFailure = logEvents.some(({ kind, time }) => kind === 'start-failed' && !Number.isNaN(time))
  const isEcho = ({ time, text }: LogEvent): boolean =>
    hasTimedFailure && Number.isNaN(time) && text.endsWith('exiting abnormally')
  for (const event of logEvents.filter((one) => !isEcho(one)).sort(compareEvents)) {
    const { stream } = event.run
    const owner = ownerOf(event)
    if (owner === undefined && !(clientStreams.has(stream) && adoptByClient(event))) continue
    if (SUPERVISOR.test(stream.tag) && event.kind !== 'exited') continue
    const member = memberOf(stream, owner, event)
    if (isCopy(event, member.events)) continue
    const before = member.states.at(-1)
    if (continuesPrevious(event, before)) {
      // systemd reports the OOM killer and the exit on separate lines.
      if (event.advice?.variant === 'oom-killer' && before!.kind === 'exited') before!.advice = event.advice
      continue
    }
    const ordered = Object.assign(event, { member, order: events.length })
    events.push(ordered)
    member.events.push(ordered)
    if (isState(event.kind)) member.states.push(ordered)
    if (event.until > member.lastTime || Number.isNaN(member.lastTime)) member.lastTime = event.until
  }
  // A pasted routine message has neither a time nor an event.
  if (members.size === 0) for (const [stream, owner] of owners) if (stream.isServer) memberOf(stream, owner)
  const all = [...members.values()].sort((a, b) => (a.id ?? Number.MAX_VALUE) - (b.id ?? Number.MAX_VALUE))
  // A start that rejected its id does not indicate an additional server.
  const isLeftover = (member: Member): boolean =>
    member.id === null &&
    member.events.length === 0 &&
    all.some(({ id, origin }) => id !== null && origin === member.origin)
  const servers = all.filter((member) => !member.isClient && !isLeftover(member))
  const times = servers.map(({ lastTime }) => lastTime).filter((time) => !Number.isNaN(time))
  const end = times.length === 0 ? Number.NaN : Math.max(...times)
  const reconfiguredAt = Math.max(...streams.map(({ departures }) => departures.reconfiguredAt))
  const departures = streams
    .flatMap((stream) => stream.departures.events())
    .flatMap((event) => {
      const member = servers.find(({ id }) => id === ownerOf(event))
      return member && event.time > reconfiguredAt + RECONFIG_MS ? { ...event, member, order: -1 } : []
    })
  return { members: servers, clients: all.filter(({ isClient }) => isClient), events, departures, end }
}

function newMember(
  { tag, file }: Stream,
  owner: number | string | undefined,
  hasDuplicateId: boolean,
  line?: number,
): Member {
  const log = withoutPid(tag) || (file === '-' ? 'standard input' : file)
  const origin = hasDuplicateId && line !== undefined ? `${log}:${line}` : log
  const id = typeof owner === 'number' ? owner : null
  const isClient = owner === undefined
  const [, host, program] = HOST_AND_PROCESS.exec(tag) ?? []
  const location = host === undefined ? `of ${origin}` : `on ${host} (${program})`
  const name =
    id === null
      ? `the ${isClient ? 'client' : 'server'} ${location}`
      : `server ${id}${hasDuplicateId ? ` (${origin})` : ''}`
  return { id, name, origin, isClient, files: [], votes: new Map(), events: [], states: [], lastTime: Number.NaN }
}

/** Server rules do not apply to an application's own records, so its errors are counted as unknown errors. */
function adoptByClient(event: LogEvent): boolean {
  if (event.run.isClient || event.kind === 'unknown-error') return true
  // zkCli.sh exits with 1 after a failed command.
  if (event.code === undefined || event.kind === 'unknown-warning' || event.kind === 'exited') return false
  const subject = signatureOf(event.text)
  Object.assign(event, { kind: 'unknown-error', code: 'diagnose.unknown-error', advice: undefined, subject })
  return true
}

/** Events without a time come first, in the order of their lines. */
function compareEvents(a: LogEvent, b: LogEvent): number {
  const first = a.run.stream.file
  const second = b.run.stream.file
  return (a.time || 0) - (b.time || 0) || (first === second ? a.line - b.line : first < second ? -1 : 1)
}

/** A server often writes the same record to its console output and to its log file. */
function isCopy(event: LogEvent, earlier: readonly LogEvent[]): boolean {
  for (let i = earlier.length - 1; i >= 0 && i >= earlier.length - 1000 && earlier[i]!.time === event.time; i--) {
    const { kind, text, run } = earlier[i]!
    if (kind === event.kind && text === event.text && run.stream.file !== event.run.stream.file) return true
  }
  return false
}

/** Whether an event continues the previous start, start failure or exit, whose lines can span several logs. */
function continuesPrevious({ kind, code, time, run }: LogEvent, before: LogEvent | undefined): boolean {
  // A start that systemd did not attempt is not part of the preceding exit.
  if (kind === 'exited' && code === 'diagnose.start-failed') return false
  if (kind === 'exited') return before?.kind === 'exited' || before?.kind === 'start-failed'
  if (before?.kind !== kind || !kind.startsWith('start')) return false
  return before.run.stream.file !== run.stream.file && time - before.time < SPLIT_MS
}
