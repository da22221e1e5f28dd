/* Finds a member's deletions. Its tree has no trace of them, so they are found by comparing with another member. */

import { listLogs } from '../../datadir/data-files.ts'
import { type LogBatch, openLogs, type ReadOptions } from '../../datadir/read/read-logs.ts'
import { recordIndex } from '../../datadir/read/record-table.ts'
import { OrderCheck } from '../../datadir/read/zxid-order.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { FIELD, OP } from '../../formats/txnlog/ops.ts'
import { zxidAt } from '../../formats/txnlog/scan.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { parentPath } from '../../support/znode-path.ts'
import type { MissingWrite } from '../../tree/verdict/history.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { mayHaveDeleted } from '../../tree/verdict/znodes.ts'
import { appliedWrites } from './later-writes.ts'
import type { MemberTree, Znodes } from './member-tree.ts'

const DELETE_OPS: ReadonlySet<number> = new Set([OP.delete, OP.deleteContainer, OP.multi])

export interface Deletions {
  /** The last zxid at which the member's logs delete each of the znodes. */
  readonly logged: ReadonlyMap<string, bigint>
  /** The persistent znodes that the member has deleted, or may have deleted at a time that its logs do not cover. */
  readonly possible: readonly MissingWrite[]
}

/** Finds which of `absentZnodes`, which only another member has, this member may have deleted. Throws `input.*`. */
export async function deletionsOf(
  member: MemberTree,
  absentZnodes: ReadonlyMap<string, ZnodeState>,
  options: ReadOptions,
): Promise<Deletions> {
  if (absentZnodes.size === 0) return { logged: new Map(), possible: [] }
  const { logged, unloggedTo: unloggedToZxid } = await readDeletions(member, absentZnodes, options)
  const possible = [...absentZnodes].flatMap(([path, { created, mzxid, ephemeral }]): MissingWrite[] => {
    // A deletion is either logged, or happened before the logs begin and no later than the ancestor's pzxid.
    const latestDeletionZxid = maxOf(logged.get(path) ?? 0n, minOf(unloggedToZxid, ancestorPzxid(member.znodes, path)))
    return mayHaveDeleted({ czxid: created?.zxid ?? mzxid, ephemeral }, latestDeletionZxid)
      ? [{ path, zxid: latestDeletionZxid }]
      : []
  })
  return { logged, possible }
}

/** The pzxid of the nearest remaining ancestor, or 0 if none is known. The deletion of `path` cannot be newer. */
function ancestorPzxid(znodes: Znodes, path: string): bigint {
  const parent = parentPath(path)
  const pzxid = znodes.get(parent)?.pzxid
  if (pzxid != null) return pzxid
  return parent === '/' ? 0n : ancestorPzxid(znodes, parent)
}

/**
 * Reads the deletions of `paths` from the member's logs. Up to `unloggedTo`, the logs may be incomplete, because
 * transactions were purged or came in a snapshot.
 */
async function readDeletions(
  { location, restored, znodes }: MemberTree,
  paths: ReadonlyMap<string, unknown>,
  options: ReadOptions,
): Promise<{ readonly logged: ReadonlyMap<string, bigint>; readonly unloggedTo: bigint }> {
  const logged = new Map<string, bigint>()
  const { snapshots } = await listLogs(location.snapshots)
  const order = new OrderCheck(snapshots)
  let firstZxid: bigint | undefined
  const logs = await openLogs({ ...options, logPaths: [location.logs] }).catch(ignoreCodes('input.no-logs'))
  for await (const part of logs?.read() ?? []) {
    if (part.kind !== 'records') continue
    firstZxid ??= zxidAt(part, 0)
    order.batch(part)
    recordDeletions(logged, part, paths)
  }
  for (const [path, zxid] of znodes.laterDeletions ?? []) {
    if (paths.has(path)) logged.set(path, zxid)
  }

  const snapshotZxid = restored?.snapshotZxid ?? 0n
  // A gap with a snapshot inside is a snapshot sync, so the logs are complete only after the last such gap.
  const lastSync = order.gaps.findLast(({ after, before }) => snapshots.some((zxid) => after < zxid && zxid < before))
  const loggedFrom = lastSync?.before ?? firstZxid
  return { logged, unloggedTo: loggedFrom === undefined ? snapshotZxid : minOf(snapshotZxid, loggedFrom - 1n) }
}

/** Records the zxid at which the batch deletes any of `paths`. */
function recordDeletions(logged: Map<string, bigint>, batch: LogBatch, paths: ReadonlyMap<string, unknown>): void {
  for (let i = 0; i < batch.count; i++) {
    const recordAt = recordIndex(batch.table, i)
    if (!DELETE_OPS.has(batch.view.getInt32(recordAt + FIELD.type))) continue
    const { header, body } = txnAt(batch, i)
    for (const write of appliedWrites(body)) {
      if (write.kind !== 'delete' || write.path === null) continue
      const path = textOf(write.path)
      if (paths.has(path)) logged.set(path, header.zxid)
    }
  }
}
