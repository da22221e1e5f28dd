/* Serializes a tree as a snapshot. The rows go to formats/snapshot/writer.ts without an object per znode. */

import { LONG_BYTES } from '../../formats/jute/sizes.ts'
import { CLOSED_ACL } from '../../formats/snapshot/acls.ts'
import { createSnapshotKernel } from '../../formats/snapshot/kernel/create.ts'
import { snapshotWriter } from '../../formats/snapshot/writer.ts'
import { DIGEST_VERSION } from '../../formats/txnlog/ops.ts'
import { decodeAcls } from '../../formats/txnlog/txn/acl.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Tree } from '../../tree/tree.ts'
import { NODE_OVERHEAD_BYTES, nodePieces } from './node-pieces.ts'

export interface SnapshotContent {
  readonly tree: Tree
  /** The files, indexed by the source number in the location of a value. */
  readonly sources: readonly string[]
  readonly sessions: ReadonlyMap<bigint, number>
  readonly zxid: bigint
  readonly blocks: { readonly digest: boolean; readonly lastZxid: boolean }
  /** References to ACLs that were lost. They are written as `CLOSED_ACL`. */
  readonly closedLists?: Iterable<bigint>
  /** Overrides the ACL reference that the tree has for a row. */
  readonly aclOf?: (row: number) => bigint
}

interface SerializeOptions {
  /** The result of `tree.walkRows()`. */
  readonly rows: Uint32Array
  /** The caller reads the result back and compares its digest with the tree's, so the check here is skipped. */
  readonly isChecked?: boolean
}

/** Whether the digest of the written rows must equal the tree digest. A server hashes paths in its JVM's charset. */
export function hasDigestOfTree(tree: Tree, rows: Uint32Array): boolean {
  return tree.kernel.charset() === 'utf8' && rows.length === tree.counts().nodes
}

/** The size of a tree's znodes and ACLs in a snapshot, from its counters. It is too low for paths that are not ASCII. */
export function serializedSize(tree: Tree): number {
  const { nodes, pathUnits, valueBytes } = tree.counts()
  const aclBytes = [...tree.acls().values()].reduce((sum, list) => sum + LONG_BYTES + list.length, 0)
  return nodes * NODE_OVERHEAD_BYTES + pathUnits + valueBytes + aclBytes
}

/** Yields the snapshot in pieces, each valid until the next is requested. Throws `input.*` or `stopped.*`. */
export async function* treeBytes(
  { tree, sources, sessions, zxid, blocks, closedLists = [], aclOf }: SnapshotContent,
  signal: AbortSignal,
  { rows, isChecked = false }: SerializeOptions = { rows: tree.walkRows() },
): AsyncGenerator<Uint8Array> {
  const pieces: Uint8Array[] = []
  const acls = [
    ...[...tree.acls()].map(([ref, list]) => [ref, decodeAcls(list)] as const),
    ...[...closedLists].map((ref) => [ref, CLOSED_ACL] as const),
  ]
  const writer = snapshotWriter(createSnapshotKernel(), (piece) => pieces.push(piece), { sumsDigest: !isChecked })
  writer.begin({
    sessions: [...sessions].map(([id, timeoutMs]) => ({ id, timeoutMs })),
    sessionCount: sessions.size,
    acls,
  })
  for await (const piece of nodePieces(tree, rows, sources, signal, aclOf)) {
    writer.rawNodes(piece)
    yield* pieces.splice(0)
  }
  const digest = writer.digest()
  if (!isChecked && hasDigestOfTree(tree, rows) && BigInt.asIntN(64, digest) !== tree.digest()) {
    throw new ZkopsError('stopped.verify', 'the data read again from the input files does not match the tree', {
      hint: 'No output was kept. Check that the input is not being modified, then run the command again.',
    })
  }
  // The tree's digest uses the servers' charset, but applies only if every znode was written.
  const value = rows.length === tree.counts().nodes ? tree.digest() : digest
  writer.end({
    digest: blocks.digest ? { zxid, version: DIGEST_VERSION, value } : null,
    lastZxid: blocks.lastZxid ? zxid : null,
  })
  yield* pieces.splice(0)
}
