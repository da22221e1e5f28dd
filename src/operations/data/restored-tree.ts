/*
 * Presents the result of a restore in the form in which members are compared. The kernel is the table that stores the
 * tree, with one row for each znode. The proof records which zxids were replayed, and whether their digests matched.
 */

import { crc32 } from 'node:zlib'
import type { Acl } from '../../change/znodes/model.ts'
import type { Restored } from '../../datadir/read/restore.ts'
import { juteReader } from '../../formats/jute/reader.ts'
import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { DIGEST_STAT, nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { readAcl, readList } from '../../formats/wire/records.ts'
import { follows } from '../../formats/zxid.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { hasError } from '../../support/finding.ts'
import { NO_ROW, statBytesOf } from '../../tree/kernel/tree-kernel.ts'
import { rowOf } from '../../tree/tree.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { aclFingerprint, isShared, withoutStat } from './fingerprints.ts'
import type { RestoredTree } from './member-tree.ts'

type Kernel = Restored['tree']['kernel']

/** `vector<ACL>` with world:anyone and all permissions, which a snapshot need not define. */
const OPEN_ACL_BYTES = Buffer.from('\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone', 'latin1')

export function toRestoredTree(restored: Restored): RestoredTree {
  const { snapshot, proof, findings } = restored
  const { kernel } = restored.tree
  const digest = kernel.digest()
  // The fingerprints need UTF-8 paths regardless of the JVM's charset. Switching changes the kernel's digests, so the
  // reported digest was read before.
  kernel.digestIn('utf8', true)
  const acls = indexAcls(kernel)
  const aclSum = sumOfAcls(kernel, acls)

  const snapshotZxid = snapshot?.zxid ?? 0n
  return {
    zxid: proof.toZxid,
    completeZxid: completeZxidOf(restored, snapshotZxid),
    digest,
    fingerprint: `${kernel.digest()} ${aclSum}`,
    snapshot: snapshot?.file ?? null,
    snapshotZxid,
    hasDigests: proof.checked > 0 || snapshot?.digest != null,
    mismatchZxid: mismatchZxidOf(proof, snapshotZxid),
    isIntact: logsContinueSnapshot(restored) && !hasError(findings),
    paths: () => sharedPaths(kernel),
    get: (path) => znodeStateAt(path, kernel, acls),
  }
}

function logsContinueSnapshot({ snapshot, proof }: Restored): boolean {
  return proof.fromZxid === null || follows(snapshot?.zxid ?? null, proof.fromZxid)
}

/** A replay stops at damage but continues after a gap. The finding for a gap records the last zxid before it. */
function completeZxidOf(restored: Restored, snapshotZxid: bigint): bigint {
  if (!logsContinueSnapshot(restored)) return snapshotZxid
  let completeZxid = restored.proof.toZxid
  for (const { severity, evidence } of restored.findings) {
    const zxidBeforeGap = evidence?.previous
    if (severity === 'error' && typeof zxidBeforeGap === 'bigint') completeZxid = minOf(completeZxid, zxidBeforeGap)
  }
  return maxOf(snapshotZxid, completeZxid)
}

/** The zxid at which the tree stopped matching the stored digests. Null if it never did, or matches again later. */
function mismatchZxidOf(proof: Restored['proof'], snapshotZxid: bigint): bigint | null {
  const { firstMismatch, snapshotDigest } = proof
  // `matchesAgainAt` is null if no later digest matches.
  if (firstMismatch?.matchesAgainAt === null) return firstMismatch.zxid
  // A wrong snapshot digest counts only if no logged digest has matched since.
  const isSnapshotWrong = snapshotDigest === 'wrong' && proof.checked === proof.mismatches
  return isSnapshotWrong ? snapshotZxid : null
}

interface AclIndex {
  /** The checksum of the stored bytes of a row's ACL. */
  checksumOf(row: number): number
  /** The fingerprint of its entries, which can be compared with the ACL that a running server returns. */
  fingerprintOf(row: number): ZnodeState['acl']
}

const parseAcl = (bytes: Uint8Array): readonly Acl[] => readList(juteReader(Buffer.from(bytes)), readAcl)

function indexAcls(kernel: Kernel): AclIndex {
  const aclLists = [...kernel.acls(), [OPEN_ACL_REF, OPEN_ACL_BYTES] as const]
  const checksums = new Map(aclLists.map(([id, bytes]) => [id, crc32(bytes)]))
  const fingerprints = new Map(aclLists.map(([id, bytes]) => [id, aclFingerprint(parseAcl(bytes))]))
  return {
    checksumOf: (row) => checksums.get(kernel.aclId(row)) ?? 0,
    fingerprintOf: (row) => fingerprints.get(kernel.aclId(row)),
  }
}

/** A 32-bit sum that ties each ACL to its znode, and does not depend on the order of the rows. */
function sumOfAcls(kernel: Kernel, acls: AclIndex): number {
  return kernel.rows().reduce((sum, row) => (sum + Math.imul(kernel.digestOf(row), acls.checksumOf(row))) | 0, 0)
}

function* sharedPaths(kernel: Kernel): Iterable<string> {
  for (const row of kernel.rows().slice()) {
    const path = textOf(kernel.pathView(row)) || '/'
    if (isShared(path)) yield path
  }
}

function znodeStateAt(path: string, kernel: Kernel, acls: AclIndex): ZnodeState | null {
  const row = rowOf(kernel, path)
  if (row === NO_ROW) return null
  const stat = kernel.stat(row)
  const { czxid, ctime, mzxid, mtime, pzxid, version, aversion, ephemeralOwner } = stat
  const ephemeral = nodeKind(ephemeralOwner) === 'ephemeral'
  const checksum = `${kernel.digestWithPzxid(row, 0n)} ${acls.checksumOf(row)}`
  const dataChecksum = withoutStat(kernel.digestOf(row), statBytesOf(stat, DIGEST_STAT))
  const acl = acls.fingerprintOf(row)
  const created = { zxid: czxid, timeMs: ctime }
  return { created, mzxid, mtime, pzxid, version, aversion, ephemeral, checksum, value: dataChecksum, acl }
}
