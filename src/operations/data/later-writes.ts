/* Overlays a restored tree with the writes in the valid records that follow damage in its logs. */

import { type LogFile, logsFrom } from '../../datadir/data-files.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf, writesOf } from '../../formats/txnlog/filter.ts'
import { isFailedMulti } from '../../formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import { maxOf } from '../../support/bigint.ts'
import { parentPath } from '../../support/znode-path.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { readRun } from '../log/repair/runs.ts'
import { salvageWithRaisedLimit } from '../log/repair/salvaged.ts'
import { isShared, valueFingerprint } from './fingerprints.ts'
import type { Znodes } from './member-tree.ts'

/** A replay stops at damage, so the later records are applied only to the stats. */
export async function withLaterWrites(
  replayedZnodes: Znodes,
  logs: readonly LogFile[],
  readOptions: ReadOptions,
): Promise<Znodes> {
  // Null marks a deleted znode.
  const overlay = new Map<string, ZnodeState | null>()
  const laterDeletions = new Map<string, bigint>()
  const get = (path: string): ZnodeState | null => (overlay.has(path) ? overlay.get(path)! : replayedZnodes.get(path))
  const { all: salvagedLogs, options } = await salvageWithRaisedLimit(
    logsFrom(logs, replayedZnodes.zxid + 1n),
    readOptions,
  )
  let { zxid } = replayedZnodes
  for (const { survey, chain } of salvagedLogs) {
    for (const run of chain.filter(({ lastZxid }) => lastZxid > zxid)) {
      for await (const batch of readRun(survey.log.file, run, options)) {
        for (let i = 0; i < batch.count; i++) {
          const txn = txnAt(batch, i)
          if (txn.header.zxid > zxid) applyWrites(txn, get, overlay, laterDeletions)
          zxid = maxOf(zxid, txn.header.zxid)
        }
      }
    }
  }
  readOptions.progress.finish()
  return {
    zxid,
    completeZxid: replayedZnodes.completeZxid,
    laterDeletions,
    get,
    *paths() {
      for (const path of replayedZnodes.paths()) if (!overlay.has(path)) yield path
      for (const [path, state] of overlay) if (state !== null && isShared(path)) yield path
    },
  }
}

/** A failed multi is logged with the operations before the failure, but none of them is applied. */
export function appliedWrites(body: TxnBody): readonly TxnBody[] {
  return isFailedMulti(body) ? [] : writesOf(body)
}

function applyWrites(
  { header, body }: Txn,
  get: Znodes['get'],
  overlay: Map<string, ZnodeState | null>,
  deletions: Map<string, bigint>,
): void {
  const { zxid, timeMs } = header
  const writeDefaults = {
    created: null,
    mzxid: zxid,
    mtime: timeMs,
    pzxid: 0n,
    version: 0,
    aversion: 0,
    ephemeral: false,
  }
  const change = (path: string, fields: Partial<ZnodeState>, fallback: ZnodeState | null = null): void => {
    const previousState = get(path) ?? fallback
    if (previousState !== null) overlay.set(path, { ...previousState, checksum: undefined, ...fields })
  }
  for (const write of appliedWrites(body)) {
    if (!('path' in write) || write.path === null) continue
    const path = textOf(write.path) || '/'
    const value = 'data' in write ? valueFingerprint(path, write.data) : undefined
    if (write.kind === 'setData') {
      change(path, { mzxid: zxid, mtime: timeMs, version: write.version, value }, writeDefaults)
    } else if (write.kind === 'setACL') {
      change(path, { aversion: write.version, acl: undefined })
    } else if (write.kind === 'delete') {
      overlay.set(path, null)
      deletions.set(path, zxid)
      change(parentPath(path), { pzxid: zxid })
    } else {
      const ephemeral = write.kind === 'create' && write.ephemeral
      overlay.set(path, { ...writeDefaults, created: { zxid, timeMs }, pzxid: zxid, ephemeral, value })
      change(parentPath(path), { pzxid: zxid })
    }
  }
}
