/* Decides which server or client wrote each stream and event. */

import { basename, dirname } from 'node:path'
import { getOrInsert, groupBy } from '../support/group.ts'
import type { LogEvent, Stream } from './events.ts'
import { CLIENT_NAME, numberedName } from './member-names.ts'
import type { Member } from './members.ts'
import { withoutPid } from './scanner.ts'
import { serversOf } from './twins.ts'

export const SUPERVISOR = / systemd(?:\[\d+\])?$/
const HOST_AND_PROCESS = /^(\S+) (\S+)\[\d+\]$/
const ROTATION = /(?:[.-](?:gz|log|out|txt|json|previous|\d{4}-\d\d-\d\d[\d_T.-]*|\d{8,}))+$/

/** A server id, or the log family of a server whose id is unknown. */
type Owner = number | string

export class Roster {
  /** The members that `memberOf` has created so far. */
  readonly members = new Map<string, Member>()
  readonly owners: Map<Stream, Owner>
  private readonly supervised: ReadonlyMap<Stream, Stream>
  private readonly families: ReadonlyMap<Stream, string>
  /** Maps each duplicate id to the logs of each server that uses it. */
  private readonly duplicateIds = new Map<Owner, readonly (readonly string[])[]>()

  constructor(streams: readonly Stream[], events: readonly LogEvent[], isNamed: (file: string) => boolean) {
    this.owners = ownersOf(streams, isNamed)
    this.supervised = supervisedBy(streams, [...this.owners.keys()])
    for (const [stream, server] of this.supervised) this.owners.set(stream, this.owners.get(server)!)
    this.families = new Map(streams.map((stream) => [stream, familyOf(this.supervised.get(stream) ?? stream)]))
    this.findDuplicateIds(events.filter(({ run }) => !this.supervised.has(run.stream)))
  }

  /** Undefined if no server wrote the event. */
  ownerOf({ run }: LogEvent): Owner | undefined {
    const streamOwner = run.isClient ? undefined : this.owners.get(run.stream)
    if (streamOwner === undefined) return undefined
    const streamId = typeof streamOwner === 'number' ? streamOwner : undefined
    return run.id ?? run.inheritedId ?? streamId ?? run.rejectedId ?? streamOwner
  }

  /** If `owner` is undefined, returns the member that represents the stream's client. */
  memberOf(stream: Stream, owner: Owner | undefined, event?: LogEvent): Member {
    const family = this.families.get(stream)!
    const servers = owner === undefined ? undefined : this.duplicateIds.get(owner)
    const isOwn = (log: string): boolean =>
      event && !this.supervised.has(stream) ? log === this.logOf(stream, event.run.segment) : log.endsWith(` ${family}`)
    const duplicateIndex = servers?.findIndex((logs) => logs.some(isOwn))

    const key = owner === undefined ? `client ${family}` : `server ${owner} ${Math.max(0, duplicateIndex ?? 0)}`
    const member = getOrInsert(this.members, key, () =>
      newMember(stream, owner, duplicateIndex !== undefined, event?.line),
    )
    if (!member.files.includes(stream.file)) member.files.push(stream.file)
    return member
  }

  private findDuplicateIds(events: readonly LogEvent[]): void {
    for (const [owner, ownEvents] of groupBy(events, (event) => this.ownerOf(event))) {
      const servers = serversOf(groupBy(ownEvents, ({ run }) => this.logOf(run.stream, run.segment)))
      if (servers.length > 1) this.duplicateIds.set(owner, servers)
    }
  }

  private logOf(stream: Stream, segment: number): string {
    return `${segment} ${this.families.get(stream)}`
  }
}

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

/** Notes and documentation in a directory can quote messages too. */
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
  for (const [family, familyStreams] of groupBy(streams, familyOf)) {
    const ids = new Set(familyStreams.flatMap(idsOf))
    const isServer = familyStreams.some((stream) => stream.isServer)
    const familyOwner = ids.size === 1 ? [...ids][0]! : family
    for (const stream of familyStreams) {
      if (!isLog(stream, isNamed) || !(isServer || isBareTrace(stream))) continue
      const streamIds = idsOf(stream)
      owners.set(stream, streamIds.length === 1 ? streamIds[0]! : familyOwner)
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

function newMember({ tag, file }: Stream, owner: Owner | undefined, hasDuplicateId: boolean, line?: number): Member {
  const log = withoutPid(tag) || (file === '-' ? 'standard input' : file)
  const origin = hasDuplicateId && line !== undefined ? `${log}:${line}` : log
  const id = typeof owner === 'number' ? owner : null
  const isClient = owner === undefined
  const [, host, program] = HOST_AND_PROCESS.exec(tag) ?? []
  const location = host === undefined ? `of ${origin}` : `on ${host} (${program})`
  const kind = isClient ? CLIENT_NAME : 'the server'
  const place = hasDuplicateId ? origin : undefined
  const name = id === null ? `${kind} ${location}` : numberedName(id, place)
  return { id, name, origin, isClient, files: [], votes: new Map(), events: [], states: [], lastTime: Number.NaN }
}
