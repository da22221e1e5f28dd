/*
 * Refuses dangerous requests before anything is sent. ZooKeeper accepts most of them: it silently replaces an existing
 * entry, ignores the removal of an unknown id, and adds servers that are not running.
 */

import { canonicalServer, type ServerLine } from '../../../config/ensemble.ts'
import { unreachableLoopback } from '../../../config/topology.ts'
import { votersOf } from '../../../quorum/quorum.ts'
import { type Refusal, refusal as refuse } from '../../../support/change.ts'
import type { ACCEPTABLE_RISKS } from '../../../support/reconfig-risks.ts'
import { call } from '../../../support/shell-words.ts'
import { type CurrentState, isHierarchical, linesOf } from '../observe/current-state.ts'
import { type DesiredChange, joinerLines, linesIn, movedEntries } from './wanted.ts'

export type Acceptable = (typeof ACCEPTABLE_RISKS)[number]
export type Accepted = ReadonlySet<Acceptable>

/** A session id has one byte for the id of its server. */
export const MAX_SERVER_ID = 255

const LOOKING_ADVICE =
  'if it has only just started, retry. Otherwise check that it has reconfigEnabled=true and standaloneEnabled=false, and check its log for a wrong server list, a blocked port, or a failed quorum TLS or SASL login'

/** Checks the request itself, independently of the path. */
export function refusedRequest(
  wanted: DesiredChange,
  currentState: CurrentState,
  accept: Accepted,
): Refusal | undefined {
  const { membership } = currentState
  if (isHierarchical(membership) && !keepsGroupsComplete(wanted, membership)) {
    const why = 'the ensemble uses hierarchical quorums, so every voter must be in a group'
    return refuse('groups', `${why}. Apply the complete membership instead: see "zkops reconfig apply --help"`)
  }
  for (const id of namedIds(wanted)) {
    if (!membership.servers.has(id)) {
      const memberIds = [...membership.servers.keys()].join(', ')
      return refuse(
        'unknown-id',
        `server ${id} is not a member (members: ${memberIds}). ZooKeeper would report success without changing anything`,
      )
    }
  }
  return refusedNewEntries(wanted, currentState, accept) ?? refusedMovedEntries(wanted, currentState, accept)
}

function refusedNewEntries(wanted: DesiredChange, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  // An add or a replace must not name a member, so all its entries are checked.
  const mustAllBeNew = wanted.kind === 'add' || wanted.kind === 'replace'
  const newLines = mustAllBeNew ? linesIn(wanted, currentState) : joinerLines(wanted, currentState)
  for (const [id, line] of newLines) {
    const mayOmitClient =
      accept.has('no-client-part') || currentState.tlsOnly === true || currentState.returning?.has(id) === true
    const entryRefusal =
      refusedId(id, line, currentState, accept) ??
      refusedEntry(id, line, mayOmitClient) ??
      refusedJoiner(id, line, currentState)
    if (entryRefusal !== undefined) return entryRefusal
  }
  return undefined
}

function refusedMovedEntries(wanted: DesiredChange, currentState: CurrentState, accept: Accepted): Refusal | undefined {
  const { membership } = currentState
  for (const [id, line] of movedEntries(wanted, currentState)) {
    // A member whose entry has no client address already takes its port from zoo.cfg.
    const mayOmitClient = accept.has('no-client-part') || membership.lines.get(id)?.client === null
    const entryRefusal = refusedEntry(id, line, mayOmitClient)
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
  // These two state the complete membership, including its groups.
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
  const currentLine = membership.lines.get(id)
  if (currentLine !== undefined) {
    const isSameEntry = canonicalServer(currentLine) === canonicalServer(line)
    const what = isSameEntry ? 'with the same entry' : 'with a different entry, which would be silently replaced'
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

function refusedJoiner(id: number, line: ServerLine, state: CurrentState): Refusal | undefined {
  const { seen, membership, inContainers } = state
  const member = seen.get(id)
  if (member === undefined || !member.runs) {
    const why = member === undefined ? 'was not found' : 'is not running'
    const joiner = call('zkops', 'config', 'joiner', '--id', `${id}`, '--server', canonicalServer(line))
    const advice = inContainers
      ? 'Start its container first, with empty volumes, and a server list of the members and itself'
      : `Pass --install, or start it first; "${joiner}" generates its files`
    return refuse(
      'joiner-down',
      `server ${id} ${why}: ZooKeeper would add it anyway, and it would count as a failed member. ${advice}`,
    )
  }
  if (member.connectedAs === null) {
    const loopbackEntry = unreachableLoopback([...membership.lines.values(), line])
    const cause =
      loopbackEntry == null
        ? LOOKING_ADVICE
        : `server.${loopbackEntry.id} has a loopback host, which servers on other hosts cannot connect to`
    return refuse('joiner-behind', `server ${id} has not found the leader: ${cause}`)
  }
  if (!member.synced) {
    return refuse('joiner-behind', `server ${id} is not in sync with the leader: wait for the broadcast phase`)
  }
  return undefined
}

/**
 * Rejects entries that would cause BadArguments or hide the member from clients. The client address, which follows the
 * semicolon in `zk4:2888:3888;2181`, may be omitted if zoo.cfg sets the client port.
 */
function refusedEntry(id: number, line: ServerLine, mayOmitClient: boolean): Refusal | undefined {
  if (line.addresses.some(({ electionPort }) => electionPort === null)) {
    return refuse('no-election-port', `server.${id} has no election port: write host:quorum:election;client`)
  }
  const hasClientAddress = line.client != null || line.secureClient != null
  if (!hasClientAddress && !mayOmitClient) {
    return refuse(
      'no-client-part',
      `server.${id} has no client address: add ;clientPort (in quotes, or the shell ends the command there). If its zoo.cfg sets clientPort or secureClientPort, pass --accept no-client-part`,
    )
  }
  return undefined
}
