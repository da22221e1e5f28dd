/* Replays transactions on the few znodes that trackers select. Memory use depends on how many exist at a time. */

import { sessionEnd } from '../../datadir/history/znode-events.ts'
import { nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { appliedOps } from '../../formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import type { TreeSource } from '../../znodes/source.ts'
import { type AppEvent, type Change, initialTenures, transition, type Vacancies } from './events.ts'
import { TrackedGroups } from './groups.ts'
import type { TrackedNode, Tracker } from './tracker.ts'

export interface Replay {
  /** Loads the tracked znodes from the tree that precedes the transactions. */
  seed(source: TreeSource): Promise<void>
  apply(txn: Txn): void
}

export function startReplay(trackers: readonly Tracker[], emit: (event: AppEvent, tracker: Tracker) => void): Replay {
  const groups = new TrackedGroups(trackers)
  const vacancies: Vacancies = new Map()

  const emitTransitions = (change: Change): void => {
    groups.updateTenures(({ tracker, nodes }, occupants, before) => {
      const exists = (path: string): boolean => nodes.has(path)
      return transition({ before, occupants, change, exists, vacancies }, (event) => emit(event, tracker))
    })
  }

  return {
    async seed(source) {
      await loadTrackedNodes(source, trackers, (node) => groups.trackNode(node))
      groups.updateTenures((_group, occupants) => initialTenures(occupants))
    },
    apply({ header, body }) {
      const { zxid, session } = header
      const end = body.kind === 'closeSession' ? sessionEnd(header.cxid) : undefined
      const change = { zxid, timeMs: Number(header.timeMs), session, end }
      if (end !== undefined) groups.closeSession(session)
      for (const op of appliedOps(header.type, body)) applyOp(groups, op.body, change)
      if (groups.hasChanges) emitTransitions(change)
    },
  }
}

function applyOp(groups: TrackedGroups, body: TxnBody, { zxid, timeMs, session }: Change): void {
  if (!('path' in body) || body.path === null) return
  const path = textOf(body.path)
  if (body.kind === 'delete') {
    groups.untrackNode(path)
  } else if (body.kind === 'setData') {
    groups.updateData(path, body.data)
  } else if ('data' in body) {
    // The remaining operations with data create a znode.
    const owner = body.kind === 'create' && body.ephemeral ? session : null
    groups.trackNode({ path, session: owner, creator: session, czxid: zxid, ctimeMs: timeMs, data: body.data })
  }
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
