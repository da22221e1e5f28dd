/*
 * Converts `--server ID=HOST…` to a server entry. Any valid server entry is accepted unchanged. The ports default to
 * 2888, 3888 and 2181, and the defaults increase by one for each additional member on the same host.
 */
import { ZkopsError } from '../../support/errors.ts'
import { canonicalServer, readEnsemble, type ServerLine } from '../ensemble.ts'

/** A member as the user specified it. */
export interface MemberSpec {
  /** `ID=HOST…` */
  readonly server: string
  /** Null selects the port that all members use. */
  readonly adminPort: number | null
  /** The TLS client port from the inventory. Without a host, it listens on every interface. */
  readonly secure?: { readonly host: string | null; readonly port: number } | undefined
  readonly zone?: string | null | undefined
  /** Directories that override the common ones. */
  readonly own: { readonly confDir?: string; readonly dataDir?: string; readonly logDir?: string }
}

/** Creates a member from `ID=HOST…` or from a `server.N` entry of a zoo.cfg. */
export function memberLine(line: string): MemberSpec {
  return { server: line.replace(/^\s*server\./, ''), adminPort: null, own: {} }
}

/** Splits a list of `ID=HOST` entries that are separated by commas or whitespace. */
export function splitServerList(text: string): readonly string[] {
  return text
    .replaceAll(',', ' ')
    .trim()
    .split(/\s(?=(?:server\.)?\d+=)/)
}

/**
 * Reads the values of --server, and numbers the hosts from 1 if none has an id. If only some have one, `newMembers`
 * rejects the others, because their ids would be a guess.
 */
export function parseServerFlags(values: readonly string[]): readonly MemberSpec[] {
  if (values.some((text) => text.includes('='))) return values.flatMap(splitServerList).map(memberLine)
  const hosts = values.flatMap((text) => text.match(/[^\s,]+/g) ?? [''])
  return hosts.map((host, i) => memberLine(host && `${i + 1}=${host}`))
}

export interface NewMember extends Pick<MemberSpec, 'adminPort' | 'own' | 'zone' | 'secure'> {
  readonly id: bigint
  readonly line: ServerLine
  /** The value of the server entry, with an explicit role and any client port. */
  readonly value: string
  /** That value as it was specified. */
  readonly given: string
  /** The 0-based index among the members on the same host, or null if the member is the only one. */
  readonly onHost: number | null
  /** The number of members on its host, including itself. */
  readonly hostMembers: number
}

const HOST = /^(?:\w[\w.-]*|[\da-f]*:[\da-f:.]+(?:%[\w.-]+)?)$/i
const QUORUM_PORT = 2888
const ELECTION_PORT = 3888
const CLIENT_PORT = 2181

/** Throws `usage` for an entry that no server accepts. */
export function newMembers(servers: readonly MemberSpec[]): readonly NewMember[] {
  const given = servers.map(({ server: text, ...rest }) => {
    const match = /^(\d+)=(.+)$/s.exec(text.trim())
    if (match === null) throw invalidServer(text, 'expected ID=HOST')
    return { text, id: match[1]!, value: match[2]!.trim(), host: hostOf(match[2]!.trim()), rest }
  })
  const sameHost = (host: string) => given.filter((one) => one.host === host)
  const members = given.map((one) => {
    const neighbours = sameHost(one.host)
    const portOffset = neighbours.indexOf(one)
    const value = fullLine(one.value, portOffset)
    const setting = { key: `server.${one.id}`, value, file: '--server', line: 0 }
    const line = readEnsemble([setting]).servers.get(BigInt(one.id))
    if (line === undefined) throw invalidServer(one.text, 'ZooKeeper cannot parse this entry')
    if (line.addresses.length === 0 || line.addresses.some(({ electionPort }) => electionPort === null)) {
      throw invalidServer(one.text, 'both the quorum port and the election port are required')
    }
    // Hosts are inserted into YAML and shell text without escaping.
    const invalid = [...line.addresses, line.client, line.secureClient, one.rest.secure]
      .flatMap((address) => address?.host ?? [])
      .find((host) => !HOST.test(host))
    if (invalid !== undefined) {
      const message = `invalid host "${invalid}" for server ${one.id}: expected a host name or IP address`
      const hint = 'Give each member its own id, for example --server 1=zk1 2=zk2 3=zk3.'
      throw new ZkopsError('usage', message, { hint })
    }
    const hostMembers = neighbours.length
    const onHost = hostMembers > 1 ? portOffset : null
    return { id: BigInt(one.id), line, value, given: one.value, onHost, hostMembers, ...one.rest }
  })
  const duplicate = members.find(({ id }, i) => members.findIndex((other) => other.id === id) !== i)
  if (duplicate !== undefined) throw new ZkopsError('usage', `duplicate id ${duplicate.id} in --server`)
  if (!members.some(({ line }) => line.role === 'participant')) {
    throw new ZkopsError('usage', 'the members include no voter', { hint: 'Also pass the voters with --server.' })
  }
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1))
}

/** Returns a canonical form of the membership that does not depend on the input order. */
export function membership(members: readonly NewMember[]): string {
  return members.map(({ id, line }) => `${id}=${canonicalServer(line)}`).join(' ')
}

/** Adds the default ports, role and client address. An empty client address stays omitted. */
export function fullLine(value: string, portOffset: number = 0): string {
  const [peers, ...clients] = value.split(';')
  const full = peers!.split('|').map((peer) => {
    const withPorts = /^(\[[^\]]*\]|[^:[\]]+)$/.test(peer)
      ? `${peer}:${QUORUM_PORT + portOffset}:${ELECTION_PORT + portOffset}`
      : peer
    return /:(participant|observer)$/i.test(withPorts) ? withPorts : `${withPorts}:participant`
  })
  const client = clients.length === 0 ? CLIENT_PORT + portOffset : clients.join(';')
  return `${full.join('|')};${client}`.replace(/;+$/, '')
}

/** Empties the plaintext client address. A TLS address, which 3.10 allows after it, is kept. */
export const withoutPlainPort = (entry: string): string => entry.replace(/;[^;]*|$/, ';')

function hostOf(value: string): string {
  return (/^(\[[^\]]*\]|[^:;|]*)/.exec(value)?.[0] ?? '').toLowerCase()
}

function invalidServer(text: string, reason: string): ZkopsError {
  return new ZkopsError('usage', `invalid --server "${text}": ${reason}`, {
    hint: "For example --server '1=zk1:2888:3888:participant;2181'.",
  })
}
