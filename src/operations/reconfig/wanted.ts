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

import { canonicalServer, type ServerLine } from '../../config/ensemble.ts'
import { type ParsedMembership, parseMembership } from '../../quorum/membership.ts'
import { oneByOne } from '../../quorum/one-by-one.ts'
import { type Role, votersOf } from '../../quorum/quorum.ts'
import { ZkopsError } from '../../support/errors.ts'
import {
  type CurrentState,
  entriesOf,
  isHierarchical,
  leaderOf,
  lineOf,
  linesOf,
  withEntries,
} from './current-state.ts'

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

export type Path = readonly ParsedMembership[]

/** Throws `usage` for an invalid entry. */
export function pathsOf(wanted: DesiredChange, currentState: CurrentState): readonly Path[] {
  const { membership } = currentState
  const { lines } = membership
  switch (wanted.kind) {
    case 'add':
    case 'replace':
    case 'remove':
    case 'address':
      return [[withEntries(membership, applyIncremental(lines, wanted))]]
    case 'role':
      return rolePaths(wanted, currentState)
    case 'apply':
      return bulkPaths(currentState, parseMembership(wanted.entries))
    case 'scale':
      return bulkPaths(currentState, scaledMembership(wanted, currentState))
    case 'resume':
      return [wanted.memberships.map(parseMembership)]
  }
}

type Incremental = Extract<DesiredChange, { readonly kind: 'add' | 'replace' | 'remove' | 'address' }>

function applyIncremental(
  lines: ReadonlyMap<number, ServerLine>,
  wanted: Incremental,
): ReadonlyMap<number, ServerLine> {
  const all = new Map(lines)
  const leaving = wanted.kind === 'remove' ? wanted.ids : wanted.kind === 'replace' ? [wanted.id] : []
  for (const id of leaving) all.delete(id)
  for (const [id, line] of linesOf(joiningOf(wanted))) all.set(id, line)
  return all
}

function joiningOf(wanted: Incremental): readonly string[] {
  if (wanted.kind === 'add') return wanted.servers
  if (wanted.kind === 'replace') return [wanted.by]
  return wanted.kind === 'address' ? [wanted.server] : []
}

/** The entries of the joiners. For `add` and `replace`, this includes any current member that the request names. */
export function newLines(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  if (wanted.kind === 'add' || wanted.kind === 'replace') return linesOf(joiningOf(wanted))
  return new Map([...linesIn(wanted, currentState)].filter(([id]) => !currentState.membership.servers.has(id)))
}

/** The entries of members whose addresses or ports change. */
export function movedEntries(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  const { lines } = currentState.membership
  return new Map([...linesIn(wanted, currentState)].filter(([id, line]) => isMoved(lines.get(id), line)))
}

function linesIn(wanted: DesiredChange, currentState: CurrentState): ReadonlyMap<number, ServerLine> {
  switch (wanted.kind) {
    case 'role':
      return new Map()
    case 'apply':
      return parseMembership(wanted.entries).lines
    case 'scale':
      return scaledMembership(wanted, currentState).lines
    case 'resume':
      return parseMembership(wanted.memberships.at(-1)!).lines
    default:
      return linesOf(joiningOf(wanted))
  }
}

function rolePaths(
  { id, role }: Extract<DesiredChange, { kind: 'role' }>,
  { membership }: CurrentState,
): readonly Path[] {
  const line = membership.lines.get(id)
  if (line === undefined) return []
  const direct = withEntries(membership, new Map(membership.lines).set(id, { ...line, role, roleGiven: true }))
  if (role === 'observer') return [[direct]]
  const without = new Map(membership.lines)
  without.delete(id)
  return [[direct], [withEntries(membership, without), direct]]
}

function scaledMembership(
  { voters, joiners }: Extract<DesiredChange, { kind: 'scale' }>,
  currentState: CurrentState,
): ParsedMembership {
  const { membership } = currentState
  const all = new Map(membership.lines)
  const leader = leaderOf(currentState)
  const now = votersOf(membership).toSorted((a, b) => Number(a === leader) - Number(b === leader) || b - a)
  for (const id of now.slice(0, Math.max(0, now.length - voters))) all.delete(id)
  const missing = voters - now.length
  const candidates = [...linesOf(joiners)].filter(([, { role }]) => role === 'participant')
  const added = candidates.slice(0, Math.max(0, missing))
  if (missing > added.length) {
    const what = missing === 1 ? '1 more voter is' : `${missing} more voters are`
    throw new ZkopsError('usage', `${what} needed, but the joiners provide ${added.length || 'none'}`, {
      hint: "Pass them in --with 'server.5=zk5:2888:3888;2181', and --install unless they are running and in sync.",
    })
  }
  for (const [id, line] of added) all.set(id, line)
  return withEntries(membership, all)
}

function bulkPaths(currentState: CurrentState, to: ParsedMembership): readonly Path[] {
  const { membership } = currentState
  const moving = [...to.lines].filter(([id, line]) => isMoved(membership.lines.get(id), line)).map(([id]) => id)
  if (isHierarchical(membership) || isHierarchical(to)) return [[to]]
  const leader = leaderOf(currentState)
  const order = moving.toSorted((a, b) => Number(a === leader) - Number(b === leader) || a - b)
  const steps: ParsedMembership[] = []
  let now = membership
  for (const id of order) {
    const line = { ...to.lines.get(id)!, role: now.lines.get(id)!.role }
    now = withEntries(now, new Map(now.lines).set(id, line))
    steps.push(now)
  }
  const moved = now
  const stepwise = oneByOne(moved, to).map((servers) =>
    withEntries(
      moved,
      new Map([...servers].map(([id, role]) => [id, { ...(to.lines.get(id) ?? moved.lines.get(id)!), role }])),
    ),
  )
  const rest = stepwise.length === 0 ? [] : [to]
  return [
    [...steps, ...rest],
    [...steps, ...stepwise],
  ]
}

/** Whether the hosts or ports differ. The role is ignored. */
export function isMoved(old: ServerLine | undefined, line: ServerLine): boolean {
  return old !== undefined && canonicalServer({ ...old, role: line.role }) !== canonicalServer(line)
}

export type UndoRequest = Exclude<DesiredChange, { readonly kind: 'scale' | 'resume' }>

/** The request that undoes a change. It is valid after any of the `steps`. It assumes that removed servers are still running. */
export function undoRequestOf(wanted: DesiredChange, membership: ParsedMembership, steps: number): UndoRequest {
  const fullMembership: UndoRequest = { kind: 'apply', entries: entriesOf(membership) }
  const idsIn = (lines: readonly string[]) => [...linesOf(lines).keys()]
  switch (wanted.kind) {
    case 'add':
      return { kind: 'remove', ids: idsIn(wanted.servers) }
    case 'remove':
      return { kind: 'add', servers: wanted.ids.map((id) => lineOf(membership, id)) }
    case 'replace':
      return { kind: 'replace', id: idsIn([wanted.by])[0]!, by: lineOf(membership, wanted.id) }
    case 'role':
      // Between the two steps, the server is not a member.
      return steps > 1 ? fullMembership : { ...wanted, role: membership.servers.get(wanted.id)! }
    case 'address':
      return { kind: 'address', server: lineOf(membership, idsIn([wanted.server])[0]!) }
    case 'apply':
    case 'scale':
    case 'resume':
      return fullMembership
  }
}

export function commandOf(wanted: UndoRequest): string {
  return `zkops reconfig ${wanted.kind} ${argumentsOf(wanted)}`
}

function argumentsOf(wanted: UndoRequest): string {
  const quoteAll = (entries: readonly string[]) => entries.map((entry) => `'${entry}'`).join(' ')
  switch (wanted.kind) {
    case 'add':
      return quoteAll(wanted.servers)
    case 'remove':
      return wanted.ids.join(' ')
    case 'replace':
      return `${wanted.id} --with ${quoteAll([wanted.by])}`
    case 'role':
      return `${wanted.id} ${wanted.role}`
    case 'address':
      return `${[...linesOf([wanted.server]).keys()][0]} --spec ${quoteAll([wanted.server])}`
    case 'apply':
      return `--servers ${quoteAll(wanted.entries)}`
  }
}
