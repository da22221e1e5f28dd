/* Finds the last ACL change that a snapshot without a digest may contain. */

import { createKernel } from '../../../formats/kernel/create.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { FIELD, OP } from '../../../formats/txnlog/ops.ts'
import type { RecordBatch } from '../../../formats/txnlog/scan.ts'
import type { Source } from '../source/source.ts'
import { openLog } from './records.ts'

/** Limits memory use. Once the limit is reached, every unlisted znode is treated as changed. */
const MAX_PATHS = 50_000

const AFTER_ALL_ZXIDS = 1n << 63n

const keyOf = (path: Uint8Array): string => Buffer.from(path).toString('latin1')

/**
 * The nonzero ACL versions in a snapshot. An ACL change leaves no zxid in a stat, so without a digest, the logs are
 * needed to detect one in a fuzzy snapshot.
 */
export class AclVersions {
  readonly #versions = new Map<string, number>()

  add(path: Uint8Array, version: number): void {
    if (this.#versions.size < MAX_PATHS) this.#versions.set(keyOf(path), version)
  }

  /** The zxid of the last ACL change that the snapshot at `zxid` may contain, or `zxid` if there is no later change. */
  async lastChange(source: Source, zxid: bigint, signal: AbortSignal): Promise<bigint> {
    if (this.#versions.size === 0) return zxid
    const { logs, snapshots } = await source.list()
    // A server writes one snapshot at a time.
    const limit = snapshots.find((next) => next.zxid > zxid)?.zxid ?? AFTER_ALL_ZXIDS
    const files = logs.filter((log, i) => log.zxid <= limit && (logs[i + 1]?.zxid ?? AFTER_ALL_ZXIDS) > zxid + 1n)
    const kernel = createKernel()
    let lastZxid = zxid
    for (const file of files) {
      const log = await openLog(source, file, kernel, signal)
      try {
        for await (const batch of log?.read() ?? []) {
          lastZxid = this.#lastChangeIn(batch, lastZxid, limit)
        }
      } finally {
        log?.close()
      }
    }
    return lastZxid
  }

  /** The last ACL change after `afterZxid` and up to `limit` that the snapshot may contain, or else `afterZxid`. */
  #lastChangeIn(batch: RecordBatch, afterZxid: bigint, limit: bigint): bigint {
    const unlistedVersion = this.#versions.size < MAX_PATHS ? 0 : Number.POSITIVE_INFINITY
    let lastZxid = afterZxid
    for (let row = 0; row < batch.count; row++) {
      // The table has two entries per record, of which the first is its offset.
      const recordAt = batch.table[2 * row]!
      if (batch.view.getInt32(recordAt + FIELD.type) !== OP.setACL) continue
      const { header, body } = txnAt(batch, row)
      if (body.kind !== 'setACL' || body.path === null) continue
      if (header.zxid <= lastZxid || header.zxid > limit) continue
      if (body.version <= (this.#versions.get(keyOf(body.path)) ?? unlistedVersion)) lastZxid = header.zxid
    }
    return lastZxid
  }
}
