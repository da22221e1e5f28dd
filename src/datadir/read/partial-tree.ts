/*
 * Streams a snapshot and loads only one znode, its ancestors and optionally its children. The checksums and the digest are
 * still verified over the whole file.
 *
 * Only intact snapshots in depth-first order, as servers write them, are handled. Any other is rejected, so that
 * results and error messages come from the complete loader (tree/load.ts) alone.
 */
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { FIRST_FREE } from '../../formats/kernel/kernel.ts'
import type { AclTable } from '../../formats/snapshot/acls.ts'
import { DEPTH_SHIFT, NODE_FLAG, ROW, ROW_WORDS } from '../../formats/snapshot/kernel/kernel.ts'
import { AFTER_DATA_BYTES, pathAt } from '../../formats/snapshot/node.ts'
import type { NodeBatch, SnapshotEnd } from '../../formats/snapshot/scan.ts'
import { Siblings } from '../../formats/snapshot/siblings.ts'
import { isValidChecksum } from '../../formats/snapshot/trailer.ts'
import { DIGEST_VERSION } from '../../formats/txnlog/ops.ts'
import { encodeAcls } from '../../formats/txnlog/txn/acl.ts'
import { maxOf } from '../../support/bigint.ts'
import { noProgress } from '../../support/progress.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import type { Tree } from '../../tree/tree.ts'
import type { SnapshotFile } from '../data-files.ts'
import type { TreeFocus } from './load-file.ts'
import { type ReadSnapshotOptions, readSnapshot } from './read-snapshot.ts'

const IRREGULAR = NODE_FLAG.parentNotOpen | NODE_FLAG.overLimit | NODE_FLAG.noSlash
/** Limits the memory used to detect duplicate paths. Longer child lists are checked in chunks of this size. */
const MAX_SIBLINGS = 1_000_000

/** Returns undefined if the snapshot needs the complete loader. Throws `input.*` if the file cannot be read. */
export async function loadPartial(
  tree: Tree,
  snapshot: SnapshotFile,
  focus: TreeFocus,
  options: Pick<ReadSnapshotOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<LoadedSnapshot | undefined> {
  const loader = new FocusLoader(tree, focus)
  for await (const part of readSnapshot(snapshot, { ...options, digest: true, progress: noProgress })) {
    if (part.kind === 'acls' && !addAcls(tree, part.acls)) return undefined
    if (part.kind === 'nodes' && !loader.add(part)) return undefined
    if (part.kind !== 'end' || part.broken !== null || !isIntact(part.end)) continue
    if (hasWrongDigest(part.end, snapshot.nameZxid)) return undefined
    return loadedSnapshot(part.end, tree, loader)
  }
  return undefined
}

function loadedSnapshot(
  { bytes, header, trailer, summary }: SnapshotEnd,
  tree: Tree,
  loader: FocusLoader,
): LoadedSnapshot {
  const { digest, lastZxid } = trailer!
  return {
    bytes,
    dbId: header!.dbId,
    // The stored digest is already verified. A replay compares it again, so it is replaced by the partial tree's.
    digest: digest === null ? null : { ...digest, value: tree.digest() },
    lastZxid,
    highestZxid: maxOf(summary.maxZxid ?? 0n, 0n),
    highestTimeMs: maxOf(summary.maxTimeMs ?? 0n, 0n),
    childCounts: loader.childCounts,
  }
}

/** If nothing is replayed, a digest stored for a different zxid is not compared. */
function hasWrongDigest({ trailer, summary }: SnapshotEnd, nameZxid: bigint | null): boolean {
  const { digest } = trailer!
  if (digest?.version !== DIGEST_VERSION || digest.zxid <= 0n) return false
  const isCompared = nameZxid === null || digest.zxid === nameZxid
  return isCompared && digest.value !== summary.digest && digest.value !== summary.asciiDigest
}

function isIntact({ problem, trailer, after, nullAcl, longAcl }: SnapshotEnd): boolean {
  const hasInvalidAcl = nullAcl !== null || longAcl !== null
  if (problem !== null || trailer === null || hasInvalidAcl) return false
  return !trailer.cut && trailer.checksums.every(isValidChecksum) && trailer.bytes === after!.bytes.length
}

/** Returns false for an ACL that must be validated by the complete loader. */
function addAcls({ kernel, limit }: Tree, acls: AclTable): boolean {
  for (const ref of acls.refs()) {
    const bytes = encodeAcls(acls.list(ref)!)
    if (bytes.length > limit) return false
    kernel.log.bytes().set(bytes, FIRST_FREE)
    kernel.addAcl(ref, FIRST_FREE, bytes.length)
  }
  return true
}

class FocusLoader {
  readonly childCounts = new Map<number, number>()
  private readonly tree: Tree
  /** The paths from the root down to the focus, by depth: '', '/a' and '/a/b'. A snapshot stores the root as ''. */
  private readonly focusPaths: readonly Buffer[]
  /** The greatest depth at which znodes are loaded. */
  private readonly maxDepth: number
  private readonly siblings = new Siblings()
  /** The tree rows of the loaded ancestors of the next znode, by depth, and how many children each has so far. */
  private readonly ancestors: { readonly row: number; children: number }[] = []
  private loadedCount = 0

  constructor(tree: Tree, { path, children }: TreeFocus) {
    const names = path === '/' ? [''] : path.split('/')
    this.tree = tree
    this.focusPaths = names.map((_, depth) => Buffer.from(names.slice(0, depth + 1).join('/')))
    const focusDepth = names.length - 1
    this.maxDepth = children ? focusDepth + 1 : focusDepth
  }

  /** Returns false if the batch has a znode that is out of order, too large or a duplicate. */
  add(batch: NodeBatch): boolean {
    const { table, count } = batch
    const { ancestors, maxDepth } = this
    if (this.siblings.size > MAX_SIBLINGS) this.siblings.clear()
    const hasDuplicate = this.siblings.addRows(table, 0, count) < count
    if (hasDuplicate) return false
    for (let row = 0; row < count; row++) {
      // Only a child of a loaded znode matters, so deeper rows are skipped. Below the greatest loaded depth, the
      // children need only be counted, which skipRows does as well.
      const countsChildren = ancestors.length > maxDepth
      const skipped = skipRows(table, row, count, ancestors.length, countsChildren)
      row = skipped.next
      if (skipped.children > 0) ancestors.at(-1)!.children += skipped.children
      if (row === count) break
      const flags = table[row * ROW_WORDS + ROW.flags]!
      if ((flags & IRREGULAR) !== 0) return false
      this.visit(batch, row, flags >>> DEPTH_SHIFT)
    }
    for (const ancestor of ancestors) this.storeChildCount(ancestor)
    // The tree has fewer znodes than were loaded if a path occurred twice.
    return this.loadedCount === this.tree.counts().nodes
  }

  /** Counts the znode as a child of its parent, and loads it if it is part of the focus. */
  private visit(batch: NodeBatch, row: number, depth: number): void {
    const { ancestors, focusPaths, maxDepth } = this
    while (ancestors.length > depth) this.storeChildCount(ancestors.pop()!)
    if (depth > 0) ancestors[depth - 1]!.children++
    if (depth > maxDepth) return
    const isChildOfFocus = depth === focusPaths.length
    if (isChildOfFocus || isPath(batch, row, focusPaths[depth]!)) this.load(batch, row)
  }

  private storeChildCount({ row, children }: FocusLoader['ancestors'][number]): void {
    if (children > 0) this.childCounts.set(row, children)
  }

  /**
   * Copies the znode's record to the kernel's scratch memory at FIRST_FREE and loads it from there. The kernel is also
   * given the distance between that address and the file offset, because values stay in the file.
   */
  private load(batch: NodeBatch, row: number): void {
    const { kernel, limit } = this.tree
    const from = batch.table[row * ROW_WORDS + ROW.at]!
    const to = batch.table[row * ROW_WORDS + ROW.aclAt]! + AFTER_DATA_BYTES
    kernel.log.bytes().set(batch.bytes.subarray(from, to), FIRST_FREE)
    kernel.loadNodes(FIRST_FREE, FIRST_FREE + to - from, limit, batch.base + from - FIRST_FREE, 0)
    this.ancestors.push({ row: kernel.find(pathAt(batch, row)), children: 0 })
    this.loadedCount++
  }
}

/**
 * The hot loop for nearly all znodes. Skips the regular rows deeper than `depth`. If `countsChildren` is set, it also skips
 * and counts those at `depth`.
 */
function skipRows(
  table: Uint32Array,
  from: number,
  to: number,
  depth: number,
  countsChildren: boolean,
): { next: number; children: number } {
  // Local copies keep the loop from loading module bindings for each row.
  const words = ROW_WORDS
  const irregular = IRREGULAR
  const depthShift = DEPTH_SHIFT
  const minDepth = countsChildren ? depth : depth + 1
  let children = 0
  let next = from
  for (let at = from * words + ROW.flags; next < to; next++, at += words) {
    const flags = table[at]!
    if ((flags & irregular) !== 0 || flags >>> depthShift < minDepth) break
    if (flags >>> depthShift === depth) children++
  }
  return { next, children }
}

function isPath({ bytes, table }: NodeBatch, row: number, path: Uint8Array): boolean {
  const from = table[row * ROW_WORDS + ROW.at]! + INT_BYTES
  if (table[row * ROW_WORDS + ROW.dataAt]! - from !== path.length) return false
  for (let i = path.length - 1; i >= 0; i--) if (bytes[from + i] !== path[i]) return false
  return true
}
