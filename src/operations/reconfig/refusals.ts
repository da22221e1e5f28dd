/*
 * Refuses dangerous requests before anything is sent. ZooKeeper accepts most of them: it silently replaces an existing
 * entry, ignores the removal of an unknown id, and adds servers that are not running.
 */

import { canonicalServer, normalizeHost, type ServerLine } from '../../config/ensemble.ts'
import { unreachableLoopback } from '../../config/topology.ts'
import type { ParsedMembership } from '../../quorum/membership.ts'
import { membersOf, quorumSystem, universeOf, votersOf } from '../../quorum/quorum.ts'
import { type Refusal, refusal as refuse } from '../../support/change.ts'
import type { ACCEPTABLE_RISKS } from '../../support/reconfig-risks.ts'
import { type CurrentState, isHierarchical, leaderOf, lineOf, linesOf } from './current-state.ts'
import { type DesiredChange, isMoved, joinerLines, linesIn, movedEntries, type Path } from './wanted.ts'

export type Acceptable = (typeof ACCEPTABLE_RISKS)[number]
export type Accepted = ReadonlySet<Acceptable>

/** A session id has one byte for the id of its server. */
export const MAX_SERVER_ID = 255

const LOOKING_ADVICE = 'check its log for a wrong server list, a blocked port, or a failed quorum TLS or SASL login'

/** Checks the request itself, independently of the path. */
export function refusedRequest(
  wanted: DesiredChange,
  currentState: CurrentState,
  accept: Accepted,
): Refusal | undefined {
  const { membership } = currentState
  if (isHierarchical(membership) && !keepsGroupsComplete(wanted, membership)) {
    const why = 'the ensemble uses hierarchical quorums, so every voter must be in a group'
    return refuse('groups', `${why}: pass the complete membership to zkops reconfig apply`)
  }
  for (const id of namedIds(wanted)) {
    if (!membership.servers.has(id)) {
      const known = [...membership.servers.keys()].join(', ')
      return refuse(
        'unknown-id',
        `server ${id} is not a member (members: ${known}). ZooKeeper would report success without changing anything`,
      )
    }
  }
  return refusedNewEntries(wanted, currentState, accept) ?? refusedMovedEntries(wanted, currentState, accept)
}

function refusedNewEntries(wanted: DesiredChange, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  // An add or a replace must not name a member, so all its entries are checked.
  const newLines = wanted.kind === 'add' || wanted.kind === 'replace' ? linesIn : joinerLines
  for (const [id, line] of newLines(wanted, currentState)) {
    const hasPort =
      accept.has('no-client-part') || currentState.tlsOnly === true || currentState.returning?.has(id) === true
    const entryRefusal =
      refusedId(id, line, currentState, accept) ??
      refusedEntry(id, line, hasPort) ??
      refusedJoiner(id, line, currentState)
    if (entryRefusal !== undefined) return entryRefusal
  }
  return undefined
}

function refusedMovedEntries(wanted: DesiredChange, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  const { membership } = currentState
  for (const [id, line] of movedEntries(wanted, currentState)) {
    const hasPort = accept.has('no-client-part') || membership.lines.get(id)?.client === null
    const entryRefusal = refusedEntry(id, line, hasPort)
    if (entryRefusal !== undefined) return entryRefusal
  }
  return undefined
}

/** Whether every voter still belongs to a group after the request. */
function keepsGroupsComplete(wanted: DesiredChange, membership: CurrentState['membership']): boolean {
  // Observers belong to no group.
  if (wanted.kind === 'add') return [...linesOf(wanted.servers).values()].every(({ role }) => role === 'observer')
  if (wanted.kind === 'remove') return wanted.ids.every((id) => membership.servers.get(id) === 'observer')
  if (wanted.kind === 'scale') return wanted.voters <= votersOf(membership).length
  return wanted.kind === 'apply' || wanted.kind === 'resume'
}

/** The ids in the request that must already be members. */
function namedIds(wanted: DesiredChange): readonly number[] {
  if (wanted.kind === 'remove') return wanted.ids
  if (wanted.kind === 'address') return [...linesOf([wanted.server]).keys()]
  return wanted.kind === 'replace' || wanted.kind === 'role' ? [wanted.id] : []
}

function refusedId(
  id: number,
  line: ServerLine,
  { membership, retired }: CurrentState,
  accept: Accepted,
): Refusal | undefined {
  const old = membership.lines.get(id)
  if (old !== undefined) {
    const same = canonicalServer(old) === canonicalServer(line)
    const what = same ? 'with the same entry' : 'with a different entry, which would be silently replaced'
    return refuse('member', `server ${id} is already a member, ${what}. Use reconfig address or reconfig role`)
  }
  if (retired.has(id) && !accept.has('reused-id')) {
    return refuse(
      'reused-id',
      `the id ${id} was used before: a backup or a disk of that server could vote under it. Choose a new id, or pass --accept reused-id`,
    )
  }
  if (id < 1 || id > MAX_SERVER_ID) return refuse('id', `invalid server id ${id}: expected 1 to ${MAX_SERVER_ID}`)
  return undefined
}

function refusedJoiner(id: number, line: ServerLine, { seen, membership }: CurrentState): Refusal | undefined {
  const member = seen.get(id)
  if (member === undefined || !member.runs) {
    const why = member === undefined ? 'was not found' : 'is not running'
    return refuse(
      'joiner-down',
      `server ${id} ${why}: ZooKeeper would add it anyway, and it would count as a failed member. Pass --install, or start it first; "zkops config joiner" generates its files`,
    )
  }
  if (member.connectedAs === null) {
    const local = unreachableLoopback([...membership.lines.values(), line])
    const cause = local && `server.${local.id} has a loopback host, which servers on other hosts cannot connect to`
    return refuse('joiner-behind', `server ${id} has not found the leader: ${cause ?? LOOKING_ADVICE}`)
  }
  if (!member.synced) {
    return refuse('joiner-behind', `server ${id} is not in sync with the leader: wait for the broadcast phase`)
  }
  return undefined
}

/**
 * Rejects entries that would cause BadArguments or hide the member from clients. `hasPort` is true if zoo.cfg sets the
 * client port.
 */
function refusedEntry(id: number, line: ServerLine, hasPort: boolean): Refusal | undefined {
  if (line.addresses.some(({ electionPort }) => electionPort === null)) {
    return refuse('no-election-port', `server.${id} has no election port: write host:quorum:election;client`)
  }
  if ((line.client ?? line.secureClient) == null && !hasPort) {
    return refuse(
      'no-client-part',
      `server.${id} has no client address: add ;clientPort (in quotes, or the shell ends the command there). If its zoo.cfg sets clientPort or secureClientPort, pass --accept no-client-part`,
    )
  }
  return undefined
}

/** Refuses a new or moved server that shares an address with another, unless the same request removes the other. */
function refusedAddress(before: ParsedMembership, { lines }: ParsedMembership): Refusal | undefined {
  for (const [id, { addresses }] of lines) {
    const old = before.lines.get(id)
    if (old !== undefined && !isMoved(old, lines.get(id)!)) continue
    const own = new Set(addresses.flatMap(portsOf))
    for (const [other, { addresses: others }] of lines) {
      const shared = other === id ? undefined : others.find((address) => portsOf(address).some((port) => own.has(port)))
      if (shared === undefined) continue
      return refuse('shared-address', `server ${id} would have an address of server ${other}, ${shared.host}`)
    }
  }
  return undefined
}

const portsOf = ({ host, quorumPort, electionPort }: ServerLine['addresses'][number]): readonly string[] =>
  [quorumPort, electionPort].map((port) => `${normalizeHost(host)}:${port}`)

function quorumAddresses({ lines }: ParsedMembership, id: number): string | undefined {
  const addresses = lines.get(id)?.addresses.map((address) => portsOf(address)[0])
  return addresses?.sort().join()
}

/** Checks each membership on the path. */
export function refusedPath(path: Path, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  const { membership } = currentState
  const before = votersOf(membership).length
  for (const [i, step] of path.entries()) {
    const previous = path[i - 1] ?? membership
    const refused = refusedAddress(previous, step) ?? refusedHandover(previous, step, currentState)
    if (refused !== undefined) return refused

    const isLast = i === path.length - 1
    const reachesTwoVoters = votersOf(step).length === 2 && before !== 2 && !isHierarchical(step)
    const growsToTwo = isLast && before < 2
    if (!reachesTwoVoters || growsToTwo || accept.has('two-voters')) continue
    const where = isLast ? 'there would be two voters' : 'an intermediate step would have two voters'
    return refuse(
      'two-voters',
      `${where}: the loss of either stops the ensemble. To allow that, pass --accept two-voters`,
      {
        step: i + 1,
        voters: votersOf(step).join(', '),
      },
    )
  }
  return accept.has('leader') ? undefined : refusedLeader(path, currentState)
}

/**
 * A leader whose quorum address changes hands over to another voter that has acknowledged the change. If it is a quorum
 * by itself, it waits for none: Leader.getDesignatedLeader throws, and the server repeats its election without end.
 */
function refusedHandover(before: ParsedMembership, after: ParsedMembership, state: CurrentState): Refusal | undefined {
  const leader = leaderOf(state)
  if (leader === undefined) return undefined
  const from = quorumAddresses(before, leader)
  const to = quorumAddresses(after, leader)
  if (from === undefined || to === undefined || from === to) return undefined
  const universe = universeOf([after])
  if (!quorumSystem(after, universe).isQuorum(membersOf(universe, [leader]))) return undefined
  const servers = after.servers.size === 1 ? 'the server' : 'all members'
  const steps = [
    `1. Make sure that "zkops health check${state.flags ?? ''}" reports no error.`,
    `2. Stop ${servers}.`,
    `3. On ${servers}, set "${lineOf(after, leader)}" in the file that dynamicConfigFile in zoo.cfg names.`,
    `4. Start ${servers}, and update zkops.yaml`,
  ]
  const why = `server ${leader} is a quorum by itself, so no member would take over, and ZooKeeper would stop serving`
  return refuse('no-successor', `${why}. Move it during an outage instead: ${steps.join(' ')}`)
}

/** Describes a change to the leader's entry that makes it hand over. A new client address does not. */
function handoverCause(leader: number, before: ParsedMembership, after: ParsedMembership): string | undefined {
  const old = before.lines.get(leader)
  const line = after.lines.get(leader)
  if (line === undefined) return 'removed'
  if (after.servers.get(leader) === 'observer') return 'demoted to observer'
  return isMoved(old && { ...old, client: null }, { ...line, client: null }) ? 'moved' : undefined
}

function refusedLeader(path: Path, currentState: CurrentState): Refusal | undefined {
  const leader = leaderOf(currentState)
  const last = path.at(-1)
  if (leader === undefined || last === undefined) return undefined
  const what = handoverCause(leader, currentState.membership, last)
  if (what === undefined) return undefined
  const why = `server ${leader} is the leader and would be ${what}: the leadership handover disconnects its clients and this request`
  return refuse(
    'leader',
    `${why}. Restart it first with zkops roll restart so that another member leads, or pass --accept leader`,
  )
}
