/* Reads a member's data: the tree restored from its files, and the writes in valid records after any damage. */

import type { Acl } from '../../change/znodes/model.ts'
import { type LogFile, listLogs, logsFrom } from '../../datadir/data-files.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { Restored } from '../../datadir/read/restore.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { crc32 } from '../../formats/checksum/crc32.ts'
import { juteReader } from '../../formats/jute/reader.ts'
import { OPEN_ACL_REF } from '../../formats/snapshot/acls.ts'
import { DIGEST_STAT, nodeKind } from '../../formats/snapshot/node.ts'
import { txnAt } from '../../formats/txnlog/decode.ts'
import { textOf, writesOf } from '../../formats/txnlog/filter.ts'
import { isFailedMulti } from '../../formats/txnlog/ops.ts'
import type { Txn, TxnBody } from '../../formats/txnlog/types.ts'
import { readAcl, readList } from '../../formats/wire/records.ts'
import { follows } from '../../formats/zxid.ts'
import { maxOf, minOf } from '../../support/bigint.ts'
import { ignoreCodes } from '../../support/errors.ts'
import { hasError } from '../../support/finding.ts'
import { parentPath } from '../../support/znode-path.ts'
import { statBytesOf } from '../../tree/kernel/plain-nodes.ts'
import { rowOf } from '../../tree/tree.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { readRun } from '../log/repair/runs.ts'
import { salvageWithRaisedLimit } from '../log/repair/salvaged.ts'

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

export const isShared = (path: string): boolean => !path.startsWith('/zookeeper/')

/** The persistent znodes that neither the server nor zkops has created. */
export const applicationPaths = ({ znodes }: MemberTree): readonly string[] =>
  [...znodes.paths()].filter((path) => !/^\/(zookeeper|zkops)?$/.test(path) && znodes.get(path)?.ephemeral === false)

/** The size of a stat as the digest covers it. */
const DIGESTED_STAT_BYTES = 60
const ZERO_STAT = new Uint8Array(DIGESTED_STAT_BYTES)

/**
 * A restored tree keeps no values, only the CRC of each znode's path, value and stat. A CRC is linear, so an XOR with the
 * CRC of the stat leaves a number that depends on the path and the value alone.
 */
const withoutStat = (digest: number, stat: Uint8Array): number => digest ^ crc32(stat)

/** Computes the `value` of a `ZnodeState`. The digest uses an empty path for the root znode. */
export function valueFingerprint(path: string, data: Uint8Array | null): number {
  const start = crc32(data ?? new Uint8Array(), crc32(Buffer.from(path === '/' ? '' : path)))
  return withoutStat(crc32(ZERO_STAT, start), ZERO_STAT)
}

/** Computes the `acl` of a `ZnodeState`, ignoring order and duplicates. */
export function aclFingerprint(acl: readonly Acl[]): string {
  return [...new Set(acl.map(({ perms, scheme, id }) => `${perms} ${scheme} ${id}`))].sort().join('\n')
}

const storedAcl = (bytes: Uint8Array): readonly Acl[] => readList(juteReader(Buffer.from(bytes)), readAcl)

/** Throws `input.*` if a log cannot be opened. */
export async function readMemberTree(location: MemberDirectories, options: ReadOptions): Promise<MemberTree> {
  const restored = await restoreTree(location, options)
  if (restored?.isIntact) return { location, restored, znodes: restored }
  const base = restored ?? { zxid: 0n, completeZxid: 0n, paths: () => [], get: () => null }
  return { location, restored, znodes: await withLaterWrites(base, location, options) }
}

/** The tree at `zxid` or before it (default: the last one); null if no snapshot is usable. Throws `input.*`. */
export async function restoreTree(
  location: MemberDirectories,
  options: ReadOptions,
  zxid?: bigint,
): Promise<RestoredTree | null> {
  const { juteMaxbuffer, signal, progress } = options
  const logs = (await logsOf(location)).length === 0 ? [] : [location.logs]
  const until = zxid === undefined ? {} : { zxid }
  const request = { snapshots: [location.snapshots], logs, until, juteMaxbuffer, signal, progress }
  return (await restoreVerified(request).then(treeOf, ignoreCodes('input.no-snapshots'))) ?? null
}

/** A new log disk has no version-2 until a server starts on it. */
async function logsOf({ logs }: MemberDirectories): Promise<readonly LogFile[]> {
  return (await listLogs(logs).catch(ignoreCodes('input.missing')))?.logs ?? []
}

/** A mismatch does not count if a later digest matches again. */
function mismatchZxidOf(proof: Restored['proof'], snapshotZxid: bigint): bigint | null {
  const { firstMismatch, snapshotDigest } = proof
  if (firstMismatch?.matchesAgainAt === null) return firstMismatch.zxid
  const isSnapshotWrong = snapshotDigest === 'wrong' && proof.checked === proof.mismatches
  return isSnapshotWrong ? snapshotZxid : null
}

function treeOf({ tree: { kernel }, snapshot, proof, findings }: Restored): RestoredTree {
  const { fromZxid, toZxid } = proof
  const digest = kernel.digest()
  kernel.digestIn('utf8', true)
  const aclLists = [...kernel.acls(), [OPEN_ACL_REF, OPEN_ACL_BYTES] as const]
  const acls = new Map(aclLists.map(([id, bytes]) => [id, crc32(bytes)]))
  const aclFingerprints = new Map(aclLists.map(([id, bytes]) => [id, aclFingerprint(storedAcl(bytes))]))
  const aclOf = (row: number): number => acls.get(kernel.aclId(row)) ?? 0
  const aclSum = kernel.rows().reduce((sum, row) => (sum + Math.imul(kernel.digestOf(row), aclOf(row))) | 0, 0)

  const snapshotZxid = snapshot?.zxid ?? 0n
  const isJoined = fromZxid === null || follows(snapshot?.zxid ?? null, fromZxid)
  // A replay stops at damage but continues after a gap. The finding for a gap records the last zxid before it.
  const breaks = findings.flatMap(({ severity, evidence }) =>
    severity === 'error' && typeof evidence?.previous === 'bigint' ? [evidence.previous] : [],
  )
  return {
    zxid: toZxid,
    completeZxid: isJoined ? maxOf(snapshotZxid, breaks.reduce(minOf, toZxid)) : snapshotZxid,
    digest,
    fingerprint: `${kernel.digest()} ${aclSum}`,
    snapshot: snapshot?.file ?? null,
    snapshotZxid,
    hasDigests: proof.checked > 0 || (snapshot?.digest ?? null) !== null,
    mismatchZxid: mismatchZxidOf(proof, snapshotZxid),
    isIntact: isJoined && !hasError(findings),
    *paths() {
      for (const row of kernel.rows().slice()) {
        const path = textOf(kernel.pathView(row)) || '/'
        if (isShared(path)) yield path
      }
    },
    get(path) {
      const row = rowOf(kernel, path)
      if (row === 0) return null
      const stat = kernel.stat(row)
      const { czxid, ctime, mzxid, mtime, pzxid, version, aversion, ephemeralOwner } = stat
      const ephemeral = nodeKind(ephemeralOwner) === 'ephemeral'
      const checksum = `${kernel.digestWithPzxid(row, 0n)} ${aclOf(row)}`
      const value = withoutStat(kernel.digestOf(row), statBytesOf(stat, DIGEST_STAT))
      const acl = aclFingerprints.get(kernel.aclId(row))
      const created = { zxid: czxid, timeMs: ctime }
      return { created, mzxid, mtime, pzxid, version, aversion, ephemeral, checksum, value, acl }
    },
  }
}

/** A replay stops at damage, so the later records are applied only to the stats. */
async function withLaterWrites(base: Znodes, location: MemberDirectories, given: ReadOptions): Promise<Znodes> {
  const later = new Map<string, ZnodeState | null>()
  const laterDeletions = new Map<string, bigint>()
  const get = (path: string): ZnodeState | null => (later.has(path) ? later.get(path)! : base.get(path))
  const { all, options } = await salvageWithRaisedLimit(logsFrom(await logsOf(location), base.zxid + 1n), given)
  let { zxid } = base
  for (const { survey, chain } of all) {
    for (const run of chain.filter(({ lastZxid }) => lastZxid > zxid)) {
      for await (const batch of readRun(survey.log.file, run, options)) {
        for (let i = 0; i < batch.count; i++) {
          const txn = txnAt(batch, i)
          if (txn.header.zxid > zxid) applyWrites(txn, get, later, laterDeletions)
          zxid = maxOf(zxid, txn.header.zxid)
        }
      }
    }
  }
  given.progress.finish()
  return {
    zxid,
    completeZxid: base.completeZxid,
    laterDeletions,
    get,
    *paths() {
      for (const path of base.paths()) if (!later.has(path)) yield path
      for (const [path, state] of later) if (state !== null && isShared(path)) yield path
    },
  }
}

/** A failed multi is logged with the operations before the failure, but none of them is applied. */
export function appliedWrites(body: TxnBody): readonly TxnBody[] {
  return isFailedMulti(body) ? [] : writesOf(body)
}

function applyWrites(
  { header, body }: Txn,
  get: Znodes['get'],
  into: Map<string, ZnodeState | null>,
  deletions: Map<string, bigint>,
): void {
  const { zxid, timeMs } = header
  const writeDefaults = {
    created: null,
    mzxid: zxid,
    mtime: timeMs,
    pzxid: 0n,
    version: 0,
    aversion: 0,
    ephemeral: false,
  }
  const change = (path: string, fields: Partial<ZnodeState>, fallback: ZnodeState | null = null): void => {
    const old = get(path) ?? fallback
    if (old !== null) into.set(path, { ...old, checksum: undefined, ...fields })
  }
  for (const write of appliedWrites(body)) {
    if (!('path' in write) || write.path === null) continue
    const path = textOf(write.path) || '/'
    const value = 'data' in write ? valueFingerprint(path, write.data) : undefined
    if (write.kind === 'setData') {
      change(path, { mzxid: zxid, mtime: timeMs, version: write.version, value }, writeDefaults)
    } else if (write.kind === 'setACL') {
      change(path, { aversion: write.version, acl: undefined })
    } else if (write.kind === 'delete') {
      into.set(path, null)
      deletions.set(path, zxid)
      change(parentPath(path), { pzxid: zxid })
    } else {
      const ephemeral = write.kind === 'create' && write.ephemeral
      into.set(path, { ...writeDefaults, created: { zxid, timeMs }, pzxid: zxid, ephemeral, value })
      change(parentPath(path), { pzxid: zxid })
    }
  }
}
