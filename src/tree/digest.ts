/*
 * The known reasons why the digest of a correct tree can differ from the one in a transaction. Each cause is verified
 * before it is accepted.
 *
 * 1. charset: `path.getBytes()` uses the JVM's default charset. Under a C or Latin-1 locale (Java up to 17), characters
 *    that it lacks are hashed as "?". The digest matches with that charset.
 * 2. dead-sessions: a starting leader or standalone server deletes the ephemerals of sessions that are not in the
 *    session table, without a transaction (ZooKeeperServer.loadData). The digest matches without them.
 * 3. lost-ttl: without `extendedTypesEnabled`, the same start treats TTL nodes as ephemerals of dead sessions.
 * 4. repeated-record: servers apply a record again even if its zxid is not above all earlier ones (a backup copy of a
 *    log in the directory), which can revert the tree.
 * 5. fuzzy-snapshot: the snapshot has no digest (3.5, digests disabled, after a SNAP sync), or has changes from after
 *    the transaction of its digest. The comparison starts while the tree is ahead of the log, and must match later.
 * 6. undigested-history: the transactions before the first digest had none (an upgrade from 3.5, digests disabled).
 */

import { nodeKind } from '../formats/snapshot/node.ts'
import { CHARSET, type Charset, NO_ROW, type TreeKernel } from './kernel/tree-kernel.ts'

export type MismatchCause =
  'charset' | 'dead-sessions' | 'lost-ttl' | 'repeated-record' | 'fuzzy-snapshot' | 'undigested-history'

/**
 * Tests causes 1 to 3 for a tree that should have the signed digest `expected`, and adjusts the tree if one matches.
 * `previousZxid` is the zxid before the transaction that carries the digest.
 */
export function explainMismatch(kernel: TreeKernel, expected: bigint, previousZxid: bigint): MismatchCause | undefined {
  if (adoptCharset(kernel, expected)) return 'charset'
  const unsignedDigest = BigInt.asUintN(64, expected)
  const deadEphemeralRows = [...kernel.deadEphemerals().values()].flat()
  const isTtl = (row: number): boolean => nodeKind(kernel.ownerOf(row)) === 'ttl'
  const ttlRows = kernel.counts().ttls === 0 ? [] : [...kernel.rows()].filter(isTtl)
  const cleanups: readonly (readonly [MismatchCause, readonly number[]])[] = [
    ['dead-sessions', deadEphemeralRows],
    ['lost-ttl', [...deadEphemeralRows, ...ttlRows]],
  ]
  for (const [cause, rows] of cleanups) {
    if (rows.length === 0) continue
    const digestAfterCleanup = BigInt.asUintN(64, kernel.digest() + digestDelta(kernel, rows, previousZxid))
    if (digestAfterCleanup !== unsignedDigest) continue
    for (const row of rows) kernel.deleteRow(row, previousZxid)
    return cause
  }
  return undefined
}

/** Switches the tree to the charset whose digest is `expected`, if there is one. */
export function adoptCharset(kernel: TreeKernel, expected: bigint): boolean {
  if (kernel.counts().notAscii === 0) return false
  const otherCharsets = (Object.keys(CHARSET) as Charset[]).filter((charset) => charset !== kernel.charset())
  const matchingCharset = otherCharsets.find((charset) => kernel.digestIn(charset, false) === expected)
  if (matchingCharset === undefined) return false
  kernel.digestIn(matchingCharset, true)
  return true
}

/** The change in the tree digest if these rows are deleted at `zxid`. */
function digestDelta(kernel: TreeKernel, rows: readonly number[], zxid: bigint): bigint {
  let sum = 0n
  const parents = new Set<number>()
  for (const row of rows) {
    sum -= BigInt(kernel.digestOf(row))
    parents.add(kernel.parentOf(row))
  }
  for (const parent of parents) {
    if (parent === NO_ROW || kernel.stat(parent).pzxid >= zxid) continue
    sum += BigInt(kernel.digestWithPzxid(parent, zxid)) - BigInt(kernel.digestOf(parent))
  }
  return sum
}

/**
 * A snapshot's digest that differs is only `stale` if later transactions confirm the tree: the snapshot was written
 * during a transaction, or dead sessions were cleaned up in between. A server still logs the mismatch.
 */
export function judgeSnapshotMismatch(matchedCount: number, hasUnexplainedMismatch: boolean): 'stale' | 'wrong' {
  return matchedCount > 0 && !hasUnexplainedMismatch ? 'stale' : 'wrong'
}
