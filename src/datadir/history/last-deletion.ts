/* Finds the point in time of `--at 'before delete PATH'`. A recursive delete counts as one event. */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import type { Txn } from '../../formats/txnlog/types.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, findingFactory } from '../../support/finding.ts'
import { plural } from '../../support/plural.ts'
import { quoted } from '../../support/shell-words.ts'
import { isWithin, parentPath } from '../../support/znode-path.ts'
import type { ReadLogsOptions } from '../read/read-logs.ts'
import { recordIndex } from '../read/record-table.ts'
import { DeleteRuns, isByClient, MAX_PAUSE_MS, type SubtreeDeletion } from './delete-runs.ts'
import { DELETION_FINDINGS } from './findings.ts'
import { logHistory } from './log-history.ts'
import { readLogHistory } from './read-history.ts'

const deletionFinding = findingFactory(DELETION_FINDINGS)

export interface Deletion {
  /** The first transaction of the deletion. */
  readonly zxid: bigint
  /** A description of the point in time before that transaction. */
  readonly text: string
  /** The time range whose transactions can affect the result. A caller that passes only some logs must cover it. */
  readonly period: { readonly fromMs: number; readonly toMs: number }
}

export interface DeletionSearch {
  /** Undefined if nothing in the logs deletes the znode. */
  readonly deletion: Deletion | undefined
  readonly findings: readonly Finding[]
}

/** Finds the last deletion of `path`, including by a multi, container or TTL cleanup, or the end of its session. */
export async function lastDeletion(path: string, logs: ReadLogsOptions): Promise<DeletionSearch> {
  const runs = new DeleteRuns(path)
  const findings: Finding[] = []
  const query = { path, recursive: true, window: {}, audit: [], data: false, decode: false }
  for await (const part of logHistory({ ...logs, ...query })) {
    if (part.kind === 'events') for (const event of part.events) runs.add(event)
    if (part.kind === 'done') findings.push(...part.findings.filter(({ code }) => code === 'story.unlisted-ephemerals'))
  }
  if (runs.last === undefined) return { deletion: undefined, findings }

  // `run` is undefined if a single transaction deleted the znode. `earlier` holds other deletes shortly before.
  const { event, run, earlier } = runs.last
  const zxid = run?.firstZxid ?? event.zxid
  const { ancestor, lastMs } = await findEnclosingDelete(runs.last, logs)
  const firstMs = (earlier ?? run)?.firstMs ?? Number(event.timeMs)
  const action = run === undefined ? 'deletes' : 'starts the recursive delete of'
  const text = `just before ${hex64(zxid)}, which ${action} ${path}`
  // The margin before covers one pause between deletes, and the equally long delay of a container cleanup.
  const period = { fromMs: firstMs - 2 * MAX_PAUSE_MS, toMs: lastMs + MAX_PAUSE_MS }
  return { deletion: { zxid, text, period }, findings: [...findings, ...runFindings(runs.last, ancestor)] }
}

/** Explains which deletes the point in time precedes, and warns of znodes that were already gone by then. */
function runFindings({ event, run, earlier }: SubtreeDeletion, ancestor: string | undefined): Finding[] {
  const { path } = event
  const findings: Finding[] = []
  if (ancestor !== undefined) {
    const message = `${path} was deleted as part of a recursive delete of ${ancestor}, and this point in time lacks the znodes that were deleted before it`
    const remedy = `To include those, pass --at ${quoted(`before delete ${ancestor}`)}.`
    findings.push(deletionFinding('znode.earlier-deletes', 'warning', message, { path: ancestor, remedy }))
  }
  if (earlier !== undefined) {
    const message = `other znodes below ${path} were deleted shortly before this point in time, which lacks them`
    const remedy = `To include those, pass --at 'before ${hex64(earlier.firstZxid)}'.`
    findings.push(
      deletionFinding('znode.earlier-deletes', 'warning', message, { path, zxid: earlier.firstZxid, remedy }),
    )
  }
  if (run !== undefined) {
    const message = `${path} was deleted recursively, so the point in time is before the first of the ${plural(run.count + 1, 'delete')}`
    const remedy = `For the state just before the last delete, pass --at 'before ${hex64(event.zxid)}'.`
    findings.push(deletionFinding('znode.earlier-deletes', 'info', message, { path, zxid: run.firstZxid, remedy }))
  }
  return findings
}

interface EnclosingDelete {
  /** The highest ancestor that the session deleted afterwards, if part of its subtree is already missing. */
  readonly ancestor: string | undefined
  /** The time of the last delete that was examined. */
  readonly lastMs: number
}

/** Checks whether the deletion is a part of a larger one. Only the deletes of one session are decoded. */
async function findEnclosingDelete({ event, run }: SubtreeDeletion, logs: ReadLogsOptions): Promise<EnclosingDelete> {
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
