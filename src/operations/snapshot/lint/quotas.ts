/*
 * Compares quotas with their usage. A quota may follow its subtree in the file, so usage is counted in a second pass,
 * which runs only if there are quotas. As in the server, usage includes the znode and its descendants, and bytes are
 * those of the values.
 */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { readQuota } from '../../../formats/payload/quota.ts'
import { DEPTH_SHIFT, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { nodeAt, pathAt } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import type { FindingCollector } from './collector.ts'

const LETTER_Z = 0x7a
const QUOTA_ROOT = '/zookeeper/quota'
const LIMITS_SUFFIX = '/zookeeper_limits'
/** Further quotas are ignored. */
const MAX_QUOTAS = 1 << 16

interface Quota {
  readonly path: string
  readonly limits: Readonly<Record<string, number | string>>
  count: number
  bytes: number
}

/** Each limit, the usage that it applies to, and its severity. Servers can enforce only hard limits. */
const LIMITS = [
  ['countHardLimit', 'count', 'error'],
  ['byteHardLimit', 'bytes', 'error'],
  ['count', 'count', 'warning'],
  ['bytes', 'bytes', 'warning'],
] as const

export class Quotas {
  readonly byPath = new Map<string, Quota>()
  /** Only a path with one of these lengths can have a quota, so no other is decoded. */
  private readonly pathLengths = new Set<number>()
  /** The quotas whose subtrees contain the current znode, outermost first. */
  private enclosingQuotas: { readonly depth: number; readonly quota: Quota }[] = []

  /** First pass: finds the quotas. */
  find(batch: NodeBatch): void {
    const { table, bytes, view } = batch
    for (let row = 0; row < batch.count; row++) {
      const at = table[row * ROW_WORDS + ROW.at]!
      // Only a path that is long enough and starts with "/z" is decoded.
      if (view.getInt32(at) <= QUOTA_ROOT.length + LIMITS_SUFFIX.length || bytes[at + INT_BYTES + 1] !== LETTER_Z) {
        continue
      }
      const path = textOf(pathAt(batch, row))
      if (!path.startsWith(`${QUOTA_ROOT}/`) || !path.endsWith(LIMITS_SUFFIX) || this.byPath.size === MAX_QUOTAS) {
        continue
      }
      const quota = readQuota(path, nodeAt(batch, row).data ?? new Uint8Array())
      const quotaPath = path.slice(QUOTA_ROOT.length, -LIMITS_SUFFIX.length)
      if (quota === null || !('limits' in quota)) continue
      this.byPath.set(quotaPath, { path: quotaPath, limits: quota.limits, count: 0, bytes: 0 })
      this.pathLengths.add(Buffer.byteLength(quotaPath))
    }
  }

  /** Second pass: adds each znode to the usage of the quotas that enclose it. */
  use(batch: NodeBatch): void {
    const { table, view } = batch
    for (let row = 0; row < batch.count; row++) {
      const rowStart = row * ROW_WORDS
      const depth = table[rowStart + ROW.flags]! >>> DEPTH_SHIFT
      // Znodes are in depth-first order, so a quota's subtree ends at the next znode that is not deeper than its root.
      while (this.enclosingQuotas.length > 0 && this.enclosingQuotas.at(-1)!.depth >= depth) this.enclosingQuotas.pop()
      if (this.pathLengths.has(view.getInt32(table[rowStart + ROW.at]!))) {
        const quota = this.byPath.get(textOf(pathAt(batch, row)))
        if (quota !== undefined) this.enclosingQuotas.push({ depth, quota })
      }
      const dataBytes = table[rowStart + ROW.aclAt]! - table[rowStart + ROW.dataAt]! - INT_BYTES
      for (const { quota } of this.enclosingQuotas) {
        quota.count++
        quota.bytes += dataBytes
      }
    }
  }

  report(collector: FindingCollector, file: string): void {
    for (const { path, limits, count, bytes } of this.byPath.values()) {
      if (count === 0) {
        collector.add('tree.quota-without-node', () => ({
          severity: 'info',
          message: 'a quota is set for a znode that does not exist',
          file,
          path,
          remedy: 'Remove the quota with delquota.',
        }))
      }
      for (const [name, unit, severity] of LIMITS) {
        // A negative limit means that the limit is not set.
        const limit = Number(limits[name] ?? -1)
        const used = unit === 'count' ? count : bytes
        if (limit < 0 || used <= limit) continue
        collector.add('tree.quota-exceeded', () => ({
          severity,
          message: `${used} ${unit === 'count' ? 'znodes' : 'bytes'}, the ${severity === 'error' ? 'hard ' : ''}quota is ${limit}`,
          file,
          path,
          evidence: { limit: name, quota: limit, used },
          remedy: 'Delete unneeded data, or raise the quota.',
        }))
      }
    }
  }
}
