/* Summarizes a simulated start for the doctor's result. */
import { basename } from 'node:path'
import { isSince } from '../../../../config/release.ts'
import { treeSizeOf } from '../../../../datadir/startup/heap.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { LoaderSettings, Role } from '../../../../datadir/startup/settings.ts'
import { hex64 } from '../../../../support/bigint.ts'
import type { Count } from '../../../../support/json-types.ts'
import { treeHeapBytes } from '../../../../tree/needs.ts'

export interface Prediction {
  /** @description The release or release line for which startup is predicted. */
  readonly server: string
  readonly role: Role
  readonly outcome: 'serves' | 'refuses'
  /** @description Code of the finding that prevents startup. */
  readonly reason: string | null
  /** @description The message that the server will log. */
  readonly message: string
  /** @description Name of the snapshot that is loaded. */
  readonly snapshot: string | null
  /** @description Names of the logs that are opened. */
  readonly logs: readonly string[]
  readonly lastZxid: bigint | null
  /** @description Znode count as srvr reports it; null for an ensemble member. */
  readonly nodes: Count | null
  readonly digest: bigint | null
  /** @description False if the server will log a mismatch; null if no digest was compared. */
  readonly digestMatches: boolean | null
  /** @description Estimated heap usage of the tree; null if the server refuses to start. */
  readonly treeHeapBytes: Count | null
}

export interface ChainLink {
  readonly file: string
  readonly kind: 'snapshot' | 'log'
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  readonly records: Count
  readonly state: 'used' | 'passed' | 'ends-early'
}

export function predictionOf(start: Start, settings: LoaderSettings): Prediction {
  const { release, role } = settings
  const { refusal, picked, replayed, lastZxid, tree } = start
  const serves = refusal === null
  const comparedDigests = replayed?.digests.compared ?? 0
  const hasMismatch = (replayed?.digests.mismatches ?? 0) > 0 || hasSnapshotMismatch(replayed)
  const hasComparedDigests = comparedDigests > 0 || replayed?.snapshotDigest != null
  return {
    server: release.name,
    role,
    outcome: serves ? 'serves' : 'refuses',
    reason: refusal?.code ?? null,
    message: messageOf(start, settings),
    snapshot: picked?.snapshot ? basename(picked.snapshot.file) : null,
    logs: (replayed?.logs ?? []).map(({ log }) => basename(log.file)),
    lastZxid,
    // srvr counts the root twice.
    nodes: serves && role === 'standalone' ? tree.counts().nodes + 1 : null,
    digest: serves ? start.digest : null,
    digestMatches: serves && hasComparedDigests ? !hasMismatch : null,
    treeHeapBytes: serves ? treeHeapBytes(treeSizeOf(tree)) : null,
  }
}

/** The server logs a stale snapshot digest as a mismatch, like a wrong one. */
function hasSnapshotMismatch(replayed: Start['replayed']): boolean {
  return replayed?.snapshotDigest === 'wrong' || replayed?.snapshotDigest === 'stale'
}

/**
 * Returns the most informative line that the server would log, in ZooKeeper's own words: a refusal, a digest mismatch,
 * a skipped snapshot, a note on the epoch files, or else the release's line for a normal start.
 */
export function messageOf(
  { refusal, picked, replayed, epochs, lastZxid }: Start,
  { release, role }: LoaderSettings,
): string {
  if (refusal !== null) return refusal.message

  const mismatch = replayed?.digests.firstMismatch ?? null
  if (mismatch !== null) return `First digest mismatch on txn: ${mismatch.header}`
  const mismatchedSnapshotDigest = hasSnapshotMismatch(replayed) ? picked?.snapshot?.digest : undefined
  if (mismatchedSnapshotDigest) return `Digests are not matching. Value is Zxid. Value:${mismatchedSnapshotDigest.zxid}`

  const skippedSnapshots = picked?.unloaded ?? []
  const reportedSnapshot =
    skippedSnapshots.find(({ how }) => how === 'fails') ?? skippedSnapshots.find(({ message }) => message !== null)
  if (reportedSnapshot?.message) return reportedSnapshot.message

  const note = epochs?.outcome === 'serves' ? epochs.notes[0] : undefined
  if (note !== undefined) return note

  if (isSince(release, '3.6.0')) return `highest zxid is ${hex64(lastZxid!)}`
  if (isSince(release, '3.5.0') && role === 'standalone') return `Snapshotting: ${hex64(lastZxid!)}`
  // Without a snapshot, the server logs nothing.
  return picked?.snapshot ? `Reading snapshot ${picked.snapshot.file}` : ''
}

export function chainOf({ picked, replayed }: Start): readonly ChainLink[] {
  const snapshot = picked?.snapshot
  const link = (file: string, zxid: bigint, state: ChainLink['state']): ChainLink => {
    return { file, kind: 'snapshot', firstZxid: zxid, lastZxid: zxid, records: 0, state }
  }
  return [
    ...(picked?.unloaded ?? []).map(({ file, nameZxid }) => link(file, nameZxid, 'passed')),
    ...(snapshot ? [link(snapshot.file, snapshot.nameZxid, 'used')] : []),
    ...(replayed?.logs ?? []).map(({ log, tail, records, firstZxid, lastZxid }): ChainLink => {
      const state = tail === 'damaged' ? 'ends-early' : 'used'
      return { file: log.file, kind: 'log', firstZxid, lastZxid, records, state }
    }),
  ]
}
