/*
 * Decides which server or client wrote each stream and event.
 *
 * A stream is the lines of one file that have the same tag (pod, or host and process). A family is the streams of one
 * log, such as zookeeper.log, zookeeper.log.1 and zookeeper.out. A segment is one of several logs that were concatenated
 * in a stream. Two servers that use the same id are told apart by family and segment.
 */

import { basename, dirname } from 'node:path'
import { groupDefinedBy } from '../support/group.ts'
import type { LogEvent, Stream } from './events.ts'
import { CLIENT_NAME, numberedName } from './member-names.ts'
import type { Member } from './members.ts'
import { withoutPid } from './scanner.ts'
import { serversOf } from './twins.ts'

export const SUPERVISOR = / systemd(?:\[\d+\])?$/
const HOST_AND_PROCESS = /^(\S+) (\S+)\[\d+\]$/
const NUMBER_AFTER_EXTENSION = /(\.(?:log|out))[.-][\d._T-]+(?:\.gz)?$/
const ROTATION = /(?:[.-](?:gz|log|out|txt|json|previous|\d{4}-\d\d-\d\d[\d_T.-]*|\d{8,}))+$/

/** A server id, or the log family of a server whose id is unknown. */
type Owner = number | string

export function isServerId(owner: Owner | undefined): owner is number {
  return typeof owner === 'number'
}

export class Roster {
  /** The members that `memberOf` has created so far. */
  readonly members = new Map<string, Member>()
  /** The owner of the lines without an id, for each stream of a server or its supervisor. */
  readonly owners: Map<Stream, Owner>
  private readonly serverBySupervisor: ReadonlyMap<Stream, Stream>
  private readonly families: ReadonlyMap<Stream, string>
  /** Maps each duplicate id to the logs of each server that uses it. */
  private readonly duplicateIds = new Map<Owner, readonly (readonly string[])[]>()

  constructor(streams: readonly Stream[], events: readonly LogEvent[], isNamed: (file: string) => boolean) {
    this.owners = ownersOf(streams, isNamed)
    this.serverBySupervisor = supervisedBy(streams, [...this.owners.keys()])
    for (const [stream, server] of this.serverBySupervisor) this.owners.set(stream, this.owners.get(server)!)
    this.families = new Map(streams.map((stream) => [stream, familyOf(this.serverBySupervisor.get(stream) ?? stream)]))
    this.findDuplicateIds(events.filter(({ run }) => !this.serverBySupervisor.has(run.stream)))
  }

  /** Undefined if no server wrote the event. */
  ownerOf({ run }: LogEvent): Owner | undefined {
    const streamOwner = run.isClient ? undefined : this.owners.get(run.stream)
    if (streamOwner === undefined) return undefined
    const runId = run.id ?? run.inheritedId
    if (runId !== undefined) return runId
    if (isServerId(streamOwner)) return streamOwner
    // An id that the server rejected at startup is used only if the log shows no other.
    return run.rejectedId ?? streamOwner
  }

  /** Finds or creates a member, and adds the file to it. Without an `owner`, the member is the stream's client. */
  memberOf(stream: Stream, owner: Owner | undefined, event?: LogEvent): Member {
    const key =
      owner === undefined
        ? `client ${this.families.get(stream)}`
        : `server ${owner} ${this.duplicateIndex(stream, owner, event)}`
    const hasDuplicateId = owner !== undefined && this.duplicateIds.has(owner)
    const member = this.members.getOrInsertComputed(key, () => newMember(stream, owner, hasDuplicateId, event?.line))
    if (!member.files.includes(stream.file)) member.files.push(stream.file)
    return member
  }

  /** Which of the servers that share an id wrote the stream or event. The default is the first. */
  private duplicateIndex(stream: Stream, owner: Owner, event: LogEvent | undefined): number {
    const servers = this.duplicateIds.get(owner)
    if (servers === undefined) return 0

    const isSourceLog = (logKey: string): boolean => {
      if (event !== undefined && !this.serverBySupervisor.has(stream)) {
        return logKey === this.logKeyOf(stream, event.run.segment)
      }
      // The segment is unknown, so any log of the family matches.
      return logKey.endsWith(` ${this.families.get(stream)}`)
    }
    const index = servers.findIndex((logKeys) => logKeys.some(isSourceLog))
    return index === -1 ? 0 : index
  }

  private findDuplicateIds(events: readonly LogEvent[]): void {
    for (const [owner, ownEvents] of groupDefinedBy(events, (event) => this.ownerOf(event))) {
      const servers = serversOf(Map.groupBy(ownEvents, ({ run }) => this.logKeyOf(run.stream, run.segment)))
      if (servers.length > 1) this.duplicateIds.set(owner, servers)
    }
  }

  private logKeyOf(stream: Stream, segment: number): string {
    return `${segment} ${this.families.get(stream)}`
  }
}

function idsOf({ facts }: Stream): number[] {
  return [...facts.keys()].filter((id) => id !== undefined)
}

/** Returns a key that the rotated files of one log and its console output share. */
function familyOf({ file, tag }: Stream): string {
  const name = basename(file).replace(NUMBER_AFTER_EXTENSION, '$1').replace(ROTATION, '')
  return tag === '' ? `${dirname(file)}/${name}` : `${dirname(file)}/ ${withoutPid(tag)}`
}

/** Whether a stream is a log, rather than notes that were found in a directory and only quote messages. */
export function isLog({ isStamped, tag, file }: Stream, isNamed: (file: string) => boolean): boolean {
  return isStamped || tag !== '' || isNamed(file)
}

/** A bare stack trace is attributed to a server, but a log in the layout of another program is not. */
function isBareTrace({ hasMatch, isClient, isStamped, tag }: Stream): boolean {
  return hasMatch && !isClient && !isStamped && tag === ''
}

/** Maps each stream to the default owner of its lines without an id: a server id, or else the log family. */
function ownersOf(streams: readonly Stream[], isNamed: (file: string) => boolean): Map<Stream, Owner> {
  const owners = new Map<Stream, Owner>()
  for (const [family, familyStreams] of Map.groupBy(streams, familyOf)) {
    const ids = new Set(familyStreams.flatMap(idsOf))
    const isServer = familyStreams.some((stream) => stream.isServer)
    const familyOwner = ids.size === 1 ? [...ids][0]! : family
    for (const stream of familyStreams) {
      const isServerLog = isLog(stream, isNamed) && (isServer || isBareTrace(stream))
      if (!isServerLog) continue
      const streamIds = idsOf(stream)
      owners.set(stream, streamIds.length === 1 ? streamIds[0]! : familyOwner)
    }
  }
  return owners
}

/** systemd logs a server's exit under its own name. Maps each systemd stream to the stream of that server. */
function supervisedBy(streams: readonly Stream[], servers: readonly Stream[]): Map<Stream, Stream> {
  const serverBySupervisor = new Map<Stream, Stream>()
  for (const stream of streams.filter(({ tag, hasMatch }) => hasMatch && SUPERVISOR.test(tag))) {
    const host = stream.tag.replace(SUPERVISOR, ' ')
    const server = servers.findLast(
      ({ file, tag }) => file === stream.file && tag.startsWith(host) && !SUPERVISOR.test(tag),
    )
    if (server !== undefined) serverBySupervisor.set(stream, server)
  }
  return serverBySupervisor
}

function newMember({ tag, file }: Stream, owner: Owner | undefined, hasDuplicateId: boolean, line?: number): Member {
  const log = withoutPid(tag) || (file === '-' ? 'standard input' : file)
  const origin = hasDuplicateId && line !== undefined ? `${log}:${line}` : log
  const id = isServerId(owner) ? owner : null
  const isClient = owner === undefined

  // Without an id, the name is such as "the server of zk.log" or "the server on host1 (java)".
  const [, host, program] = HOST_AND_PROCESS.exec(tag) ?? []
  const location = host === undefined ? `of ${origin}` : `on ${host} (${program})`
  const kind = isClient ? CLIENT_NAME : 'the server'
  const place = hasDuplicateId ? origin : undefined
  const name = id === null ? `${kind} ${location}` : numberedName(id, place)
  return { id, name, origin, isClient, files: [], votes: new Map(), events: [], states: [], lastTime: Number.NaN }
}
