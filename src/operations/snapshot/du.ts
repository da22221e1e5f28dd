/* snapshot du: streams a single snapshot file if possible, and otherwise loads the tree into memory. */

import { findSnapshots } from '../../datadir/data-files.ts'
import { findingsAtEnd } from '../../datadir/read/intact-snapshot.ts'
import { damagedSnapshot } from '../../datadir/read/open-tree.ts'
import { readSnapshot } from '../../datadir/read/read-snapshot.ts'
import { openInput, type TreeOptions } from '../../input/open.ts'
import type { Finding } from '../../support/finding.ts'
import { limitHeapGrowth } from '../../support/heap-growth.ts'
import { isLatest } from '../../support/point-in-time.ts'
import { type DiskUsageOptions, type LazyDiskUsage, lazyDiskUsage } from '../../znodes/disk-usage.ts'
import { openOfflineTree } from '../../znodes/offline.ts'
import { type NcduOptions, ncduFile, writeNcdu } from './browse/ncdu-file.ts'
import { type NcduStream, ncduStream } from './browse/ncdu-stream.ts'
import { MANY_PREFIXES, usageStream } from './browse/usage-stream.ts'

export interface DuSnapshotOptions extends TreeOptions, DiskUsageOptions {
  readonly ncdu?: NcduOptions | undefined
}

export interface UsageOfTree {
  readonly usage: LazyDiskUsage
  readonly zxid: bigint | null
  readonly timeMs: number | null
  readonly findings: readonly Finding[]
}

/** Throws the errors of `openTree` and `lazyDiskUsage`. */
export async function duSnapshot(options: DuSnapshotOptions): Promise<UsageOfTree> {
  const { path, ncdu } = options
  const input = await openInput(options, 'tree')
  const { kind, location: inputPath, at = {}, logDir } = input
  const isSingleFile = kind === 'file' && inputPath !== '-' && logDir === undefined
  if (isSingleFile && isLatest(at)) {
    const result = await streamedUsage(inputPath, options)
    if (result !== undefined) return result
  }
  const source = await openOfflineTree(input)
  const usage = await lazyDiskUsage(source, options)
  const mayListMany = options.top === undefined && usage.nodes >= MANY_PREFIXES
  if (mayListMany) limitHeapGrowth()
  if (ncdu !== undefined) await writeNcdu(source, path, ncdu)
  return { usage, zxid: source.zxid, timeMs: source.timeMs, findings: source.findings }
}

/** Returns undefined if the full tree is needed, because the order is unusual or the znode was not found. */
async function streamedUsage(inputPath: string, options: DuSnapshotOptions): Promise<UsageOfTree | undefined> {
  const { path, ncdu } = options
  if (ncdu === undefined) return scanUsage(inputPath, options)
  let result: UsageOfTree | undefined
  await ncduFile(ncdu, async (write) => {
    result = await scanUsage(inputPath, options, ncduStream(path, write))
    return result !== undefined
  })
  return result
}

async function scanUsage(
  inputPath: string,
  options: DuSnapshotOptions,
  items?: NcduStream,
): Promise<UsageOfTree | undefined> {
  const [snapshot] = await findSnapshots(inputPath)
  const counter = usageStream(options)
  for await (const part of readSnapshot(snapshot!, options)) {
    if (part.kind === 'nodes') {
      if (!counter.add(part)) return undefined
      items?.add(part)
    }
    if (part.kind !== 'end') continue
    const damage = findingsAtEnd(part, inputPath, snapshot!.nameZxid).find(({ severity }) => severity === 'error')
    if (damage !== undefined) throw damagedSnapshot(inputPath, damage)
    const usage = counter.result()
    items?.end()
    const zxid = snapshot!.nameZxid ?? part.end.trailer?.lastZxid ?? null
    if (usage === undefined) return undefined
    const { maxTimeMs } = part.end.summary
    return { usage, zxid, timeMs: maxTimeMs ? Number(maxTimeMs) : null, findings: [] }
  }
  return undefined
}
