/*
 * config  => line*                                                   QuorumMaj.toString, QuorumHierarchical.toString
 *   line    => 'server.' id '=' address ('|' address)* [';' client]
 *            | 'group.' gid '=' id (':' id)*
 *            | 'weight.' id '=' weight
 *            | 'version=' hex
 *   address => host ':' quorumPort ':' electionPort [':' role]        the role follows the last address
 *   client  => [host ':'] port
 *   host    => name | IPv4 | '[' IPv6 ']'
 */
import { hex64 } from '../../support/bigint.ts'
import { printableText } from './text.ts'
import type { ConfigAddress, ConfigMember, Decoded } from './types.ts'

const CONFIG_PATH = '/zookeeper/config'
const LINE = /^(?:(server|group|weight)\.(\d{1,10})|version) *= *(.*)$/
const ADDRESS = /^(\[[^\]]*\]|[^:]+):(\d{1,5}):(\d{1,5})(?::(participant|observer))?$/i
const CLIENT = /^(?:(\[[^\]]*\]|[^:]*):)?(\d{1,5})$/

const NO_CLIENT = { clientAddress: null, clientPort: null }

interface Config {
  readonly members: ConfigMember[]
  /** Both maps are keyed by server id. */
  readonly groups: Map<number, number>
  readonly weights: Map<number, number>
  version: string | null
}

/** Decodes the membership in /zookeeper/config. Null for any other path, and for a malformed or empty membership. */
export function readZookeeperConfig(path: string, bytes: Uint8Array): Decoded | null {
  const text = path === CONFIG_PATH ? printableText(bytes) : null
  if (text === null) return null

  const config: Config = { members: [], groups: new Map(), weights: new Map(), version: null }
  for (const rawLine of text.split('\n')) {
    const line = rawLine.trim()
    if (line !== '' && !addLine(config, line)) return null
  }
  if (config.members.length === 0) return null

  const members = config.members.map((member) => withGroup(member, config))
  return { kind: 'zookeeper-config', members, version: config.version }
}

/** Returns false for a malformed line. */
function addLine(config: Config, line: string): boolean {
  const [, key, idText, value] = LINE.exec(line) ?? []
  if (value === undefined) return false
  const id = Number(idText)
  switch (key) {
    case 'server': {
      const member = parseMember(id, value)
      if (member === null) return false
      config.members.push(member)
      return true
    }
    case 'group':
      if (!/^\d+(:\d+)*$/.test(value)) return false
      for (const serverId of value.split(':')) config.groups.set(Number(serverId), id)
      return true
    case 'weight':
      if (!/^\d{1,10}$/.test(value)) return false
      config.weights.set(id, Number(value))
      return true
    default:
      // Only the version line has no key with an id.
      if (!/^[0-9a-f]{1,16}$/i.test(value)) return false
      config.version = hex64(BigInt(`0x${value}`))
      return true
  }
}

function parseMember(id: number, value: string): ConfigMember | null {
  const [addressList, clientText, ...extraParts] = value.split(';')
  const addresses = addressList!.split('|').map(parseAddress)
  const client = clientText === undefined ? NO_CLIENT : parseClient(clientText)
  if (extraParts.length > 0 || client === null || !addresses.every((address) => address !== null)) return null

  const endpoints = addresses.map(({ endpoint }) => endpoint)
  const declaredRole = addresses.find((address) => address.role !== undefined)?.role
  const role = declaredRole === 'observer' ? 'observer' : 'participant'
  const member: ConfigMember = { id, ...endpoints[0]!, role, ...client }
  return endpoints.length > 1 ? { ...member, addresses: endpoints } : member
}

function parseAddress(text: string): { readonly endpoint: ConfigAddress; readonly role: string | undefined } | null {
  const match = ADDRESS.exec(text.trim())
  if (match === null) return null
  const [, host, quorumPort, electionPort, role] = match
  const endpoint = { host: stripBrackets(host!), quorumPort: Number(quorumPort), electionPort: Number(electionPort) }
  return { endpoint, role: role?.toLowerCase() }
}

function parseClient(text: string): Pick<ConfigMember, 'clientAddress' | 'clientPort'> | null {
  const match = CLIENT.exec(text.trim())
  if (match === null) return null
  const [, host, port] = match
  return { clientAddress: stripBrackets(host || '0.0.0.0'), clientPort: Number(port) }
}

function stripBrackets(host: string): string {
  return host.startsWith('[') ? host.slice(1, -1) : host
}

/** Adds the group and weight of a hierarchical quorum. A member without a weight line has the weight 1. */
function withGroup(member: ConfigMember, { groups, weights }: Config): ConfigMember {
  const group = groups.get(member.id)
  return group === undefined ? member : { ...member, group, weight: weights.get(member.id) ?? 1 }
}
