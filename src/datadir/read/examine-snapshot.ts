/*
 * Verifies one snapshot.
 *
 * 1. The snapshot is read to its end, checking the structure, the checksums and the references of nodes
 *    (formats/snapshot/node-checks.ts), and computing the tree digest.
 * 2. If the parent of a node is not among its open ancestors, a second pass searches for it. A server accepts a parent
 *    anywhere earlier in the file, although no server writes nodes in that order.
 * 3. The computed digest must match the stored one if the stored zxid equals the zxid in the file name, and nothing
 *    in the tree is newer.
 * 4. The verdict is "damaged" if any finding is an error. Whether a server loads the file is decided separately
 *    (formats/snapshot/server.ts), because servers check less and depend on the name and their settings.
 *
 * `verdict` (is the file intact?) and `serverAccepts` differ. Servers skip some intact files, such as one with a wrong
 * name, and load some damaged ones, such as a gzip file cut inside its last block.
 */

import { statSync } from 'node:fs'
import { isIntactSnapshot, snapshotEndFindings } from '../../formats/snapshot/end-findings.ts'
import { nodeIndex, pathAt } from '../../formats/snapshot/node.ts'
import { type MisplacedNode, NodeChecks } from '../../formats/snapshot/node-checks.ts'
import type { NodeBatch } from '../../formats/snapshot/scan.ts'
import { serverVerdict } from '../../formats/snapshot/server.ts'
import { textOf } from '../../formats/txnlog/filter.ts'
import { DIGEST_VERSION } from '../../formats/txnlog/ops.ts'
import { payloadLimit } from '../../formats/txnlog/scan.ts'
import type { Compression } from '../../io/decompress.ts'
import { maxOf } from '../../support/bigint.ts'
import { type Finding, hasError } from '../../support/finding.ts'
import type { Count, Int } from '../../support/json-types.ts'
import { noProgress } from '../../support/progress.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import { snapshotSkipReason } from '../candidate-snapshot.ts'
import type { SnapshotFile } from '../data-files.ts'
import type { TreeProof } from './open-tree.ts'
import { type ReadableSnapshot, type ReadSnapshotOptions, readSnapshot, type SnapshotDone } from './read-snapshot.ts'
import { digestFindings, nameFindings, serverFindings } from './snapshot-findings.ts'

export interface VerifySnapshotResult {
  readonly verdict: 'valid' | 'damaged'
  readonly file: string
  readonly compression: Compression
  /** @description The oldest release line that writes the readable blocks after the znodes. */
  readonly format: '3.4' | '3.6' | '3.9'
  readonly dbId: bigint | null
  /** @description Number of znode records; one less than srvr reports. */
  readonly nodes: Count
  readonly sessions: Count
  readonly acls: Count
  readonly nameZxid: bigint | null
  readonly digest: VerifiedDigest | null
  readonly lastZxid: bigint | null
  /** @description The transactions that the snapshot may contain only in part. */
  readonly fuzzy: { readonly fromZxid: bigint; readonly toZxid: bigint } | null
  readonly serverAccepts: boolean
  /** @description Verification of the logs after the snapshot. Present with --at or --log-dir. */
  readonly proof?: TreeProof | null
  readonly findings: readonly Finding[]
}

export interface VerifiedDigest {
  readonly stored: bigint
  /** @description Null with --no-digest. */
  readonly computed: bigint | null
  readonly version: Int
  readonly zxid: bigint
  /** Null if the two digests differ but are not required to match. */
  readonly match: boolean | null
}

export interface ExaminedSnapshot {
  readonly result: VerifySnapshotResult
  /** The structure, parents and checksums are valid, so a server with the writer's settings loads it. */
  readonly isIntact: boolean
  /** Computed from the nodes, with UTF-8 paths, even if the file stores no digest; 0 if not requested. */
  readonly treeDigest: bigint
}

export interface ExamineOptions extends ReadSnapshotOptions {
  /** The tree has been verified against the logs, so a stored digest that differs is only stale. */
  readonly staleDigest?: boolean
  /** Receives every batch of znodes. */
  readonly onNodes?: (batch: NodeBatch) => void
}

/** Twice the usual size: few nodes are revisited, so fewer reads matter more than the CPU cache. */
const CHUNK_BYTES = 1 << 20

/** Reads the whole snapshot, and passes its sessions and nodes to `checks`. */
async function scanNodes(
  snapshot: ReadableSnapshot,
  checks: NodeChecks,
  options: ExamineOptions,
): Promise<SnapshotDone> {
  let done: SnapshotDone | undefined
  for await (const part of readSnapshot(snapshot, options, CHUNK_BYTES)) {
    if (part.kind === 'sessions') {
      checks.setSessions(part.sessions)
    } else if (part.kind === 'nodes') {
      checks.batch(part)
      options.onNodes?.(part)
    } else if (part.kind === 'end') {
      done = part
    }
  }
  return done!
}

/** What reading a snapshot has found. */
interface SnapshotScan {
  readonly snapshot: ReadableSnapshot
  readonly done: SnapshotDone
  readonly checks: NodeChecks
  readonly orphans: readonly MisplacedNode[]
  readonly fuzzy: VerifySnapshotResult['fuzzy']
}

export async function examineSnapshot(snapshot: ReadableSnapshot, options: ExamineOptions): Promise<ExaminedSnapshot> {
  const checks = new NodeChecks()
  const done = await scanNodes(snapshot, checks, options)
  const orphans = await trueOrphans(checks.strays, snapshot, options)
  const fuzzy = fuzzySpan(done, snapshot.nameZxid)
  return {
    result: judgeScan({ snapshot, done, checks, orphans, fuzzy }, options),
    isIntact: done.broken === null && orphans.length === 0 && isIntactSnapshot(done.end),
    treeDigest: done.end.summary.digest,
  }
}

function judgeScan(scan: SnapshotScan, options: ExamineOptions): VerifySnapshotResult {
  const { file, nameZxid } = scan.snapshot
  const { end, compression } = scan.done
  const digest = verifyDigest(scan, options)
  const server = judgeAsServer(scan, options)
  const findings = [
    ...structureFindings(scan),
    ...digestFindings(file, digest, end.summary.digest, options.staleDigest ?? false),
    ...nameFindings(scan.snapshot, compression),
  ]
  const verdict = hasError(findings) ? 'damaged' : 'valid'
  return {
    verdict,
    file,
    compression,
    format: formatOf(end.trailer),
    dbId: end.header?.dbId ?? null,
    nodes: end.nodes,
    sessions: end.sessions,
    acls: end.acls,
    nameZxid,
    digest,
    lastZxid: end.trailer?.lastZxid ?? null,
    fuzzy: scan.fuzzy,
    serverAccepts: server.accepts,
    findings: [...findings, ...serverFindings(file, verdict, server)],
  }
}

function judgeAsServer(
  { snapshot, done, checks, orphans }: SnapshotScan,
  { juteMaxbuffer }: ExamineOptions,
): ReturnType<typeof serverVerdict> {
  return serverVerdict({
    ...done,
    form: done.compression,
    namedForm: snapshot.namedForm,
    passesAsPlain: done.compression !== 'none' && passesAsPlain(snapshot),
    limit: payloadLimit(juteMaxbuffer),
    overLimit: checks.overLimit,
    orphans: orphans.length,
    rootQuota: checks.rootQuota,
  })
}

function structureFindings({ snapshot, done, checks, orphans, fuzzy }: SnapshotScan): readonly Finding[] {
  const { file, nameZxid } = snapshot
  const broken = done.broken === null ? null : reasonOf(done.broken)
  return [
    ...snapshotEndFindings(done.end, { file, nameZxid, lastPath: checks.lastPath, broken }),
    ...checks.findings(file, orphans, fuzzy !== null),
  ]
}

export function formatOf(blocks: Pick<LoadedSnapshot, 'digest' | 'lastZxid'> | null): VerifySnapshotResult['format'] {
  if (blocks?.lastZxid != null) return '3.9'
  return blocks?.digest ? '3.6' : '3.4'
}

/** The offset of a parent that has not been found, which sorts after every node. */
const NOT_SEEN = Number.POSITIVE_INFINITY

/** Returns the out-of-order nodes whose parent is nowhere earlier in the file. */
export async function trueOrphans(
  strays: readonly MisplacedNode[],
  snapshot: ReadableSnapshot,
  options: ReadSnapshotOptions,
): Promise<readonly MisplacedNode[]> {
  // Standard input cannot be read twice.
  if (strays.length === 0 || snapshot.file === '-') return strays
  const parentOffsets = new Map(strays.map(({ parent }) => [parent, NOT_SEEN]))
  for await (const part of readSnapshot(snapshot, { ...options, digest: false, progress: noProgress })) {
    if (part.kind !== 'nodes') continue
    for (let row = 0; row < part.count; row++) {
      const path = textOf(pathAt(part, row))
      if (parentOffsets.get(path) === NOT_SEEN) parentOffsets.set(path, nodeIndex(part, row) + part.base)
    }
  }
  return strays.filter(({ parent, offset }) => parentOffsets.get(parent)! >= offset)
}

/**
 * A server keeps applying transactions while it writes a snapshot. Returns the zxids after the one in the name that the
 * file may therefore contain in part, or null if it shows none.
 */
export function fuzzySpan(
  { end: { summary, trailer } }: SnapshotDone,
  nameZxid: bigint | null,
): VerifySnapshotResult['fuzzy'] {
  if (nameZxid === null) return null
  const toZxid = [summary.maxZxid, trailer?.digest?.zxid].filter((zxid) => zxid != null).reduce(maxOf, nameZxid)
  return toZxid === nameZxid ? null : { fromZxid: nameZxid + 1n, toZxid }
}

/** Returns null if the snapshot stores no digest. */
function verifyDigest(
  { snapshot: { nameZxid }, done: { end }, fuzzy }: SnapshotScan,
  options: ExamineOptions,
): VerifiedDigest | null {
  const block = end.trailer?.digest
  // A server that has no digest yet writes a placeholder block with the zxid 0.
  if (block == null || block.zxid <= 0n) return null

  const { value: stored, version, zxid } = block
  const { digest, asciiDigest } = end.summary
  if (!options.digest) return { stored, computed: null, version, zxid, match: null }
  const isKnownVersion = version === DIGEST_VERSION
  // A JVM hashes paths in its default charset, so the digests for both UTF-8 and ASCII are accepted.
  const isEqual = stored === digest || stored === asciiDigest
  if (isKnownVersion && isEqual) return { stored, computed: stored, version, zxid, match: true }

  const describesWholeTree = nameZxid !== 0n && zxid === nameZxid && fuzzy === null
  const mustMatch = isKnownVersion && describesWholeTree
  return { stored, computed: digest, version, zxid, match: mustMatch ? false : null }
}

/**
 * Whether the file is named like an uncompressed snapshot and passes a server's first check as one. A pipe is not
 * opened again, because that would block.
 */
function passesAsPlain(snapshot: SnapshotFile): boolean {
  return snapshot.namedForm === 'none' && statSync(snapshot.file).isFile() && snapshotSkipReason(snapshot) === undefined
}

function reasonOf({ cause, message }: Error): string {
  return cause instanceof Error ? cause.message : message
}
