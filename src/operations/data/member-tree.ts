/* Reads a member's data: the tree restored from its files, and the writes in valid records after any damage. */

import { type LogFile, listLogs } from '../../datadir/data-files.ts'
import { restoreVerified } from '../../datadir/read/proved-restore.ts'
import type { ReadOptions } from '../../datadir/read/read-logs.ts'
import type { DataLocation } from '../../datadir/resolve/input.ts'
import { ignoreCodes } from '../../support/errors.ts'
import type { ZnodeState } from '../../tree/verdict/znode-state.ts'
import { withLaterWrites } from './later-writes.ts'
import { toRestoredTree } from './restored-tree.ts'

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

const SYSTEM_PATHS: ReadonlySet<string> = new Set(['/', '/zookeeper', '/zkops', '/zkops/planned-work'])

/** The persistent znodes that neither the server nor zkops has created. */
export const applicationPaths = ({ znodes }: MemberTree): readonly string[] =>
  [...znodes.paths()].filter((path) => !SYSTEM_PATHS.has(path) && znodes.get(path)?.ephemeral === false)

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
export async function listMemberLogs({ logs }: MemberDirectories): Promise<readonly LogFile[]> {
  return (await listLogs(logs).catch(ignoreCodes('input.missing')))?.logs ?? []
}
