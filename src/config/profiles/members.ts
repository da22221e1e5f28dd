/*
 * Converts `--server ID=HOST…` to a server entry. Any valid server entry is accepted unchanged. The ports default to
 * 2888, 3888 and 2181, and the defaults increase by one for each additional member on the same host.
 */

import { ZkopsError } from '../../support/errors.ts'
import { canonicalServer, readEnsemble, type ServerLine } from '../ensemble.ts'
import { DEFAULT_PORTS } from '../inventory/inventory.ts'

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
  // An empty value stays empty, so that `newMembers` rejects it as it was written.
  return hosts.map((host, i) => memberLine(host === '' ? '' : `${i + 1}=${host}`))
}

export interface NewMember extends Pick<MemberSpec, 'adminPort' | 'own' | 'zone' | 'secure'> {
  readonly id: bigint
  readonly line: ServerLine
  /** The value of the server entry, with an explicit role and any client port. */
  readonly value: string
  /** The value of the server entry as the user specified it, without the added defaults. */
  readonly given: string
  /** The 0-based index among the members on the same host, or null if the member is the only one. */
  readonly onHost: number | null
  /** The number of members on its host, including itself. */
  readonly hostMembers: number
}

const HOST_NAME_OR_IP = /^(?:\w[\w.-]*|[\da-f]*:[\da-f:.]+(?:%[\w.-]+)?)$/i

/** A member whose `ID=HOST…` has been split but not yet validated. */
interface GivenMember {
  /** The whole `ID=HOST…`, for error messages. */
  readonly text: string
  readonly id: string
  /** The part after the equals sign. */
  readonly value: string
  readonly host: string
  readonly options: Omit<MemberSpec, 'server'>
}

/** Validates the members, adds the defaults and sorts them by id. Throws `usage` for an invalid entry or membership. */
export function newMembers(servers: readonly MemberSpec[]): readonly NewMember[] {
  const givenMembers = servers.map(splitMember)
  const members = givenMembers.map((member) => completeMember(member, givenMembers))

  const duplicate = members.find(({ id }, i) => members.findIndex((other) => other.id === id) !== i)
  if (duplicate !== undefined) throw new ZkopsError('usage', `duplicate id ${duplicate.id} in --server`)
  if (!members.some(({ line }) => line.role === 'participant')) {
    throw new ZkopsError('usage', 'the members include no voter', { hint: 'Also pass the voters with --server.' })
  }
  return [...members].sort((a, b) => (a.id < b.id ? -1 : 1))
}

function splitMember({ server: text, ...options }: MemberSpec): GivenMember {
  const match = /^(\d+)=(.+)$/s.exec(text.trim())
  if (match === null) throw invalidServerError(text, 'expected ID=HOST')
  const value = match[2]!.trim()
  return { text, id: match[1]!, value, host: parseFirstHost(value), options }
}

function completeMember(member: GivenMember, members: readonly GivenMember[]): NewMember {
  const membersOnHost = members.filter(({ host }) => host === member.host)
  const portOffset = membersOnHost.indexOf(member)
  const value = fullLine(member.value, portOffset)
  const line = parseEntry(member, value)
  checkHosts(member, line)

  const hostMembers = membersOnHost.length
  const onHost = hostMembers > 1 ? portOffset : null
  return { id: BigInt(member.id), line, value, given: member.value, onHost, hostMembers, ...member.options }
}

function parseEntry({ id, text }: GivenMember, value: string): ServerLine {
  const line = readEnsemble([{ key: `server.${id}`, value, file: '--server', line: 0 }]).servers.get(BigInt(id))
  if (line === undefined) throw invalidServerError(text, 'ZooKeeper cannot parse this entry')
  if (line.addresses.length === 0 || line.addresses.some(({ electionPort }) => electionPort === null)) {
    throw invalidServerError(text, 'both the quorum port and the election port are required')
  }
  return line
}

/** Rejects anything but a host name or IP address, because hosts are inserted into YAML and shell text unescaped. */
function checkHosts({ id, options }: GivenMember, line: ServerLine): void {
  const invalidHost = [...line.addresses, line.client, line.secureClient, options.secure]
    .flatMap((address) => address?.host ?? [])
    .find((host) => !HOST_NAME_OR_IP.test(host))
  if (invalidHost === undefined) return
  const message = `invalid host "${invalidHost}" for server ${id}: expected a host name or IP address`
  const hint = 'Give each member its own id, for example --server 1=zk1 2=zk2 3=zk3.'
  throw new ZkopsError('usage', message, { hint })
}

/** Returns a canonical text of the membership. `newMembers` sorts by id, so the order of the flags has no effect. */
export function membership(members: readonly NewMember[]): string {
  return members.map(({ id, line }) => `${id}=${canonicalServer(line)}`).join(' ')
}

/** Adds the default ports, role and client address. An empty client address stays omitted. */
export function fullLine(value: string, portOffset: number = 0): string {
  // An entry has the form PEER[|PEER…][;CLIENT[;TLS_CLIENT]].
  const [peers, ...clients] = value.split(';')
  const defaultPorts = `${DEFAULT_PORTS.quorum + portOffset}:${DEFAULT_PORTS.election + portOffset}`
  const completePeers = peers!.split('|').map((peer) => {
    const isBareHost = /^(\[[^\]]*\]|[^:[\]]+)$/.test(peer)
    const withPorts = isBareHost ? `${peer}:${defaultPorts}` : peer
    return /:(participant|observer)$/i.test(withPorts) ? withPorts : `${withPorts}:participant`
  })
  const client = clients.length === 0 ? DEFAULT_PORTS.client + portOffset : clients.join(';')
  return `${completePeers.join('|')};${client}`.replace(/;+$/, '')
}

/** Empties the plaintext client address. A TLS address, which 3.10 allows after it, is kept. */
export const withoutPlainPort = (entry: string): string => entry.replace(/;[^;]*|$/, ';')

function parseFirstHost(value: string): string {
  return (/^(\[[^\]]*\]|[^:;|]*)/.exec(value)?.[0] ?? '').toLowerCase()
}

function invalidServerError(text: string, reason: string): ZkopsError {
  return new ZkopsError('usage', `invalid --server "${text}": ${reason}`, {
    hint: "For example --server '1=zk1:2888:3888:participant;2181'.",
  })
}
