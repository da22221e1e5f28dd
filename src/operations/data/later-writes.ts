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
import { readRun } from '../log/repair/read-run.ts'
import { salvageWithRaisedLimit } from '../log/repair/salvaged.ts'
import { isShared, valueFingerprint } from './fingerprints.ts'
import type { Znodes } from './member-tree.ts'

/** A replay stops at damage, so the later records are applied only to the stats. */
export async function withLaterWrites(
  replayedZnodes: Znodes,
  logs: readonly LogFile[],
  readOptions: ReadOptions,
): Promise<Znodes> {
  const overlay = new Overlay(replayedZnodes)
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
          if (txn.header.zxid > zxid) applyWrites(txn, overlay)
          zxid = maxOf(zxid, txn.header.zxid)
        }
      }
    }
  }
  readOptions.progress.finish()
  return {
    zxid,
    completeZxid: replayedZnodes.completeZxid,
    laterDeletions: overlay.deletions,
    get: (path) => overlay.get(path),
    paths: () => overlay.paths(),
  }
}

/** A failed multi is logged with the operations before the failure, but none of them is applied. */
export function appliedWrites(body: TxnBody): readonly TxnBody[] {
  return isFailedMulti(body) ? [] : writesOf(body)
}

function applyWrites({ header, body }: Txn, overlay: Overlay): void {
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
  for (const write of appliedWrites(body)) {
    if (!('path' in write) || write.path === null) continue
    const path = textOf(write.path) || '/'
    const value = 'data' in write ? valueFingerprint(path, write.data) : undefined
    if (write.kind === 'setData') {
      overlay.update(path, { mzxid: zxid, mtime: timeMs, version: write.version, value }, writeDefaults)
    } else if (write.kind === 'setACL') {
      overlay.update(path, { aversion: write.version, acl: undefined })
    } else if (write.kind === 'delete') {
      overlay.delete(path, zxid)
      overlay.update(parentPath(path), { pzxid: zxid })
    } else {
      const ephemeral = write.kind === 'create' && write.ephemeral
      overlay.create(path, { ...writeDefaults, created: { zxid, timeMs }, pzxid: zxid, ephemeral, value })
      overlay.update(parentPath(path), { pzxid: zxid })
    }
  }
}

/** Records changes on top of a tree, which itself stays unchanged. */
class Overlay {
  /** The zxid of the last deletion of each path. */
  readonly deletions = new Map<string, bigint>()
  /** Null marks a deleted znode. */
  readonly #changes = new Map<string, ZnodeState | null>()
  readonly #base: Znodes

  constructor(base: Znodes) {
    this.#base = base
  }

  get(path: string): ZnodeState | null {
    return this.#changes.has(path) ? this.#changes.get(path)! : this.#base.get(path)
  }

  *paths(): Iterable<string> {
    for (const path of this.#base.paths()) {
      if (!this.#changes.has(path)) yield path
    }
    for (const [path, state] of this.#changes) {
      if (state !== null && isShared(path)) yield path
    }
  }

  create(path: string, state: ZnodeState): void {
    this.#changes.set(path, state)
  }

  /** A missing znode starts from `fallback`, or stays missing without one. The old checksum no longer applies. */
  update(path: string, fields: Partial<ZnodeState>, fallback: ZnodeState | null = null): void {
    const previousState = this.get(path) ?? fallback
    if (previousState !== null) this.#changes.set(path, { ...previousState, checksum: undefined, ...fields })
  }

  delete(path: string, zxid: bigint): void {
    this.#changes.set(path, null)
    this.deletions.set(path, zxid)
  }
}
