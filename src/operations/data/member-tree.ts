/* Reads a member's data: the tree restored from its files, and the writes in valid records after any damage. */

import type { Acl } from '../../change/znodes/model.ts'
import { type LogFile, listLogs } from '../../datadir/data-files.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { Restored } from '../../datadir/read/restore.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { crc32 } from '../../formats/checksum/crc32.ts'
import { juteReader } from '../../formats/jute/reader.ts'
import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { DIGEST_STAT, nodeKind } from '../../formats/snapshot/node.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { readAcl, readList } from '../../formats/wire/records.ts'
import { follows } from '../../formats/zxid.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { hasError } from '../../support/finding.ts'
import { statBytesOf } from '../../tree/kernel/plain-nodes.ts'
import { rowOf } from '../../tree/tree.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { aclFingerprint, isShared, withoutStat } from './fingerprints.ts'
import { withLaterWrites } from './later-writes.ts'

type MemberDirectories = Pick<DataLocation, 'snapshots' | 'logs'>

export interface Znodes {
  /** The last zxid that could be read. */
  readonly zxid: bigint
  /** No transaction up to this zxid is damaged or missing. */
  readonly completeZxid: bigint
  /** All paths except the quotas and the membership, which each server maintains for itself. */
  paths(): Iterable<string>
  get(path: string): ZnodeState | null
  /** The zxids of deletions in valid records after damage, which a reader of the logs does not reach. */
  readonly laterDeletions?: ReadonlyMap<string, bigint>
}

export interface RestoredTree extends Znodes {
  readonly digest: bigint
  /** Equal for equal trees. Unlike the digest, it covers the ACLs and does not depend on the JVM's charset. */
  readonly fingerprint: string
  readonly snapshot: string | null
  /** The zxid of that snapshot; 0 without one. */
  readonly snapshotZxid: bigint
  readonly hasDigests: boolean
  /** The zxid at which the tree stopped matching the member's stored digests; null if the final tree matches. */
  readonly mismatchZxid: bigint | null
  /** False if the replayed logs have damage or a gap. */
  readonly isIntact: boolean
}

export interface MemberTree {
  readonly location: MemberDirectories
  /** Null if no snapshot can be loaded. */
  readonly restored: RestoredTree | null
  readonly znodes: Znodes
}

/** `vector<ACL>` with world:anyone and all permissions, which a snapshot need not define. */
const OPEN_ACL_BYTES = Buffer.from('\0\0\0\x01\0\0\0\x1f\0\0\0\x05world\0\0\0\x06anyone', 'latin1')

/** The result of `rowOf` for a path that is not in the tree. */
const NO_ROW = 0
const SYSTEM_PATHS: ReadonlySet<string> = new Set(['/', '/zookeeper', '/zkops'])

/** The persistent znodes that neither the server nor zkops has created. */
export const applicationPaths = ({ znodes }: MemberTree): readonly string[] =>
  [...znodes.paths()].filter((path) => !SYSTEM_PATHS.has(path) && znodes.get(path)?.ephemeral === false)

const parseAcl = (bytes: Uint8Array): readonly Acl[] => readList(juteReader(Buffer.from(bytes)), readAcl)

/** Throws `input.*` if a log cannot be opened. */
export async function readMemberTree(location: MemberDirectories, options: ReadOptions): Promise<MemberTree> {
  const restored = await restoreTree(location, options)
  if (restored?.isIntact) return { location, restored, znodes: restored }
  const replayedZnodes = restored ?? { zxid: 0n, completeZxid: 0n, paths: () => [], get: () => null }
  return { location, restored, znodes: await withLaterWrites(replayedZnodes, await listMemberLogs(location), options) }
}

/** The tree at `zxid` or before it (default: the last one); null if no snapshot is usable. Throws `input.*`. */
export async function restoreTree(
  location: MemberDirectories,
  options: ReadOptions,
  zxid?: bigint,
): Promise<RestoredTree | null> {
  const { juteMaxbuffer, signal, progress } = options
  const logs = (await listMemberLogs(location)).length === 0 ? [] : [location.logs]
  const until = zxid === undefined ? {} : { zxid }
  const request = { snapshots: [location.snapshots], logs, until, juteMaxbuffer, signal, progress }
  return (await restoreVerified(request).then(toRestoredTree, ignoreCodes('input.no-snapshots'))) ?? null
}

/** A new log disk has no version-2 until a server starts on it, so a missing directory counts as empty. */
async function listMemberLogs({ logs }: MemberDirectories): Promise<readonly LogFile[]> {
  return (await listLogs(logs).catch(ignoreCodes('input.missing')))?.logs ?? []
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

function toRestoredTree({ tree: { kernel }, snapshot, proof, findings }: Restored): RestoredTree {
  const { fromZxid, toZxid } = proof
  const digest = kernel.digest()
  // The fingerprints need UTF-8 paths regardless of the JVM's charset. Switching changes the kernel's digests, so the
  // reported digest was read before.
  kernel.digestIn('utf8', true)
  const aclLists = [...kernel.acls(), [OPEN_ACL_REF, OPEN_ACL_BYTES] as const]
  const aclChecksums = new Map(aclLists.map(([id, bytes]) => [id, crc32(bytes)]))
  const aclFingerprints = new Map(aclLists.map(([id, bytes]) => [id, aclFingerprint(parseAcl(bytes))]))
  const aclChecksumOf = (row: number): number => aclChecksums.get(kernel.aclId(row)) ?? 0
  // A 32-bit sum that ties each ACL to its znode, and does not depend on the order of the rows.
  const aclSum = kernel.rows().reduce((sum, row) => (sum + Math.imul(kernel.digestOf(row), aclChecksumOf(row))) | 0, 0)

  const snapshotZxid = snapshot?.zxid ?? 0n
  const logsContinueSnapshot = fromZxid === null || follows(snapshot?.zxid ?? null, fromZxid)
  // A replay stops at damage but continues after a gap. The finding for a gap records the last zxid before it.
  const zxidsBeforeGaps = findings.flatMap(({ severity, evidence }) =>
    severity === 'error' && typeof evidence?.previous === 'bigint' ? [evidence.previous] : [],
  )
  return {
    zxid: toZxid,
    completeZxid: logsContinueSnapshot ? maxOf(snapshotZxid, zxidsBeforeGaps.reduce(minOf, toZxid)) : snapshotZxid,
    digest,
    fingerprint: `${kernel.digest()} ${aclSum}`,
    snapshot: snapshot?.file ?? null,
    snapshotZxid,
    hasDigests: proof.checked > 0 || snapshot?.digest != null,
    mismatchZxid: mismatchZxidOf(proof, snapshotZxid),
    isIntact: logsContinueSnapshot && !hasError(findings),
    *paths() {
      for (const row of kernel.rows().slice()) {
        const path = textOf(kernel.pathView(row)) || '/'
        if (isShared(path)) yield path
      }
    },
    get(path) {
      const row = rowOf(kernel, path)
      if (row === NO_ROW) return null
      const stat = kernel.stat(row)
      const { czxid, ctime, mzxid, mtime, pzxid, version, aversion, ephemeralOwner } = stat
      const ephemeral = nodeKind(ephemeralOwner) === 'ephemeral'
      const checksum = `${kernel.digestWithPzxid(row, 0n)} ${aclChecksumOf(row)}`
      const dataChecksum = withoutStat(kernel.digestOf(row), statBytesOf(stat, DIGEST_STAT))
      const acl = aclFingerprints.get(kernel.aclId(row))
      const created = { zxid: czxid, timeMs: ctime }
      return { created, mzxid, mtime, pzxid, version, aversion, ephemeral, checksum, value: dataChecksum, acl }
    },
  }
}
