/*
 * Lists the client connections of one member, with the AdminServer's `connections` or the four-letter command `cons`.
 *
 *   cons    =>  /10.0.0.7:53002[1](queued=0,recved=5,sent=5,sid=0x100004bec300000,lop=PING,est=1795350243244,to=10000,
 *               lcxid=0x4,lzxid=0x100000003,lresp=1442095,llat=0,minlat=0,avglat=0,maxlat=3)
 *               A connection without a session (a four-letter command, a connecting client) ends before sid.
 *   JSON    =>  remote_socket_address, outstanding_requests, packets_received, packets_sent, session_id, last_operation,
 *               established, session_timeout, last_zxid, avg_latency, max_latency
 *
 * `lresp` uses the server's own clock and is ignored. 3.4 to 3.9: ServerCnxn.dumpConnectionInfo, getConnectionInfo.
 */

import { id64From, linesOf, numberFrom } from './fields.ts'
import type { ObservedMember } from './model.ts'
import { type PortResponse, type QueryOptions, queryMember, type Report } from './query.ts'

export interface Connection {
  /** The address that the server sees. Behind a proxy or NAT, it is not the client's own. */
  readonly address: string
  readonly port: number | null
  /** Whether the client is connected to the TLS client port. */
  readonly secure: boolean
  /** Null if the connection has no session, or none yet. */
  readonly session: bigint | null
  readonly timeoutMs: number | null
  /** Four letters: PING, GETD, SETD, … */
  readonly lastOperation: string | null
  /** The last zxid that was sent to the client. */
  readonly lastZxid: bigint | null
  readonly establishedAt: Date | null
  /** The number of outstanding requests. */
  readonly queued: number
  readonly received: number
  readonly sent: number
  readonly maxLatencyMs: number | null
}

export interface ConnectionsReport extends Report {
  /** Excludes the connection of the query itself. */
  readonly connections: readonly Connection[]
}

/** Bounds the memory for an untrusted response. A server can handle at most tens of thousands of connections. */
const MAX_CONNECTIONS = 200_000
const MAX_ADDRESS_CHARS = 400

export async function readConnections(member: ObservedMember, options: QueryOptions): Promise<ConnectionsReport> {
  const question = { command: 'connections', fourLetterWord: 'cons', everyPort: true }
  const { answer, unreported } = await queryMember(question, member, options)
  if (answer === null) return { via: null, connections: [], unreported }
  const { via } = answer
  const connections: Connection[] = []
  let unparsedCount = 0
  for (const connection of via === 'admin' ? parseBody(answer.body) : parsePorts(answer.ports)) {
    if (connection === null) unparsedCount++
    else if (connections.length < MAX_CONNECTIONS) connections.push(connection)
    else return { via, connections, unreported: [...unreported, TOO_MANY] }
  }
  return { via, connections, unreported: unparsedCount === 0 ? unreported : [...unreported, PARTLY_PARSED] }
}

const TOO_MANY = { why: `only the first ${MAX_CONNECTIONS} connections were read`, setting: null } as const
const PARTLY_PARSED = { why: 'part of the connection list could not be parsed', setting: null } as const

function* parsePorts(ports: readonly PortResponse[]): Generator<Connection | null> {
  for (const port of ports) yield* parseText(port)
}

/** Captures the address and the fields of `ADDRESS[INTEREST_OPS](FIELDS)`. */
const LINE = /^ ?(.{1,300})\[[0-9a-f]{1,8}\]\(([^()]{0,2000})\)$/

/** Yields null for each line that cannot be parsed. */
export function* parseText({ text, secure, localPort }: PortResponse): Generator<Connection | null> {
  // An empty response is invalid, because the query's own connection is always listed.
  if (text === '') yield null
  let hasSkippedOwn = false
  for (const line of linesOf(text)) {
    const match = LINE.exec(line)
    if (match === null) {
      if (line !== '') yield null
      continue
    }
    const remote = parseSocketAddress(match[1])
    const fields = new Map(match[2]!.split(',').map((pair) => pair.split('=', 2) as [string, string | undefined]))
    const session = id64From(fields.get('sid'))
    // The query's own connection is left out. Through a relay its port is unknown (`localPort` is null), so the first
    // connection without a session to which the server has sent nothing is taken for it.
    const isQueryConnection =
      localPort === null ? numberFrom(fields.get('sent')) === 0 && !hasSkippedOwn : remote.port === localPort
    if (session === null && isQueryConnection) {
      hasSkippedOwn = true
      continue
    }
    yield buildConnection(remote, secure, session, (name) => fields.get(name))
  }
}

/** Yields null for each entry that cannot be parsed. */
export function* parseBody(body: Readonly<Record<string, unknown>>): Generator<Connection | null> {
  yield* parseList(body.connections, { secure: false })
  yield* parseList(body.secure_connections, { secure: true })
}

function* parseList(list: unknown, { secure }: Pick<Connection, 'secure'>): Generator<Connection | null> {
  if (!Array.isArray(list)) return yield null
  for (const entry of list) {
    if (typeof entry !== 'object' || entry === null) {
      yield null
    } else {
      const remote = parseSocketAddress(entry.remote_socket_address)
      // The AdminServer reports the id 0 for a connection without a session.
      const session = id64From(entry.session_id) || null
      yield buildConnection(remote, secure, session, (_consName, adminName) => entry[adminName])
    }
  }
}

/** `field` returns a value by its name in `cons` or in the AdminServer's response. */
function buildConnection(
  remote: Pick<Connection, 'address' | 'port'>,
  secure: boolean,
  session: bigint | null,
  field: (consName: string, adminName: string) => unknown,
): Connection {
  // Without a session, the fields that describe one are treated as absent.
  const sessionField: typeof field = session === null ? () => undefined : field
  const lastOperation = sessionField('lop', 'last_operation')
  // A missing time gives an invalid date, as one out of range does. Both become null below.
  const establishedAt = new Date(numberFrom(sessionField('est', 'established')) ?? Number.NaN)
  return {
    ...remote,
    secure,
    session,
    timeoutMs: numberFrom(sessionField('to', 'session_timeout')),
    maxLatencyMs: numberFrom(sessionField('maxlat', 'max_latency')),
    lastZxid: id64From(sessionField('lzxid', 'last_zxid')),
    lastOperation: typeof lastOperation === 'string' && /^[\w-]{1,20}$/.test(lastOperation) ? lastOperation : null,
    establishedAt: Number.isNaN(establishedAt.getTime()) ? null : establishedAt,
    queued: numberFrom(field('queued', 'outstanding_requests')) ?? 0,
    received: numberFrom(field('recved', 'packets_received')) ?? 0,
    sent: numberFrom(field('sent', 'packets_sent')) ?? 0,
  }
}

/**
 * Parses a Java socket address, and returns "?" for a missing one. Examples: `/10.0.0.7:53002`, `host/10.0.0.7:53002`,
 * `/0:0:0:0:0:0:0:1:53002`, `/[0:0:0:0:0:0:0:1]:53002`.
 */
export function parseSocketAddress(value: unknown): Pick<Connection, 'address' | 'port'> {
  const text = typeof value === 'string' ? value.slice(value.lastIndexOf('/') + 1, MAX_ADDRESS_CHARS) : ''
  const match = /^\[?(.*?)\]?:(\d{1,5})$/.exec(text)
  if (match === null) return { address: text === '' ? '?' : text, port: null }
  return { address: match[1]!, port: Number(match[2]) }
}

export interface TopClient {
  readonly address: string
  readonly connections: number
}

/**
 * The address with the most connections to one client port of a member. maxClientCnxns applies to each port separately.
 * Null if the connections cannot be listed or there are none. The cost grows with their number, so call this sparingly.
 */
export async function topClient(member: ObservedMember, options: QueryOptions): Promise<TopClient | null> {
  if (member.answer === null) return null
  const { connections } = await readConnections(member, options)
  const byClient = Map.groupBy(connections, ({ address, secure }) => `${address} ${secure}`)
  const [largestGroup] = [...byClient.values()].sort((a, b) => b.length - a.length)
  return largestGroup === undefined ? null : { address: largestGroup[0]!.address, connections: largestGroup.length }
}
