/*
 * Selects the znodes to keep. Ancestors of kept znodes and the built-in znodes are also kept. A quota is kept or
 * removed with its subtree.
 */
import { NODE_FLAG, ROW, ROW_WORDS } from '../../../formats/snapshot/kernel/kernel.ts'
import { STAT } from '../../../formats/snapshot/node.ts'
import { nodeKind } from '../../../formats/snapshot/owner.ts'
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
      const from = table[row * ROW_WORDS + ROW.at]! + 4
      const to = table[row * ROW_WORDS + ROW.dataAt]!
      for (const one of specified) one.matched ||= isEqual(one.bytes, bytes, from, to)
      if (dropSessions && batch.table[row * ROW_WORDS + ROW.flags]! & NODE_FLAG.owned) {
        const owner = batch.view.getBigInt64(table[row * ROW_WORDS + ROW.aclAt]! + STAT.ephemeralOwner)
        if (nodeKind(owner) === 'ephemeral') return false
      }
      for (const one of pruneAll) if (isWithin(bytes, from, to, one.bytes)) return false
      if (keepAll === undefined) return true
      for (const one of keepAll) {
        if (isParent(bytes, from, to, one.bytes) || (!one.exact && isWithin(bytes, from, to, one.bytes))) return true
      }
      return false
    },
    unmatchedPath: () => specified.find(({ matched }) => !matched)?.path,
  }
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

const SLASH = 0x2f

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
