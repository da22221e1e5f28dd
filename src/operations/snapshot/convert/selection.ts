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
  /** Whether the znode is kept. Also records which specified paths exist, for `unmatchedPath`. */
  keeps(batch: NodeBatch, row: number): boolean
  /** Returns a specified path that no znode has matched so far. */
  unmatchedPath(): string | undefined
}

interface SelectedPath {
  /** As a snapshot stores it: the root is the empty string. */
  readonly path: string
  readonly bytes: Buffer
  /** Set once a znode with exactly this path has been seen. */
  matched: boolean
  /** Matches only the znode itself, without its descendants. */
  readonly exact: boolean
}

const BUILT_IN = ['/zookeeper', '/zookeeper/quota', '/zookeeper/config'] as const
const QUOTA_ROOT = '/zookeeper/quota'

/** Throws `usage` for an invalid path, or for pruning a required znode. */
export function selector({ keep, prune, dropSessions }: Selection): Selector {
  const keptPaths = keep.map(parseSelectedPath)
  const prunedPaths = prune.map(parseSelectedPath)
  const specifiedPaths = [...keptPaths, ...prunedPaths]
  for (const { path } of prunedPaths) {
    if (path === '' || (BUILT_IN as readonly string[]).includes(path)) {
      throw new ZkopsError('usage', `cannot prune ${path || '/'}: every server requires this znode`)
    }
  }
  const withQuota = (paths: readonly SelectedPath[]) => [
    ...paths,
    ...paths.filter(({ path }) => !path.startsWith(QUOTA_ROOT)).map(quotaSubtree),
  ]
  // Without paths to keep, there are no keep rules, and everything that is not pruned is kept.
  const keepRules =
    keptPaths.length === 0
      ? undefined
      : [...withQuota(keptPaths), ...BUILT_IN.map((path) => ({ ...parseSelectedPath(path), exact: true }))]
  const pruneRules = withQuota(prunedPaths)
  return {
    selects: dropSessions || keepRules !== undefined || pruneRules.length > 0,
    keeps(batch, row) {
      const { bytes, table } = batch
      const from = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
      const to = table[row * ROW_WORDS + ROW.dataAt]!
      for (const path of specifiedPaths) path.matched ||= isSamePath(path.bytes, bytes, from, to)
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

function parseSelectedPath(path: string): SelectedPath {
  checkStoredPath(path)
  const storedPath = path === '/' ? '' : path
  return { path: storedPath, bytes: Buffer.from(storedPath), matched: false, exact: false }
}

/** The subtree that stores the quotas of a path and its descendants. */
function quotaSubtree({ path }: SelectedPath): SelectedPath {
  return { path, bytes: Buffer.from(`${QUOTA_ROOT}${path}`), matched: true, exact: false }
}

/** Whether the path at [from, to) is `top` or a descendant. Offsets avoid allocating a view per znode. */
function isWithin(bytes: Uint8Array, from: number, to: number, top: Buffer): boolean {
  const end = from + top.length
  if (to < end || (to > end && bytes[end] !== SLASH)) return false
  return isSamePath(top, bytes, from, end)
}

/** Whether the path at [from, to) is `descendant` or an ancestor of it. */
function isAncestorOrSelf(bytes: Uint8Array, from: number, to: number, descendant: Buffer): boolean {
  const length = to - from
  if (descendant.length < length || (descendant.length > length && descendant[length] !== SLASH)) return false
  return hasSamePrefix(descendant, bytes, from, length)
}

function isSamePath(path: Buffer, bytes: Uint8Array, from: number, to: number): boolean {
  return path.length === to - from && hasSamePrefix(path, bytes, from, path.length)
}

/** Compares the first `length` bytes of both paths. It runs backwards, because the last bytes differ most often. */
function hasSamePrefix(path: Buffer, bytes: Uint8Array, from: number, length: number): boolean {
  for (let i = length - 1; i >= 0; i--) if (bytes[from + i] !== path[i]) return false
  return true
}
