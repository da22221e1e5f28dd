/* An ACL change leaves no zxid in a stat. Without a digest, the logs are needed to detect one in a fuzzy snapshot. */
import { createKernel } from '../../../formats/kernel/create.ts'
import { txnAt } from '../../../formats/txnlog/decode.ts'
import { FIELD } from '../../../formats/txnlog/fields.ts'
import { OP } from '../../../formats/txnlog/ops.ts'
import type { Source } from '../source/source.ts'
import { openLog } from './records.ts'

/** Limits memory use. Once the limit is reached, every unlisted znode is treated as changed. */
const MAX_PATHS = 50_000
const NO_ZXID = 1n << 63n

const keyOf = (path: Uint8Array): string => Buffer.from(path).toString('latin1')

/** The nonzero ACL versions in a snapshot. */
export class AclVersions {
  readonly #versions = new Map<string, number>()

  add(path: Uint8Array, version: number): void {
    if (this.#versions.size < MAX_PATHS) this.#versions.set(keyOf(path), version)
  }

  /** The zxid of the last ACL change that the snapshot at `zxid` may contain, or `zxid` if there is no later change. */
  async lastChange(source: Source, zxid: bigint, signal: AbortSignal): Promise<bigint> {
    if (this.#versions.size === 0) return zxid
    const unlisted = this.#versions.size < MAX_PATHS ? 0 : Number.POSITIVE_INFINITY
    const { logs, snapshots } = await source.list()
    // A server writes one snapshot at a time.
    const limit = snapshots.find((next) => next.zxid > zxid)?.zxid ?? NO_ZXID
    const files = logs.filter((log, i) => log.zxid <= limit && (logs[i + 1]?.zxid ?? NO_ZXID) > zxid + 1n)
    const kernel = createKernel()
    let last = zxid
    for (const file of files) {
      const log = await openLog(source, file, kernel, signal)
      try {
        for await (const batch of log?.read() ?? []) {
          for (let row = 0; row < batch.count; row++) {
            if (batch.view.getInt32(batch.table[2 * row]! + FIELD.type) !== OP.setACL) continue
            const { header, body } = txnAt(batch, row)
            if (body.kind !== 'setACL' || body.path === null || header.zxid <= last || header.zxid > limit) continue
            if (body.version <= (this.#versions.get(keyOf(body.path)) ?? unlisted)) last = header.zxid
          }
        }
      } finally {
        log?.close()
      }
    }
    return last
  }
}
