/*
 * Derives sequences of memberships from a request. Where there is a choice, the shortest is tried first, and the first
 * one that survives every failure is taken.
 *
 *   add, remove, replace   one request
 *   role                   one request; if the commit needs the observer's own vote, remove it, then add it as a voter
 *   address                one request
 *   resume                 as originally planned
 *   apply, scale           one request; otherwise each address (the leader's last), then one server at a time
 */

import { canonicalServer, type ServerLine } from '../../../config/ensemble.ts'
import { type ParsedMembership, parseMembership } from '../../../quorum/membership.ts'
import { oneByOne } from '../../../quorum/one-by-one.ts'
import { type Role, votersOf } from '../../../quorum/quorum.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { type CurrentState, isHierarchical, leaderOf, linesOf, withEntries } from '../observe/current-state.ts'

export type DesiredChange =
  /** Entries of the form `server.N=…`. */
  | { readonly kind: 'add'; readonly servers: readonly string[] }
  | { readonly kind: 'remove'; readonly ids: readonly number[] }
  | { readonly kind: 'replace'; readonly id: number; readonly by: string }
  | { readonly kind: 'role'; readonly id: number; readonly role: Role }
  | { readonly kind: 'address'; readonly server: string }
  /** The server.N entries, groups and weights. */
  | { readonly kind: 'apply'; readonly entries: readonly string[] }
  /** Scales to N voters. Joiners are added in the given order. The highest ids are removed first, the leader last. */
  | { readonly kind: 'scale'; readonly voters: number; readonly joiners: readonly string[] }
  /** The memberships of an earlier plan, in order. */
  | { readonly kind: 'resume'; readonly memberships: readonly (readonly string[])[] }

/** The membership after each request of a change, in order. The current membership is not included. */
export type Path = readonly ParsedMembership[]

/** Throws `usage` for an invalid entry. */
export function pathsOf(wanted: DesiredChange, currentState: CurrentState): readonly Path[] {
  const { membership } = currentState
  switch (wanted.kind) {
    case 'add':
    case 'replace':
    case 'remove':
    case 'address': {
      const leaving = leavingOf(wanted)
      const staying = [...membership.lines].filter(([id]) => !leaving.includes(id))
      return [[withEntries(membership, new Map([...staying, ...linesOf(joiningOf(wanted))]))]]
    }
    case 'role':
      return rolePaths(wanted.id, wanted.role, membership)
    case 'apply':
      return bulkPaths(currentState, parseMembership(wanted.entries))
    case 'scale':
      return bulkPaths(currentState, scaledMembership(wanted.voters, wanted.joiners, currentState))
    case 'resume':
      return [wanted.memberships.map(parseMembership)]
  }
}

function leavingOf(wanted: DesiredChange): readonly number[] {
  if (wanted.kind === 'remove') return wanted.ids
  return wanted.kind === 'replace' ? [wanted.id] : []
}

function joiningOf(wanted: DesiredChange): readonly string[] {
  if (wanted.kind === 'add') return wanted.servers
  if (wanted.kind === 'replace') return [wanted.by]
  return wanted.kind === 'address' ? [wanted.server] : []
}

/** The entries of the servers that are not members yet. */
export function joinerLines(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  return new Map([...linesIn(wanted, currentState)].filter(([id]) => !currentState.membership.servers.has(id)))
}

/** The entries of members whose addresses or ports change. */
export function movedEntries(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  const { lines } = currentState.membership
  return new Map([...linesIn(wanted, currentState)].filter(([id, line]) => isMoved(lines.get(id), line)))
}

/** The entries that a request names. For apply, scale and resume, these are all entries of the final membership. */
export function linesIn(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  switch (wanted.kind) {
    case 'apply':
      return parseMembership(wanted.entries).lines
    case 'scale':
      return scaledMembership(wanted.voters, wanted.joiners, currentState).lines
    case 'resume':
      return parseMembership(wanted.memberships.at(-1)!).lines
    default:
      return linesOf(joiningOf(wanted))
  }
}

function rolePaths(id: number, role: Role, membership: ParsedMembership): readonly Path[] {
  const line = membership.lines.get(id)
  if (line === undefined) return []
  const direct = withEntries(membership, new Map(membership.lines).set(id, { ...line, role, roleGiven: true }))
  if (role === 'observer') return [[direct]]
  // An observer cannot vote for its own promotion. The second path removes it first, and then adds it as a voter.
  const otherLines = new Map(membership.lines)
  otherLines.delete(id)
  return [[direct], [withEntries(membership, otherLines), direct]]
}

function withLeaderLast(ids: readonly number[], leader: number | undefined): readonly number[] {
  return [...ids.filter((id) => id !== leader), ...ids.filter((id) => id === leader)]
}

function scaledMembership(voters: number, joiners: readonly string[], currentState: CurrentState): ParsedMembership {
  const { membership } = currentState
  const lines = new Map(membership.lines)
  const leader = leaderOf(currentState)
  const removalOrder = withLeaderLast(
    votersOf(membership).toSorted((a, b) => b - a),
    leader,
  )
  const surplusCount = Math.max(0, removalOrder.length - voters)
  for (const id of removalOrder.slice(0, surplusCount)) lines.delete(id)

  const missingCount = voters - removalOrder.length
  const candidates = [...linesOf(joiners)].filter(([, { role }]) => role === 'participant')
  const added = candidates.slice(0, Math.max(0, missingCount))
  if (missingCount > added.length) {
    const what = missingCount === 1 ? '1 more voter is' : `${missingCount} more voters are`
    throw new ZkopsError('usage', `${what} needed, but the joiners provide ${added.length || 'none'}`, {
      hint: "Pass them in --with 'server.5=zk5:2888:3888;2181', and --install unless they are running and in sync.",
    })
  }
  for (const [id, line] of added) lines.set(id, line)
  return withEntries(membership, lines)
}

/** Both paths first move one address at a time. The first then changes the rest at once, and the second server by server. */
function bulkPaths(currentState: CurrentState, to: ParsedMembership): readonly Path[] {
  const { membership } = currentState
  const movedIds = [...to.lines].filter(([id, line]) => isMoved(membership.lines.get(id), line)).map(([id]) => id)
  if (isHierarchical(membership) || isHierarchical(to)) return [[to]]
  const leader = leaderOf(currentState)
  const order = withLeaderLast(
    movedIds.toSorted((a, b) => a - b),
    leader,
  )

  // A moved server keeps its role until all moves are done.
  const moves: ParsedMembership[] = []
  let afterMoves = membership
  for (const id of order) {
    const line = { ...to.lines.get(id)!, role: afterMoves.lines.get(id)!.role }
    afterMoves = withEntries(afterMoves, new Map(afterMoves.lines).set(id, line))
    moves.push(afterMoves)
  }

  // `oneByOne` returns only ids and roles, so the addresses are added here.
  const lines = new Map([...afterMoves.lines, ...to.lines])
  const stepwise = oneByOne(afterMoves, to).map((servers) =>
    withEntries(afterMoves, new Map([...servers].map(([id, role]) => [id, { ...lines.get(id)!, role }]))),
  )
  const atOnce = stepwise.length === 0 ? [] : [to]
  return [
    [...moves, ...atOnce],
    [...moves, ...stepwise],
  ]
}

/** Whether the hosts or ports differ. The role is ignored. */
export function isMoved(old: ServerLine | undefined, line: ServerLine): boolean {
  return old !== undefined && canonicalServer({ ...old, role: line.role }) !== canonicalServer(line)
}
