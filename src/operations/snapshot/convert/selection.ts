/*
 * Selects the znodes to keep. Ancestors of kept znodes and the built-in znodes are also kept. A quota is kept or
 * removed with its subtree.
 */

import { INT_BYTES } from '../../../formats/jute/sizes.ts'
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { type NodeKind, nodeKind, SLASH, STAT } from '../../../formats/snapshot/node.ts'
import type { NodeBatch } from '../../../formats/snapshot/scan.ts'
import { ZkopsError } from '../../../support/errors.ts'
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
  const keptPaths = keep.map(selectedPath)
  const prunedPaths = prune.map(selectedPath)
  const specifiedPaths = [...keptPaths, ...prunedPaths]
  for (const { path } of prunedPaths) {
    if (path === '' || (BUILT_IN as readonly string[]).includes(path)) {
      throw new ZkopsError('usage', `cannot prune ${path || '/'}: every server requires this znode`)
    }
  }
  const withQuota = (paths: readonly SelectedPath[]) => [
    ...paths,
    ...paths.filter(({ path }) => !path.startsWith(QUOTA)).map(quotaOf),
  ]
  const keepRules =
    keptPaths.length === 0
      ? undefined
      : [...withQuota(keptPaths), ...BUILT_IN.map((path) => ({ ...selectedPath(path), exact: true }))]
  const pruneRules = withQuota(prunedPaths)
  return {
    selects: dropSessions || keepRules !== undefined || pruneRules.length > 0,
    keeps(batch, row) {
      const { bytes, table } = batch
      const from = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
      const to = table[row * ROW_WORDS + ROW.dataAt]!
      for (const path of specifiedPaths) path.matched ||= isEqual(path.bytes, bytes, from, to)
      if (dropSessions && kindAt(batch, row) === 'ephemeral') return false
      for (const path of pruneRules) if (isWithin(bytes, from, to, path.bytes)) return false
      return keepRules === undefined || isKept(bytes, from, to, keepRules)
    },
    unmatchedPath: () => specifiedPaths.find(({ matched }) => !matched)?.path,
  }
}

/** Whether the path at [from, to) leads to a kept path or is below one. A loop avoids a closure per znode. */
function isKept(bytes: Uint8Array, from: number, to: number, keptPaths: readonly SelectedPath[]): boolean {
  for (const path of keptPaths) {
    if (isAncestorOrSelf(bytes, from, to, path.bytes)) return true
    if (!path.exact && isWithin(bytes, from, to, path.bytes)) return true
  }
  return false
}

export function kindAt({ table, view }: NodeBatch, row: number): NodeKind {
  if ((table[row * ROW_WORDS + ROW.flags]! & NODE_FLAG.owned) === 0) return 'persistent'
  return nodeKind(view.getBigInt64(table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner))
}

function selectedPath(path: string): SelectedPath {
  checkStoredPath(path)
  const storedPath = path === '/' ? '' : path
  return { path: storedPath, bytes: Buffer.from(storedPath), matched: false, exact: false }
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
function isAncestorOrSelf(bytes: Uint8Array, from: number, to: number, below: Buffer): boolean {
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
