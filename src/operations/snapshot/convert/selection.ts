/*
 * Selects the znodes to keep. Ancestors of kept znodes and the built-in znodes are also kept. A quota is kept or
 * removed with its subtree.
 */

import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot } from '../../../datadir/read/read-snapshot.ts'
import { INT_BYTES } from '../../../formats/jute/reader.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, type NodeKind, nodeKind, pathAt, SLASH, STAT } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import type { DigestBlock } from '../../../formats/snapshot/trailer.ts'
import { textOf } from '../../../formats/txnlog/filter.ts'
import { MAX_LOSS_ZNODES } from '../../../support/change.ts'
import { ZkopsError } from '../../../support/errors.ts'
import { noProgress } from '../../../support/progress.ts'
import { checkStoredPath } from '../../../support/znode-path.ts'

export interface Selection {
  /** The subtrees to keep. An empty list keeps everything. */
  readonly keep: readonly string[]
  /** The subtrees to remove. */
  readonly prune: readonly string[]
  /** Removes the sessions and their ephemeral znodes. */
  readonly dropSessions: boolean
}

export interface Selector {
  /** False if every znode is kept. */
  readonly selects: boolean
  keeps(batch: NodeBatch, row: number): boolean
  /** Returns a specified path that no znode has matched so far. */
  unmatchedPath(): string | undefined
}

interface SelectedPath {
  readonly path: string
  readonly bytes: Buffer
  matched: boolean
  /** Matches only the znode itself, without its descendants. */
  readonly exact: boolean
}

const BUILT_IN = ['/zookeeper', '/zookeeper/quota', '/zookeeper/config'] as const
const QUOTA = '/zookeeper/quota'

/** Throws `usage` for an invalid path, or for pruning a required znode. */
export function selector({ keep, prune, dropSessions }: Selection): Selector {
  const kept = keep.map(selectedPath)
  const pruned = prune.map(selectedPath)
  const specified = [...kept, ...pruned]
  for (const { path } of pruned) {
    if (path === '' || (BUILT_IN as readonly string[]).includes(path)) {
      throw new ZkopsError('usage', `cannot prune ${path || '/'}: every server requires this znode`)
    }
  }
  const withQuota = (paths: readonly SelectedPath[]) => [
    ...paths,
    ...paths.filter(({ path }) => !path.startsWith(QUOTA)).map(quotaOf),
  ]
  const keepAll =
    kept.length === 0
      ? undefined
      : [...withQuota(kept), ...BUILT_IN.map((path) => ({ ...selectedPath(path), exact: true }))]
  const pruneAll = withQuota(pruned)
  return {
    selects: dropSessions || keepAll !== undefined || pruneAll.length > 0,
    keeps(batch, row) {
      const { bytes, table } = batch
      const from = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
      const to = table[row * ROW_WORDS + ROW.dataAt]!
      for (const path of specified) path.matched ||= isEqual(path.bytes, bytes, from, to)
      if (dropSessions && kindAt(batch, row) === 'ephemeral') return false
      for (const path of pruneAll) if (isWithin(bytes, from, to, path.bytes)) return false
      return keepAll === undefined || isKept(bytes, from, to, keepAll)
    },
    unmatchedPath: () => specified.find(({ matched }) => !matched)?.path,
  }
}

/** Whether the path at [from, to) leads to a kept path or is below one. A loop avoids a closure per znode. */
function isKept(bytes: Uint8Array, from: number, to: number, kept: readonly SelectedPath[]): boolean {
  for (const path of kept) {
    if (isParent(bytes, from, to, path.bytes)) return true
    if (!path.exact && isWithin(bytes, from, to, path.bytes)) return true
  }
  return false
}

function kindAt({ table, view }: NodeBatch, row: number): NodeKind {
  if ((table[row * ROW_WORDS + ROW.flags]! & NODE_FLAG.owned) === 0) return 'persistent'
  return nodeKind(view.getBigInt64(table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner))
}

function selectedPath(path: string): SelectedPath {
  checkStoredPath(path)
  const real = path === '/' ? '' : path
  return { path: real, bytes: Buffer.from(real), matched: false, exact: false }
}

/** The subtree that stores the quotas of a path and its descendants. */
function quotaOf({ path }: SelectedPath): SelectedPath {
  return { path, bytes: Buffer.from(`${QUOTA}${path}`), matched: true, exact: false }
}

/** Whether the path at [from, to) is `top` or a descendant. Offsets avoid allocating a view per znode. */
function isWithin(bytes: Uint8Array, from: number, to: number, top: Buffer): boolean {
  const end = from + top.length
  if (to < end || (to > end && bytes[end] !== SLASH)) return false
  return isEqual(top, bytes, from, end)
}

/** Whether the path at [from, to) is `below` or an ancestor of it. */
function isParent(bytes: Uint8Array, from: number, to: number, below: Buffer): boolean {
  const length = to - from
  if (below.length < length || (below.length > length && below[length] !== SLASH)) return false
  return equalsAt(below, bytes, from, length)
}

function isEqual(path: Buffer, bytes: Uint8Array, from: number, to: number): boolean {
  return path.length === to - from && equalsAt(path, bytes, from, path.length)
}

/** Compares backwards, because the last bytes differ most often. */
function equalsAt(path: Buffer, bytes: Uint8Array, from: number, length: number): boolean {
  for (let i = length - 1; i >= 0; i--) if (bytes[from + i] !== path[i]) return false
  return true
}

/** Counts of the kept and removed znodes. */
export interface SelectionCounts {
  readonly keptByKind: Readonly<Record<NodeKind, number>>
  readonly nodes: number
  /** The serialized size of the kept znodes. */
  readonly keptBytes: number
  readonly removed: number
  readonly removedBytes: number
  /** The paths of the first MAX_LOSS_ZNODES removed znodes. */
  readonly removedZnodes: readonly string[]
  readonly unmatchedPath: string | undefined
  readonly block: DigestBlock | null
}

/** Reads the snapshot to its end. Throws `input.*`. */
export async function countSelection(
  file: ReadableSnapshot,
  selection: Selection,
  options: ReadSnapshotOptions,
): Promise<SelectionCounts> {
  const chosen = selector(selection)
  const keptByKind = { persistent: 0, ephemeral: 0, container: 0, ttl: 0 }
  const removedZnodes: string[] = []
  const totals = { nodes: 0, keptBytes: 0, removed: 0, removedBytes: 0 }
  let block: DigestBlock | null = null
  // The sums are local, because V8 boxes a captured number on the heap at every update.
  const count = (batch: NodeBatch): void => {
    let bytes = 0
    let keptInBatch = 0
    let removedInBatch = 0
    for (let row = 0; row < batch.count; row++) {
      const aclAt = batch.table[row * ROW_WORDS + ROW.aclAt]!
      if (!chosen.selects || chosen.keeps(batch, row)) {
        keptByKind[kindAt(batch, row)]++
        keptInBatch += aclAt + AFTER_DATA_BYTES - batch.table[row * ROW_WORDS + ROW.at]!
        continue
      }
      removedInBatch++
      bytes += aclAt - batch.table[row * ROW_WORDS + ROW.dataAt]! - INT_BYTES
      if (removedZnodes.length < MAX_LOSS_ZNODES) removedZnodes.push(textOf(pathAt(batch, row)))
    }
    totals.nodes += batch.count - removedInBatch
    totals.keptBytes += keptInBatch
    totals.removed += removedInBatch
    totals.removedBytes += bytes
  }
  for await (const part of readSnapshot(file, { ...options, digest: false, progress: noProgress })) {
    if (part.kind === 'nodes') count(part)
    else if (part.kind === 'end') block = part.end.trailer?.digest ?? null
  }
  return { ...totals, keptByKind, removedZnodes, unmatchedPath: chosen.unmatchedPath(), block }
}
