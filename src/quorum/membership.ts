/*
 * Parses a membership from a list of entries:
 *
 *   entry => ID | ID ":" role | ["server."] ID "=" (line | host) | "group." ID "=" ID (":" ID)* | "weight." ID "=" N
 *
 * `line` is the value of a server.N entry. Groups and weights have the syntax of zoo.cfg.
 */
import { readEnsemble, type ServerLine } from '../config/ensemble.ts'
import { ZkopsError } from '../support/errors.ts'
import type { Membership, Role } from './quorum.ts'

export interface ParsedMembership extends Membership {
  /** The server.N entries of the members that were given with an address. */
  readonly lines: ReadonlyMap<number, ServerLine>
}

/** Throws `usage` for an invalid entry, a duplicate id, groups that servers reject, or a list without voters. */
export function parseMembership(entries: readonly string[]): ParsedMembership {
  const servers = new Map<number, Role>()
  const lines = new Map<number, ServerLine>()
  const groups = new Map<number, readonly number[]>()
  const weights = new Map<number, number>()
  for (const entry of entries) {
    const grouping = /^(group|weight)\.(\d+)=(\d+(?::\d+)*)$/.exec(entry)
    if (grouping !== null) {
      const [, kind, id, value] = grouping as unknown as [string, string, string, string]
      if (kind === 'group') groups.set(idOf(id), value.split(':').map(idOf))
      else weights.set(idOf(id), Number(value))
      continue
    }
    const { id, role, line } = serverEntry(entry)
    if (servers.has(id)) throw new ZkopsError('usage', `server ${id} is listed twice in ${entries.join(',')}`)
    servers.set(id, role)
    if (line !== undefined) lines.set(id, line)
  }
  const membership = { servers, lines, groups, weights }
  checkMembership(membership, entries)
  return membership
}

function serverEntry(entry: string): { id: number; role: Role; line?: ServerLine } {
  const bare = /^(?:server\.)?(\d+)(?::(participant|observer))?$/i.exec(entry)
  if (bare !== null) return { id: idOf(bare[1]!), role: (bare[2]?.toLowerCase() ?? 'participant') as Role }
  const given = /^(?:server\.)?(\d+)=(.+)$/s.exec(entry)
  if (given !== null) {
    const id = idOf(given[1]!)
    const value = /^[^:;|[\]]+$/.test(given[2]!) ? `${given[2]}:2888:3888` : given[2]!
    const setting = { key: `server.${id}`, value, file: entry, line: 0 }
    const line = readEnsemble([setting]).servers.get(BigInt(id))
    if (line !== undefined) return { id, role: line.role, line }
  }
  throw new ZkopsError('usage', `invalid member "${entry}": expected an id or a server.N entry`, {
    hint: 'For example: 1,2,3,4:observer or server.1=zk1:2888:3888:participant;2181',
  })
}

function idOf(text: string): number {
  const id = Number(text)
  if (Number.isSafeInteger(id)) return id
  throw new ZkopsError('usage', `invalid server id "${text}"`)
}

/** Rejects the memberships that ZooKeeper's QuorumVerifiers reject. */
function checkMembership({ servers, groups, weights }: Membership, entries: readonly string[]): void {
  const invalid = (problem: string, hint?: string) =>
    new ZkopsError('usage', `${problem} in ${entries.join(',')}`, { hint })
  const voters = [...servers].filter(([, role]) => role === 'participant').map(([id]) => id)
  if (voters.length === 0) throw invalid('there is no voter')
  const grouped = [...groups.values()].flat()
  if (new Set(grouped).size < grouped.length) throw invalid('a server is in two groups')
  if (weights.size > 0 && groups.size === 0) throw invalid('there are weights, but no groups')
  const outside = groups.size === 0 ? undefined : voters.find((id) => !grouped.includes(id))
  if (outside !== undefined) throw invalid(`server ${outside} is not in any group`)
  // Only voters get a default weight (QuorumHierarchical.parse). The leader reports the resulting NullPointerException
  // as a marshalling error.
  const unweighted = grouped.find((id) => !voters.includes(id) && !weights.has(id))
  if (unweighted === undefined) return
  const hint = `ZooKeeper rejects this. Remove the server from the group, or add weight.${unweighted}=0.`
  throw invalid(`server ${unweighted} is in a group, but has neither a vote nor a weight`, hint)
}

/** Names members by host if all hosts differ, and otherwise as `server.N`. */
export function memberNames(memberships: readonly ParsedMembership[]): (id: number) => string {
  const hosts = new Map<number, string>()
  for (const { lines } of memberships) {
    for (const [id, { addresses }] of lines) if (addresses[0] !== undefined) hosts.set(id, addresses[0].host)
  }
  const shared = new Set(hosts.values()).size < hosts.size
  return (id) => (shared ? undefined : hosts.get(id)) ?? `server.${id}`
}
