/*
 * The znodes that a replay keeps in memory. Each tracker assigns the znodes that it selects to groups, and derives a
 * group's occupants: the clients that hold a role or wait for it. A tenure records an occupant and when it gained its
 * role.
 */

import { Contenders } from './contenders.ts'
import type { Tenures } from './events.ts'
import type { Occupant, TrackedNode, Tracker } from './tracker.ts'

/** The znodes that a tracker evaluates together, such as the contenders of one lock. */
interface Group {
  readonly tracker: Tracker
  readonly key: string
  readonly nodes: Map<string, TrackedNode>
  /** Set for a wait queue, and then holds the tenures. */
  readonly contenders: Contenders | undefined
  tenures: Tenures
}

export class TrackedGroups {
  readonly #groupsByTracker: ReadonlyMap<Tracker, Map<string, Group>>
  readonly #groupsByPath = new Map<string, readonly Group[]>()
  readonly #pathsBySession = new Map<bigint, Set<string>>()
  /** The groups that have changed since the last call of `updateTenures`. */
  readonly #touchedGroups = new Set<Group>()

  constructor(trackers: readonly Tracker[]) {
    this.#groupsByTracker = new Map(trackers.map((tracker) => [tracker, new Map<string, Group>()]))
  }

  trackNode(node: TrackedNode): void {
    const { path, session, data } = node
    const joinedGroups: Group[] = []
    let retainedNode: TrackedNode | undefined
    for (const [tracker, groupsByKey] of this.#groupsByTracker) {
      tracker.observe?.(path)
      const key = tracker.groupOf(path, session !== null, data?.length ?? 0)
      if (key === undefined || tracker.accepts?.(node) === false) continue
      const group = groupsByKey.getOrInsertComputed(key, () => emptyGroup(tracker, key))
      retainedNode ??= { ...node, data: copyData(data) }
      this.#putNode(group, retainedNode)
      joinedGroups.push(group)
    }
    if (joinedGroups.length === 0) return
    this.#groupsByPath.set(path, joinedGroups)
    if (session !== null) this.#pathsBySession.getOrInsertComputed(session, () => new Set<string>()).add(path)
  }

  untrackNode(path: string): void {
    for (const group of this.#groupsByPath.get(path) ?? []) {
      const session = group.nodes.get(path)?.session ?? null
      if (session !== null) this.#pathsBySession.get(session)?.delete(path)
      group.nodes.delete(path)
      group.contenders?.remove(path)
      this.#touchedGroups.add(group)
    }
    this.#groupsByPath.delete(path)
  }

  updateData(path: string, data: Uint8Array | null): void {
    for (const group of this.#groupsByPath.get(path) ?? []) {
      this.#putNode(group, { ...group.nodes.get(path)!, data: copyData(data) })
    }
  }

  /** Closing a session deletes its ephemeral znodes. */
  closeSession(session: bigint): void {
    for (const path of [...(this.#pathsBySession.get(session) ?? [])]) this.untrackNode(path)
    this.#pathsBySession.delete(session)
  }

  get hasChanges(): boolean {
    return this.#touchedGroups.size > 0
  }

  /** Replaces the tenures of the changed groups and of those that depend on them, and drops the empty groups. */
  updateTenures(nextTenures: (group: Group, occupants: readonly Occupant[], before: Tenures) => Tenures): void {
    for (const group of [...this.#touchedGroups]) this.#touchDependents(group)
    for (const group of this.#touchedGroups) {
      const { tracker, key, nodes, contenders } = group
      const groupsByKey = this.#groupsByTracker.get(tracker)!
      const evaluate = (candidates: readonly TrackedNode[], before: Tenures): Tenures => {
        const occupants = tracker.occupants(key, candidates, (otherKey) => groupsByKey.get(otherKey)?.nodes)
        return nextTenures(group, occupants, before)
      }
      if (contenders === undefined) group.tenures = evaluate([...nodes.values()], group.tenures)
      else contenders.update(evaluate)
      if (nodes.size === 0) groupsByKey.delete(key)
    }
    this.#touchedGroups.clear()
  }

  #putNode(group: Group, node: TrackedNode): void {
    group.nodes.set(node.path, node)
    group.contenders?.put(node)
    this.#touchedGroups.add(group)
  }

  #touchDependents({ tracker, key }: Group): void {
    const isDependent = tracker.dependents?.(key)
    if (isDependent === undefined) return
    for (const otherGroup of this.#groupsByTracker.get(tracker)!.values()) {
      if (isDependent(otherGroup.key)) this.#touchedGroups.add(otherGroup)
    }
  }
}

function emptyGroup(tracker: Tracker, key: string): Group {
  const contenders = tracker.hasWaitQueue ? new Contenders() : undefined
  return { tracker, key, nodes: new Map(), contenders, tenures: new Map() }
}

/** The data of a transaction is a view of a buffer that the next batch overwrites, so retained data must be copied. */
function copyData(data: Uint8Array | null): Uint8Array | null {
  return data === null ? null : new Uint8Array(data)
}
