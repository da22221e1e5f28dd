/*
 * Since 3.6, a closeSession record lists all ephemeral paths of its session. A server writes such a record at any size
 * and cannot read it back if it exceeds the length limit (ZOOKEEPER-4306).
 */

import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { pathAt, STAT } from '../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../formats/snapshot/scan.ts'
import { DIGEST_BYTES } from '../../formats/txnlog/decode.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { TXN_HEADER_BYTES } from '../../formats/txnlog/ops.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'

/** The transaction header, the number of paths and the digest. */
const FIXED_BYTES = TXN_HEADER_BYTES + INT_BYTES + DIGEST_BYTES
const WARNING_SHARE = 0.8

export interface LargeSession {
  readonly session: bigint
  readonly ephemerals: number
  /** The size of its closeSession record. */
  readonly bytes: number
  /** One of its ephemeral znodes. */
  readonly path: string
}

export class SessionSizes {
  private readonly sizes = new Map<bigint, { ephemerals: number; bytes: number; path?: string }>()
  private readonly threshold: number

  constructor(limit: number) {
    this.threshold = WARNING_SHARE * limit
  }

  /** Only registered sessions are counted, which excludes the owner values of containers and TTL znodes. */
  register(session: bigint): void {
    this.sizes.set(session, { ephemerals: 0, bytes: FIXED_BYTES })
  }

  add(owner: bigint, path: Uint8Array): void {
    const size = this.sizes.get(owner)
    if (size === undefined) return
    size.ephemerals++
    size.bytes += INT_BYTES + path.length
    if (size.bytes >= this.threshold) size.path ??= textOf(path)
  }

  batch(batch: NodeBatch): void {
    const { table, view, count } = batch
    for (let row = 0; row < count; row++) {
      if ((table[row * ROW_WORDS + ROW.flags]! & NODE_FLAG.owned) === 0) continue
      this.add(view.getBigInt64(table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner), pathAt(batch, row))
    }
  }

  /** The sessions near or above the limit, largest first. */
  large(): readonly LargeSession[] {
    return [...this.sizes]
      .flatMap(([session, { path, ...size }]) => (path === undefined ? [] : [{ session, path, ...size }]))
      .sort((a, b) => b.bytes - a.bytes)
  }
}

export function sessionFinding({ session, ephemerals, bytes, path }: LargeSession, limit: number): Finding {
  const effect =
    bytes > limit ? `above the limit of ${limit}: the next start then fails` : `close to the limit of ${limit}`
  const message = `session ${hex64(session)} owns ${ephemerals} ephemeral znodes; when it ends, ZooKeeper 3.6 and later log a closeSession record of ${bytes} bytes, ${effect}`
  const remedy = `Start all members with -Djute.maxbuffer=${bytes} or more, or delete ephemeral znodes before the session ends.`
  const evidence = { session, ephemerals, bytes, limit }
  const severity = bytes > limit ? 'error' : 'warning'
  return makeFinding('tree.session-near-limit', severity, message, { path, evidence, remedy })
}
