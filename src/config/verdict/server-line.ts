/*
 * The value of a `server.N` entry as each release line parses it (3.4: QuorumPeerConfig.parseProperties; later:
 * QuorumPeer.QuorumServer and ConfigUtils.getHostAndPort).
 *
 *   3.4    host:quorumPort[:electionPort[:role]]
 *   3.5    host:quorumPort:electionPort[:role][;[clientHost:]clientPort]
 *   3.6+   the part before ; may be several of these, joined by |
 *   3.10   the client part may be empty, and may be followed by ;[secureHost:]securePort
 *
 * A host may be an IPv6 literal in brackets.
 */
import { attempt } from '../../support/errors.ts'
import type { HostPort } from '../../support/host-port.ts'
import { checkPort, type Resolved, socketAddress } from '../java/inet.ts'
import { configError, type JavaError, javaSplit, javaTrim, parseInt32, part } from '../java/values.ts'
import type { Release } from '../release.ts'

export type Role = 'participant' | 'observer'

export interface MemberAddress {
  readonly host: string
  readonly quorumPort: number
  /** Null if a 3.4 entry omits the port. */
  readonly electionPort: number | null
}

export interface ServerSpec {
  readonly id: bigint
  /** 3.6 and later allow several. Empty if the value consists only of `|` separators. */
  readonly addresses: readonly MemberAddress[]
  readonly role: Role
  readonly roleGiven: boolean
  /** The client address, which is not resolved here. The host is `0.0.0.0` if only a port is given. */
  readonly client: HostPort | null
  /** The TLS client address, from 3.10 on. */
  readonly secureClient?: HostPort | null
}

export interface LineContext {
  readonly release: Release
  readonly lookup: (host: string) => Resolved
  /** Only the JVM flag sets this. The key in zoo.cfg has no effect. */
  readonly multiAddress: boolean
  readonly canonicalize: boolean
  /** Called for a TLS client address, for which the server configures its authentication provider. */
  readonly onSecureClient?: () => void
}

/** Throws what the server's parser throws. */
export function parseServerLine(id: bigint, value: string, context: LineContext): ServerSpec {
  return context.release.minor === 4 ? parse34(id, value) : parseSince35(id, value, context)
}

function parse34(id: bigint, value: string): ServerSpec {
  const parts = splitBracketed(value, ']:') ?? javaSplit(value, ':')
  const host = part(parts, 0)
  const quorumPort = parseInt32(part(parts, 1))
  const [, , electionText, roleText] = parts
  const electionPort = electionText === undefined ? null : parseInt32(electionText)
  const role = roleOf(roleText ?? 'participant')
  if (role === undefined) throw configError(`Unrecognised peertype: ${value}`)

  checkPort(quorumPort)
  // 3.4 treats an election port of zero or less as omitted.
  const hasElection = electionPort !== null && electionPort > 0
  if (hasElection) checkPort(electionPort)
  const addresses = [{ host, quorumPort, electionPort: hasElection ? electionPort : null }]
  return { id, addresses, role, roleGiven: roleText !== undefined, client: null }
}

/** The order of the checks is the server's, because it decides which error is reported. */
function parseSince35(id: bigint, value: string, context: LineContext): ServerSpec {
  const { minor } = context.release
  const allowsMultiple = minor >= 6
  const peerSection = part(javaSplit(value, ';'), 0)
  const peerAddresses = allowsMultiple ? javaSplit(peerSection, '|') : [peerSection]
  // 3.5 checks the form of the peer address before it reads the client address.
  if (!allowsMultiple) peerParts(peerSection, value, minor)
  const clients = clientAddresses(value, context)
  if (allowsMultiple && !context.multiAddress && peerAddresses.length > 1) {
    throw configError(`Multiple address feature is disabled, but multiple addresses were specified for sid ${id}`)
  }

  const addresses: MemberAddress[] = []
  let role: Role | undefined
  for (const address of peerAddresses) {
    const parts = peerParts(address, value, minor)
    addresses.push(memberAddress(id, parts, context))
    const [, , , roleText] = parts
    if (roleText !== undefined) role = commonRole(role, roleText, minor)
  }
  return { id, addresses, role: role ?? 'participant', roleGiven: role !== undefined, ...clients }
}

function formatError(entry: string, minor: number): JavaError {
  if (minor >= 10) return configError(entry + WRONG_FORM_310)
  return configError(entry + (minor >= 6 ? WRONG_FORM : WRONG_FORM_35))
}

/** Splits one peer address of an entry into its host, its two ports and an optional role. */
function peerParts(address: string, entry: string, minor: number): readonly string[] {
  const parts = hostAndPorts(address, minor)
  const hasExtraSection = minor < 10 && javaSplit(entry, ';').length > 2
  const hasValidLength = parts.length === 3 || parts.length === 4
  if (hasExtraSection || !hasValidLength) throw formatError(entry, minor)
  return parts
}

function memberAddress(
  id: bigint,
  parts: readonly string[],
  { release, canonicalize, lookup }: LineContext,
): MemberAddress {
  const host = parts[0]!
  const quorumPort = portOf(parts[1]!, host)
  checkPort(quorumPort)
  const electionPort = portOf(parts[2]!, host)
  checkPort(electionPort)

  const allowsEqualPorts = release.minor === 5 && release.patch < 5
  if (quorumPort === electionPort && !allowsEqualPorts) {
    throw configError(
      `Client and election port must be different! Please update the configuration file on server.${id}`,
    )
  }
  if (canonicalize && release.minor >= 7 && socketAddress(host, 0, lookup).address === null) {
    throw configError(`Unable to canonicalize address ${host} because it's not resolvable`)
  }
  return { host, quorumPort, electionPort }
}

/** Parses the role of an address, which must agree with that of the earlier addresses. */
function commonRole(earlierRole: Role | undefined, text: string, minor: number): Role {
  const role = roleOf(minor >= 6 ? javaTrim(text) : text)
  if (role === undefined) throw configError(`Unrecognised peertype: ${text}`)
  if (earlierRole !== undefined && earlierRole !== role) {
    throw configError(`Multiple addresses should have similar roles: PARTICIPANT vs ${role.toUpperCase()}`)
  }
  return role
}

/** The sections of an entry are `peer;client;secureClient`. In `zk1:2888:3888;;2281`, only the TLS port is set. */
function clientAddresses(entry: string, context: LineContext): Pick<ServerSpec, 'client' | 'secureClient'> {
  const sections = javaSplit(entry, ';')
  const allowsSecure = context.release.minor >= 10
  const hasClient = allowsSecure ? Boolean(sections[1]) : sections.length === 2
  const client = hasClient ? clientPart(sections[1]!, entry, context) : null
  if (!allowsSecure || sections.length !== 3) return { client }

  const secureClient = clientPart(sections[2]!, entry, context)
  context.onSecureClient?.()
  return { client, secureClient }
}

function clientPart(text: string, entry: string, { release }: LineContext): HostPort {
  const parts = hostAndPorts(text, release.minor)
  if (parts.length > 2) throw formatError(entry, release.minor)
  const host = parts.length === 2 ? parts[0]! : '0.0.0.0'
  // In 3.7 to 3.9, the message prints a field that is still null.
  const hostInMessage = release.minor >= 7 && release.minor <= 9 ? 'null' : host
  const port = portOf(part(parts, parts.length - 1), hostInMessage)
  checkPort(port)
  return { host, port }
}

function portOf(text: string, host: string): number {
  const port = attempt(() => parseInt32(text))
  if (port === undefined) throw configError(`Address unresolved: ${host}:${text}`)
  return port
}

/**
 * Splits an address as ConfigUtils.getHostAndPort does: `[::1]:2888:3888` gives `::1`, `2888` and `3888`. Since 3.6,
 * `[::1]` alone is a host without ports, and `[::1]:` is an error.
 */
function hostAndPorts(text: string, minor: number): readonly string[] {
  if (!text.startsWith('[')) return javaSplit(text, ':')
  if (minor === 5) return splitBracketed(text, ']:')!
  // The server assumes that the character after the bracket is a colon.
  const bracketAt = text.indexOf(']')
  if (bracketAt + ']:'.length === text.length) throw configError(`${text} doesn't have a port after colon`)
  if (bracketAt === text.length - 1) return [text.replace(/[[\]]/g, '')]
  return splitBracketed(text, ']')!
}

/** Splits `[host]:rest` into the host and the parts of the rest. Returns undefined without a leading bracket. */
function splitBracketed(text: string, close: ']' | ']:'): readonly string[] | undefined {
  if (!text.startsWith('[')) return undefined
  const at = text.indexOf(close)
  if (at < 0) throw configError(`${text} starts with '[' but has no matching ']:'`)
  return [text.slice(1, at), ...javaSplit(text.slice(at + ']:'.length), ':')]
}

function roleOf(text: string): Role | undefined {
  const role = text.toLowerCase()
  return role === 'participant' || role === 'observer' ? role : undefined
}

const WRONG_FORM =
  ' does not have the form server_config or server_config;client_config where server_config is the pipe separated list of host:port:port or host:port:port:type and client_config is port or host:port'
const WRONG_FORM_310 =
  " does not have the form server_config or server_config;client_config where server_config is the pipe separated list of host:port:port or host:port:port:type and client_config is host:clientPort;host:secureClientPort or clientPort or host:clientPort or ';secureClientPort' or ';host:secureClientPort'"
const WRONG_FORM_35 =
  ' does not have the form server_config or server_config;client_config where server_config is host:port:port or host:port:port:type and client_config is port or host:port'
