/*
 * Detects that a subtree was deleted as part of the recursive delete of an ancestor. For example, a session that
 * deletes /a/x, /a/y and /a without a pause has already removed /a/x at the point in time before /a/y is deleted.
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import type { Txn } from '../../formats/txnlog/types.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import type { ReadLogsOptions } from '../read/read-logs.ts'
import { recordIndex } from '../read/record-table.ts'
import { isByClient, MAX_PAUSE_MS, type SubtreeDeletion } from './delete-runs.ts'
import { readLogHistory } from './read-history.ts'

interface EnclosingDelete {
  /** The highest ancestor that the session deleted afterwards, if part of its subtree is already missing. */
  readonly ancestor: string | undefined
  /** The time of the last delete that was examined. */
  readonly lastMs: number
}

/** Checks whether the deletion is a part of a larger one. Only the deletes of one session are decoded. */
export async function findEnclosingDelete(
  { event, run }: SubtreeDeletion,
  logs: ReadLogsOptions,
): Promise<EnclosingDelete> {
  const startZxid = run?.firstZxid ?? event.zxid
  const ancestors = ancestorsBelowRoot(event.path)
  if (ancestors.length === 0 || !isByClient(event)) return { ancestor: undefined, lastMs: Number(event.timeMs) }

  // These ancestors had already lost a part of their subtree when the deletion began.
  const incompleteAncestors = new Set<string>()
  const isIncomplete = (path: string): boolean => incompleteAncestors.has(path)
  let ancestor: string | undefined
  let lastMs = 0
  for await (const { zxid, timeMs, paths } of readSessionDeletes(event.session, ancestors.at(-1)!, logs)) {
    const followsPause = timeMs - lastMs > MAX_PAUSE_MS
    // A pause separates recursive deletes: neither the deletes after it nor those before it are part of this one.
    if (followsPause && zxid > event.zxid) break
    if (followsPause && zxid <= startZxid) incompleteAncestors.clear()
    lastMs = timeMs
    // Earlier deletes make ancestors incomplete. A later delete of such an ancestor reveals the larger deletion.
    if (zxid < startZxid) markIncomplete(incompleteAncestors, ancestors, paths)
    else ancestor = paths.findLast(isIncomplete) ?? ancestor
  }
  return { ancestor, lastMs }
}

/** Lists the ancestors of a znode other than `/`, nearest first. */
function ancestorsBelowRoot(znode: string): readonly string[] {
  const ancestors: string[] = []
  for (let path = parentPath(znode); path !== '/'; path = parentPath(path)) ancestors.push(path)
  return ancestors
}

function markIncomplete(
  incompleteAncestors: Set<string>,
  ancestors: readonly string[],
  deleted: readonly string[],
): void {
  for (const path of deleted) {
    for (const ancestor of ancestors) {
      if (isWithin(path, ancestor)) incompleteAncestors.add(ancestor)
    }
  }
}

interface DeleteTxn {
  readonly zxid: bigint
  readonly timeMs: number
  readonly paths: readonly string[]
}

/** Yields the transactions in which the session deletes znodes of the subtree at `root`. */
async function* readSessionDeletes(session: bigint, root: string, logs: ReadLogsOptions): AsyncGenerator<DeleteTxn> {
  for await (const part of readLogHistory(logs)) {
    if (part.kind === 'end') continue
    const { view, table, count } = part
    for (let row = 0; row < count; row++) {
      const at = recordIndex(table, row)
      const type = view.getInt32(at + FIELD.type)
      if ((type !== OP.delete && type !== OP.multi) || view.getBigInt64(at + FIELD.session) !== session) continue
      const txn = txnAt(part, row)
      const paths = deletedPaths(txn).filter((path) => isWithin(path, root))
      if (paths.length > 0) yield { zxid: txn.header.zxid, timeMs: Number(txn.header.timeMs), paths }
    }
  }
}

function deletedPaths({ body }: Txn): string[] {
  const bodies = body.kind === 'multi' ? (body.ops ?? []).map((op) => op.body) : [body]
  // A multi with a failed operation has no effect, so it deletes nothing.
  if (bodies.some(({ kind }) => kind === 'error')) return []
  return bodies.flatMap((operation) =>
    operation.kind === 'delete' && operation.path !== null ? [textOf(operation.path)] : [],
  )
}
