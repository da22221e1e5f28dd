/*
 * Parses a membership from a list of entries:
 *
 *   entry => ID | ID ":" role | ["server."] ID "=" (line | host) | "group." ID "=" ID (":" ID)* | "weight." ID "=" N
 *
 * `line` is the value of a server.N entry. Groups and weights have the syntax of zoo.cfg.
 */

import { readEnsemble, type ServerLine } from '../config/ensemble.ts'
import { DEFAULT_PORTS } from '../config/inventory/inventory.ts'
import { ZkopsError } from '../support/errors.ts'
import { type Membership, type Role, votersOf } from './quorum.ts'

export interface ParsedMembership extends Membership {
  /** The server.N entries of the members that were given with an address. */
  readonly lines: ReadonlyMap<number, ServerLine>
}

const GROUP_OR_WEIGHT = /^(group|weight)\.(\d+)=(\d+(?::\d+)*)$/
const ID_WITH_ROLE = /^(?:server\.)?(\d+)(?::(participant|observer))?$/i
const ID_WITH_ADDRESS = /^(?:server\.)?(\d+)=(.+)$/s
const BARE_HOST = /^[^:;|[\]]+$/

/** Throws `usage` for an invalid entry, a duplicate id, groups that servers reject, or a list without voters. */
export function parseMembership(entries: readonly string[]): ParsedMembership {
  const servers = new Map<number, Role>()
  const lines = new Map<number, ServerLine>()
  const groups = new Map<number, readonly number[]>()
  const weights = new Map<number, number>()
  for (const entry of entries) {
    const groupOrWeight = GROUP_OR_WEIGHT.exec(entry)
    if (groupOrWeight !== null) {
      const [, kind, id = '', value = ''] = groupOrWeight
      if (kind === 'group') groups.set(parseId(id), value.split(':').map(parseId))
      else weights.set(parseId(id), Number(value))
      continue
    }
    const { id, role, line } = parseServerEntry(entry)
    if (servers.has(id)) throw new ZkopsError('usage', `server ${id} is listed twice in ${entries.join(',')}`)
    servers.set(id, role)
    if (line !== undefined) lines.set(id, line)
  }
  const membership = { servers, lines, groups, weights }
  checkMembership(membership, entries)
  return membership
}

function parseServerEntry(entry: string): { id: number; role: Role; line?: ServerLine } {
  const [, bareId, roleText] = ID_WITH_ROLE.exec(entry) ?? []
  if (bareId !== undefined) {
    return { id: parseId(bareId), role: roleText?.toLowerCase() === 'observer' ? 'observer' : 'participant' }
  }

  const [, idText, address = ''] = ID_WITH_ADDRESS.exec(entry) ?? []
  if (idText !== undefined) {
    const id = parseId(idText)
    const value = BARE_HOST.test(address) ? `${address}:${DEFAULT_PORTS.quorum}:${DEFAULT_PORTS.election}` : address
    // The entry is wrapped as a setting, so that the parser of zoo.cfg can read it.
    const setting = { key: `server.${id}`, value, file: entry, line: 0 }
    const line = readEnsemble([setting]).servers.get(BigInt(id))
    if (line !== undefined) return { id, role: line.role, line }
  }
  throw new ZkopsError('usage', `invalid member "${entry}": expected an id or a server.N entry`, {
    hint: 'For example: 1,2,3,4:observer or server.1=zk1:2888:3888:participant;2181',
  })
}

function parseId(text: string): number {
  const id = Number(text)
  if (Number.isSafeInteger(id)) return id
  throw new ZkopsError('usage', `invalid server id "${text}"`)
}

/** Rejects the memberships that ZooKeeper's QuorumVerifiers reject. */
function checkMembership(membership: Membership, entries: readonly string[]): void {
  const { groups, weights } = membership
  const usageError = (problem: string, hint?: string) =>
    new ZkopsError('usage', `${problem} in ${entries.join(',')}`, { hint })
  const voters = votersOf(membership)
  if (voters.length === 0) throw usageError('there is no voter')
  const groupedIds = [...groups.values()].flat()
  if (new Set(groupedIds).size < groupedIds.length) throw usageError('a server is in two groups')
  if (weights.size > 0 && groups.size === 0) throw usageError('there are weights, but no groups')
  const ungroupedId = groups.size === 0 ? undefined : voters.find((id) => !groupedIds.includes(id))
  if (ungroupedId !== undefined) throw usageError(`server ${ungroupedId} is not in any group`)
  // Only voters get a default weight (QuorumHierarchical.parse), so any other server in a group needs an explicit one.
  // Without it, the leader hits a NullPointerException, which it reports as a marshalling error.
  const unweightedId = groupedIds.find((id) => !voters.includes(id) && !weights.has(id))
  if (unweightedId === undefined) return
  const hint = `ZooKeeper rejects this. Remove the server from the group, or add weight.${unweightedId}=0.`
  throw usageError(`server ${unweightedId} is in a group, but has neither a vote nor a weight`, hint)
}

/** Names members by host if all hosts differ, and otherwise as `server.N`. */
export function memberNames(memberships: readonly ParsedMembership[]): (id: number) => string {
  const hosts = new Map<number, string>()
  for (const { lines } of memberships) {
    for (const [id, { addresses }] of lines) if (addresses[0] !== undefined) hosts.set(id, addresses[0].host)
  }
  const hasSharedHost = new Set(hosts.values()).size < hosts.size
  if (hasSharedHost) return (id) => `server.${id}`
  return (id) => hosts.get(id) ?? `server.${id}`
}
