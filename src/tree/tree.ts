/*
 * The in-memory data tree of a server: a snapshot (load.ts) with the logged transactions applied (replay.ts). It holds
 * names, stats and ACLs. Values stay in their files.
 */

import { NO_ROW, type Stat, type TreeCounts, type TreeKernel, type ValueLocation } from './kernel/tree-kernel.ts'
import { createWasmTree } from './kernel/wasm-tree.ts'
import { FAITHFUL_RULES } from './rules.ts'

export interface TreeOptions {
  /** The replay rules; see rules.ts. */
  readonly rules?: number
  /** Whether owners 0xff… are TTLs (`extendedTypesEnabled`). */
  readonly extendedTypes?: boolean
  /** The longest string or buffer that a server accepts, in bytes; see payloadLimit. */
  readonly limit: number
  /** Overrides the kernel in tests. */
  readonly kernel?: TreeKernel
}

export interface TreeNode {
  /** Bytes of the path; the root's is empty. */
  readonly path: Uint8Array
  readonly stat: Stat
  readonly aclId: bigint
  readonly value: ValueLocation
}

export interface Tree {
  /** For load.ts, replay.ts and writers. */
  readonly kernel: TreeKernel
  readonly limit: number
  readonly rules: number
  /** Signed, as stored. */
  digest(): bigint
  counts(): TreeCounts
  /** The server's zk_approximate_data_size: the size of all paths and values. The root counts twice, as "" and "/". */
  approximateDataSize(): number
  sessions(): ReadonlyMap<bigint, number>
  /** The serialized `vector<ACL>` by id. A znode's id may be missing (dangling), and -1 is the open ACL. */
  acls(): ReadonlyMap<bigint, Uint8Array>
  lookup(path: string): TreeNode | undefined
  /** Yields every znode that is reachable from the root: parents before children, siblings in any order. */
  walk(): Generator<TreeNode>
  /** The rows in the order of `walk`, for writers that avoid an object per znode. */
  walkRows(): Uint32Array
}

/** The allowance for the fields of a record other than its path and value. */
const RECORD_MARGIN_BYTES = 1024
const MIN_BUFFER_BYTES = 4 << 20
/** Leaves three quarters of the memory for the tree. */
const MAX_BUFFER_BYTES = 1 << 30

/** Creates a tree without znodes; `loadFresh` adds those of a new server. Throws `input.too-large`. */
export function createTree(options: TreeOptions): Tree {
  const { limit, rules = FAITHFUL_RULES, extendedTypes = true } = options
  const kernel = options.kernel ?? createWasmTree()
  // A record has at most two strings. One that does not fit causes input.too-large.
  const maxRecordBytes = 2 * limit + RECORD_MARGIN_BYTES
  const bufferBytes = Math.min(Math.max(MIN_BUFFER_BYTES, maxRecordBytes), MAX_BUFFER_BYTES)
  kernel.open(rules, extendedTypes, bufferBytes)

  const nodeOf = (row: number): TreeNode => ({
    path: kernel.pathOf(row),
    stat: kernel.stat(row),
    aclId: kernel.aclId(row),
    value: kernel.value(row),
  })
  function walkRows(): Uint32Array {
    return kernel.walkRows(kernel.find(new Uint8Array()))
  }
  return {
    kernel,
    limit,
    rules,
    digest: () => kernel.digest(),
    counts: () => kernel.counts(),
    approximateDataSize() {
      const { valueBytes, pathUnits } = kernel.counts()
      const root = kernel.find(new Uint8Array())
      const rootAliasSize = root === NO_ROW ? 0 : '/'.length + Math.max(0, kernel.value(root).length)
      return valueBytes + pathUnits + rootAliasSize
    },
    sessions: () => kernel.sessions(),
    acls: () => kernel.acls(),
    lookup(path) {
      const row = rowOf(kernel, path)
      return row === NO_ROW ? undefined : nodeOf(row)
    },
    walkRows,
    *walk() {
      for (const row of walkRows()) yield nodeOf(row)
    },
  }
}

/** The row of a znode, or NO_ROW if it does not exist. */
export function rowOf(kernel: TreeKernel, path: string): number {
  return kernel.find(Buffer.from(path === '/' ? '' : path))
}

/** Indexes children by parent: eight bytes per row, sorted by parent row for binary search. */
export function childIndex(kernel: TreeKernel): { push(parent: number, into: number[]): void } {
  const rows = kernel.rows()
  const count = rows.length
  const keys = new BigUint64Array(count)
  // The low half of a key is the row and the high half its parent, so that sorting groups by parent.
  const halves = new Uint32Array(keys.buffer)
  for (let i = 0; i < count; i++) {
    halves[2 * i] = rows[i]!
    halves[2 * i + 1] = kernel.parentOf(rows[i]!)
  }
  keys.sort()
  return {
    push(parent, into) {
      if (kernel.isLeaf(parent)) return
      let low = 0
      let high = count
      while (low < high) {
        const middle = (low + high) >>> 1
        if (halves[2 * middle + 1]! < parent) low = middle + 1
        else high = middle
      }
      for (let i = low; i < count && halves[2 * i + 1] === parent; i++) into.push(halves[2 * i]!)
    },
  }
}
