/* Turns the occupants of a group before and after a transaction into events. */

import type { SessionEnd } from '../../datadir/history/znode-events.ts'
import type { Count } from '../../support/json-types.ts'
import { dateOf } from '../application.ts'
import { type Occupant, ROLES, type Role } from './tracker.ts'

/** `released`: by its own session. `deleted`: by another session. `replaced`: its znode exists without the role. */
export type Cause = 'released' | 'deleted' | 'replaced' | SessionEnd

export interface AppEvent {
  readonly zxid: bigint
  readonly time: Date | null
  /** @description The subcommand of the application. */
  readonly kind: string
  readonly path: string
  /** @description The part of the application that the role is for, such as a shard. */
  readonly part: string | null
  readonly role: Role
  /**
   * @description acquired, released: a lock was taken or released. broken: another session ended the hold on a lock.
   * elected, lost: a leader, controller, master or active node gained or lost its role. joined, left: any other member.
   * gave-up: a waiter left the queue without getting the role.
   */
  readonly event: 'acquired' | 'released' | 'broken' | 'elected' | 'lost' | 'joined' | 'left' | 'gave-up'
  /** @description The broker id, server name, instance or participant data. */
  readonly who: string | null
  readonly session: bigint | null
  /** @description Why the role ended. For an election, why the predecessor's role ended. */
  readonly cause: Cause | null
  /** @description What the application recorded as the reason for that end or election, such as `switchover`. */
  readonly reason: string | null
  /** @description The other session that ended the role. */
  readonly by: bigint | null
  /** @description The predecessor in an election, if it is in the history. */
  readonly previous: string | null
  /**
   * @description Time spent waiting in the queue. For a NameNode or ResourceManager, the time from acquiring the lock
   * to becoming active.
   */
  readonly waitMs: Count | null
  /** @description Time in the role. Null if the role began before the history, at an unknown time. */
  readonly holdMs: Count | null
  /** @description Time without a leader, controller, master or active node before this election. */
  readonly vacantMs: Count | null
}

/** A transaction that changed a group. */
export interface Change {
  readonly zxid: bigint
  readonly timeMs: number
  readonly session: bigint
  /** Set if the transaction closes the session. */
  readonly end: SessionEnd | undefined
}

export interface Tenure {
  readonly occupant: Occupant
  /** When the occupant acquired the role; null if unknown. */
  readonly sinceMs: number | null
  /** Whether its znode has ever had the role. */
  readonly hadRole: boolean
}

/** Keyed by the path of the occupant's znode. */
export type Tenures = ReadonlyMap<string, Tenure>

/** The last loss of each single role, by `vacancyKey`. */
export type Vacancies = Map<string, Pick<AppEvent, 'who' | 'cause' | 'reason'> & { readonly timeMs: number }>

const VERBS = {
  lock: { start: 'acquired', end: 'released' },
  single: { start: 'elected', end: 'lost' },
  member: { start: 'joined', end: 'left' },
} as const

/**
 * The tenures at the start of the history. The tree does not record when a role was granted by a wait queue or derived
 * from other znodes, so its start is null. Other roles start at the znode's ctime.
 */
export function initialTenures(occupants: readonly Occupant[]): Tenures {
  const knownStartMs = ({ role, node, derived }: Occupant): number | null =>
    hasWaitQueue(role) || derived ? null : node.ctimeMs
  return new Map(
    occupants.map((occupant) => [
      occupant.node.path,
      { occupant, sinceMs: knownStartMs(occupant), hadRole: !occupant.waiting },
    ]),
  )
}

function hasWaitQueue(role: Role): boolean {
  return role === 'holder' || role === 'leader' || role === 'active'
}

export interface Transition {
  readonly before: Tenures
  readonly occupants: readonly Occupant[]
  readonly change: Change
  readonly exists: (path: string) => boolean
  readonly vacancies: Vacancies
}

/** Emits the events of ended roles first, and returns the new tenures. */
export function transition(input: Transition, emit: (event: AppEvent) => void): Tenures {
  const { before, change, vacancies } = input
  const { after, newHolders, continuedPaths } = compareTenures(input)

  // When each of the new holders began to wait.
  const waitStartMsByHolder = new Map<Occupant, number>()
  for (const [path, tenure] of before) {
    if (continuedPaths.has(path)) continue
    const { occupant } = tenure
    const newHolder = findPromotedHolder(occupant, newHolders, change)
    if (newHolder) waitStartMsByHolder.set(newHolder, occupant.node.ctimeMs)
    else endTenure(tenure, input, emit)
  }

  for (const occupant of newHolders) {
    emit(startTenure(occupant, waitStartMsByHolder.get(occupant) ?? occupant.node.ctimeMs, change, vacancies))
  }
  return after
}

/** The holder that a waiter has become. A semaphore client waits with one znode, and holds the lease with another. */
function findPromotedHolder(occupant: Occupant, newHolders: readonly Occupant[], change: Change): Occupant | undefined {
  if (!occupant.waiting) return undefined
  return newHolders.find((holder) => holder.node.path === occupant.node.path || isHandOver(occupant, holder, change))
}

interface TenureChanges {
  readonly after: Tenures
  /** The occupants that have gained their role. */
  readonly newHolders: readonly Occupant[]
  /** The paths of the unchanged tenures. */
  readonly continuedPaths: ReadonlySet<string>
}

function compareTenures({ before, occupants, change }: Transition): TenureChanges {
  const after = new Map<string, Tenure>()
  const newHolders: Occupant[] = []
  const continuedPaths = new Set<string>()
  for (const occupant of occupants) {
    const { path } = occupant.node
    const oldTenure = before.get(path)
    const continues = oldTenure !== undefined && isSameTenure(oldTenure.occupant, occupant)
    // A former holder that now waits keeps `hadRole`. `occupant.path` is the application's path, not the znode's.
    const hadRole = !occupant.waiting || (oldTenure?.hadRole === true && oldTenure.occupant.path === occupant.path)
    after.set(path, { occupant, sinceMs: continues ? oldTenure.sinceMs : change.timeMs, hadRole })
    if (continues) continuedPaths.add(path)
    else if (!occupant.waiting) newHolders.push(occupant)
  }
  return { after, newHolders, continuedPaths }
}

/** Emits the end of a wait or a role, and records the vacancy of a single role. */
function endTenure(
  { occupant, sinceMs, hadRole }: Tenure,
  { change, exists, vacancies }: Transition,
  emit: (event: AppEvent) => void,
): void {
  const { node, role, waiting, who } = occupant
  const cause = inferEndCause(occupant, change, exists(node.path))
  const by = cause === 'deleted' || cause === 'replaced' ? change.session : null
  if (waiting) {
    // An elector that resigns deletes the breadcrumb first, so it seems to wait until it deletes the lock. A former
    // holder is therefore not reported as giving up.
    if (!hadRole) {
      emit({ ...createEvent(occupant, 'gave-up', change), cause, by, waitMs: elapsedMs(node.ctimeMs, change) })
    }
    return
  }

  const family = ROLES[role]
  // If the owner is unknown, it may have deleted the znode itself, so the lock does not count as broken.
  const isOwnerKnown = node.session !== null || node.creator !== null
  const isBroken = family === 'lock' && cause === 'deleted' && isOwnerKnown
  const holdMs = sinceMs === null ? null : elapsedMs(sinceMs, change)
  const reason = cause === 'session-expired' ? null : (occupant.reasonAt?.(change.timeMs) ?? null)
  emit({ ...createEvent(occupant, isBroken ? 'broken' : VERBS[family].end, change), cause, reason, by, holdMs })
  if (family === 'single') vacancies.set(vacancyKey(occupant), { who, cause, reason, timeMs: change.timeMs })
}

/** Returns the event of a gained role, and removes the vacancy that it fills. */
function startTenure(occupant: Occupant, waitStartMs: number, change: Change, vacancies: Vacancies): AppEvent {
  const family = ROLES[occupant.role]
  const vacancy = family === 'single' ? vacancies.get(vacancyKey(occupant)) : undefined
  if (vacancy !== undefined) vacancies.delete(vacancyKey(occupant))
  return {
    ...createEvent(occupant, VERBS[family].start, change),
    cause: vacancy?.cause ?? null,
    reason: occupant.electedBy ?? vacancy?.reason ?? null,
    previous: vacancy?.who ?? null,
    waitMs: hasWaitQueue(occupant.role) ? elapsedMs(waitStartMs, change) : null,
    vacantMs: vacancy === undefined ? null : elapsedMs(vacancy.timeMs, change),
  }
}

function elapsedMs(fromMs: number, change: Change): number {
  return Math.max(0, change.timeMs - fromMs)
}

function vacancyKey({ kind, path, part = '', role }: Occupant): string {
  return [kind, path, part, role].join('\0')
}

/** A data change does not end the role of a contender or an instance, but a controller's data identifies the holder. */
function isSameTenure(a: Occupant, b: Occupant): boolean {
  if (a.node.czxid !== b.node.czxid || a.waiting !== b.waiting || a.path !== b.path) return false
  return a.role !== 'controller' || a.who === b.who
}

/** Whether both znodes belong to one session, which made the change itself and remains open. */
function isHandOver(waiter: Occupant, holder: Occupant, change: Change): boolean {
  return holder.node.session === waiter.node.session && change.session === waiter.node.session && !change.end
}

function inferEndCause({ node, derived }: Occupant, { end, session }: Change, stillExists: boolean): Cause | null {
  if (end !== undefined) return end
  if (derived) return null
  if (session === (node.session ?? node.creator)) return 'released'
  return stillExists ? 'replaced' : 'deleted'
}

function createEvent(
  { kind, path, part, role, who, node }: Occupant,
  event: AppEvent['event'],
  change: Change,
): AppEvent {
  return {
    zxid: change.zxid,
    time: dateOf(change.timeMs),
    kind,
    path,
    part: part ?? null,
    role,
    event,
    who,
    session: node.session,
    cause: null,
    reason: null,
    by: null,
    previous: null,
    waitMs: null,
    holdMs: null,
    vacantMs: null,
  }
}
