/* Replays transactions on the few znodes that trackers select. Memory use depends on how many exist at a time. */

import { sessionEnd } from '../../datadir/history/znode-events.ts'
import { nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { appliedOps } from '../../formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import { getOrInsert } from '../../support/group.ts'
import type { TreeSource } from '../../znodes/source.ts'
import { type AppEvent, type Change, initialTenures, type Tenures, transition, type Vacancies } from './events.ts'
import type { TrackedNode, Tracker } from './tracker.ts'

/** The znodes that a tracker evaluates together, such as the contenders of one lock. */
interface Group {
  readonly tracker: Tracker
  readonly key: string
  readonly nodes: Map<string, TrackedNode>
  tenures: Tenures
}

export interface Replay {
  /** Loads the tracked znodes from the tree that precedes the transactions. */
  seed(source: TreeSource): Promise<void>
  apply(txn: Txn): void
}

export function startReplay(trackers: readonly Tracker[], emit: (event: AppEvent, tracker: Tracker) => void): Replay {
  const groupsByTracker = new Map(trackers.map((tracker) => [tracker, new Map<string, Group>()]))
  const groupsByPath = new Map<string, readonly Group[]>()
  const pathsBySession = new Map<bigint, Set<string>>()
  const vacancies: Vacancies = new Map()
  // The groups that have changed since the last call of `updateTenures`.
  const touchedGroups = new Set<Group>()

  const trackNode = (node: TrackedNode): void => {
    const { path, session, data } = node
    const joinedGroups: Group[] = []
    let retainedNode: TrackedNode | undefined
    for (const [tracker, groupsByKey] of groupsByTracker) {
      tracker.observe?.(path)
      const key = tracker.groupOf(path, session !== null, data?.length ?? 0)
      if (key === undefined || tracker.accepts?.(node) === false) continue
      const group = getOrInsert(groupsByKey, key, () => ({ tracker, key, nodes: new Map(), tenures: new Map() }))
      retainedNode ??= { ...node, data: copyData(data) }
      group.nodes.set(path, retainedNode)
      touchedGroups.add(group)
      joinedGroups.push(group)
    }
    if (joinedGroups.length === 0) return
    groupsByPath.set(path, joinedGroups)
    if (session !== null) getOrInsert(pathsBySession, session, () => new Set<string>()).add(path)
  }

  const untrackNode = (path: string): void => {
    for (const group of groupsByPath.get(path) ?? []) {
      const session = group.nodes.get(path)?.session ?? null
      if (session !== null) pathsBySession.get(session)?.delete(path)
      group.nodes.delete(path)
      touchedGroups.add(group)
    }
    groupsByPath.delete(path)
  }

  const updateData = (path: string, data: Uint8Array | null): void => {
    for (const group of groupsByPath.get(path) ?? []) {
      group.nodes.set(path, { ...group.nodes.get(path)!, data: copyData(data) })
      touchedGroups.add(group)
    }
  }

  const applyOp = (body: TxnBody, { zxid, timeMs, session }: Change): void => {
    if (!('path' in body) || body.path === null) return
    const path = textOf(body.path)
    if (body.kind === 'delete') {
      untrackNode(path)
    } else if (body.kind === 'setData') {
      updateData(path, body.data)
    } else if ('data' in body) {
      // The remaining operations with data create a znode.
      const owner = body.kind === 'create' && body.ephemeral ? session : null
      trackNode({ path, session: owner, creator: session, czxid: zxid, ctimeMs: timeMs, data: body.data })
    }
  }

  const touchDependents = ({ tracker, key }: Group): void => {
    const isDependent = tracker.dependents?.(key)
    if (isDependent === undefined) return
    for (const otherGroup of groupsByTracker.get(tracker)!.values()) {
      if (isDependent(otherGroup.key)) touchedGroups.add(otherGroup)
    }
  }

  /** Re-evaluates the touched groups. Without a `change`, this sets the initial state and emits nothing. */
  const updateTenures = (change: Change | undefined): void => {
    for (const group of [...touchedGroups]) touchDependents(group)
    for (const group of touchedGroups) {
      const { tracker, key, nodes, tenures: before } = group
      const occupants = tracker.occupants(
        key,
        [...nodes.values()],
        (otherKey) => groupsByTracker.get(tracker)!.get(otherKey)?.nodes,
      )
      const exists = (path: string): boolean => nodes.has(path)
      group.tenures =
        change === undefined
          ? initialTenures(occupants)
          : transition({ before, occupants, change, exists, vacancies }, (event) => emit(event, tracker))
      if (nodes.size === 0) groupsByTracker.get(tracker)!.delete(key)
    }
    touchedGroups.clear()
  }

  return {
    async seed(source) {
      await loadTrackedNodes(source, trackers, trackNode)
      updateTenures(undefined)
    },
    apply({ header, body }) {
      const { zxid, session } = header
      const end = body.kind === 'closeSession' ? sessionEnd(header.cxid) : undefined
      const change = { zxid, timeMs: Number(header.timeMs), session, end }
      // Closing a session deletes its ephemeral znodes.
      if (end !== undefined) {
        for (const path of [...(pathsBySession.get(session) ?? [])]) untrackNode(path)
        pathsBySession.delete(session)
      }
      for (const op of appliedOps(header.type, body)) applyOp(op.body, change)
      if (touchedGroups.size > 0) updateTenures(change)
    },
  }
}

/** The data of a transaction is a view of a buffer that the next batch overwrites, so retained data must be copied. */
function copyData(data: Uint8Array | null): Uint8Array | null {
  return data === null ? null : new Uint8Array(data)
}

/** Shows every path of the tree to the trackers, and passes the znodes that they select to `add`. */
async function loadTrackedNodes(
  source: TreeSource,
  trackers: readonly Tracker[],
  add: (node: TrackedNode) => void,
): Promise<void> {
  const scan = source.scan('/')
  const sessionOf = (node: unknown): bigint | null =>
    nodeKind(scan.owner(node)) === 'ephemeral' ? scan.owner(node) : null
  const selection = await scan.select((node) => {
    const path = scan.path(node)
    const isEphemeral = sessionOf(node) !== null
    const dataBytes = scan.dataBytes(node)
    for (const tracker of trackers) tracker.observe?.(path)
    return trackers.some((tracker) => tracker.groupOf(path, isEphemeral, dataBytes) !== undefined)
  })
  const nodes = selection === 'missing' ? [] : selection
  for await (const { index, bytes } of scan.values(nodes)) {
    const { path, stat } = scan.znode(nodes[index])
    const session = sessionOf(nodes[index])
    add({ path, session, creator: null, czxid: stat.czxid, ctimeMs: Number(stat.ctime), data: bytes })
  }
}
