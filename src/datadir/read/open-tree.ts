/*
 * Opens the tree at a point in time, for every command that reads one:
 *
 *   a snapshot alone                 exactly that file; its name gives the zxid
 *   a snapshot and a log directory   that file and the logs after it, up to the point in time
 *   a directory                      its newest usable snapshot at or before the point in time, and the logs after it
 */

import { ANY_JUTE_MAXBUFFER, DEFAULT_JUTE_MAXBUFFER, payloadLimit } from '../../formats/txnlog/scan.ts'
import { follows } from '../../formats/zxid.ts'
import { spoolStdin } from '../../io/stdin-copy.ts'
import { asksForLimit } from '../../support/advice.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { isLatest } from '../../support/point-in-time.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import { type Mismatch, type ReplayProof, startReplay } from '../../tree/replay.ts'
import { createTree, type Tree } from '../../tree/tree.ts'
import { findSnapshots, snapshotFile } from '../data-files.ts'
import type { DataInput } from '../resolve/input.ts'
import { findPointInTime } from './find-point-in-time.ts'
import { loadFile, loadFocus, type TreeFocus } from './load-file.ts'
import { restoreVerified } from './proved-restore.ts'
import type { Rejected, Restored } from './restore.ts'
import type { RestorePoint } from './restore-point.ts'
import { treeFinding } from './tree-findings.ts'
import { REACHED, type TreeReach, treeReach, treeTimeMs } from './tree-reach.ts'

export interface OpenTreeOptions extends DataInput {
  /** The only part of the tree that the caller reads. The rest may be missing. */
  readonly focus?: TreeFocus | undefined
}

export interface OpenTree {
  readonly tree: Tree
  /** Null if the tree was built from logs that begin with the very first transaction. */
  readonly snapshot: (LoadedSnapshot & { readonly file: string }) | null
  /** The logs that contributed transactions to the tree. */
  readonly logs: readonly string[]
  /** The files, indexed by the source number in the location of a value; see write/values.ts. */
  readonly sources: readonly string[]
  /** The zxid of the last transaction; null if it cannot be determined from the snapshot. */
  readonly zxid: bigint | null
  /** The time of that transaction by the leader's clock. For a snapshot alone, the latest time of any znode. */
  readonly timeMs: number | null
  readonly replay: ReplayProof
  /** Whether the files have digests with which to verify the tree. */
  readonly digests: boolean
  readonly findings: readonly Finding[]
  readonly reach: TreeReach
  /** Why a restore must not use this point in time. */
  readonly refusal?: Refusal | undefined
}

/** Throws `input.*` if no snapshot is usable or a file is unreadable, and `usage` for --at on a lone snapshot. */
export async function openTree(options: OpenTreeOptions): Promise<OpenTree> {
  const { kind, location: inputPath, logs, logDir, at = {}, signal } = options
  if (kind === 'file' && logDir === undefined) {
    if (!isLatest(at)) {
      throw new ZkopsError('usage', `cannot select a point in time: ${inputPath} is a single snapshot without logs`, {
        hint: 'Pass its data directory, or pass the log directory with --log-dir.',
      })
    }
    await spoolStdin([inputPath], signal)
    return openFile(inputPath, options)
  }
  const { until, text, findings, refusal } = await findPointInTime(at, { ...options, logPaths: logs })
  if (until === undefined) {
    throw new ZkopsError('input.not-deleted', `the logs in ${logs[0]} contain no point in time ${text}`)
  }
  const restored = await restoreVerified({ ...options, snapshots: [inputPath], until })
  const { tree, snapshot, proof, sources } = restored
  const used = restored.used.map(({ file }) => file)
  const reach = treeReach(restored, until, proof.toZxid, options)
  return {
    tree,
    snapshot,
    logs: used,
    sources,
    zxid: proof.toZxid,
    timeMs: treeTimeMs(restored),
    reach,
    replay: proof,
    refusal: options.refusal ?? refusal,
    digests: (snapshot?.digest ?? null) !== null || proof.checked > 0,
    findings: [
      ...(options.findings ?? []),
      ...findings,
      ...reach.findings,
      ...skippedSnapshots(restored),
      ...gapAfterSnapshot(snapshot?.zxid ?? null, proof, used[0]),
      ...restored.findings,
      ...(restored.stopped ? gapAtPoint(until, restored) : []),
      ...digestMismatchFindings(proof, sources),
    ],
  }
}

/** For commands that only read. If the default limit is too low for a record, a second pass accepts any size. */
export async function openAnySize(options: OpenTreeOptions): Promise<OpenTree> {
  const again = (): Promise<OpenTree> => openTree({ ...options, juteMaxbuffer: ANY_JUTE_MAXBUFFER })
  if (options.juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) return openTree(options)
  return openTree(options).then(
    (opened) =>
      opened.findings.some(({ message, remedy }) => [message, remedy].some(asksForLimit)) ? again() : opened,
    (error) => (asksForLimit(error.message) ? again().catch(() => Promise.reject(error)) : Promise.reject(error)),
  )
}

/** Loads a single snapshot without replaying logs. */
async function openFile(inputPath: string, options: OpenTreeOptions): Promise<OpenTree> {
  const { juteMaxbuffer, signal, progress } = options
  const snapshot = snapshotFile(inputPath)
  const tree = createTree({ limit: payloadLimit(juteMaxbuffer) })
  progress.start(inputPath, undefined, 'bytes')
  const loaded = (await loadFocus(tree, snapshot, options)) ?? (await loadFile(tree, inputPath, signal))
  progress.finish()
  if (loaded instanceof Error) throw damagedSnapshot(inputPath, loaded.message, loaded.offset)
  const { nameZxid } = (await findSnapshots(inputPath))[0]!
  const replay = startReplay(tree, nameZxid ?? loaded.digest?.zxid ?? 0n, loaded.digest).proof()
  return {
    tree,
    snapshot: { ...loaded, file: inputPath },
    logs: [],
    sources: [inputPath],
    zxid: nameZxid ?? loaded.lastZxid,
    timeMs: loaded.highestTimeMs > 0n ? Number(loaded.highestTimeMs) : null,
    reach: REACHED,
    replay,
    digests: loaded.digest !== null,
    findings: digestMismatchFindings(replay, [inputPath]),
  }
}

/** Reports each damaged snapshot separately, and all snapshots that are too new in a single finding. */
export function skippedSnapshots({ rejected }: { readonly rejected: readonly Rejected[] }): readonly Finding[] {
  const newer = rejected.filter(({ damaged }) => !damaged)
  if (newer.length < 2) return rejected.map(skippedSnapshotFinding)
  const message = `${newer.length} snapshots are newer than the requested point in time, so an older snapshot is used`
  const summary = {
    ...skippedSnapshotFinding(newer.at(-1)!),
    message,
    evidence: { files: newer.map(({ file }) => file) },
  }
  return [...rejected.filter(({ damaged }) => damaged).map(skippedSnapshotFinding), summary]
}

function skippedSnapshotFinding({ file, reason, offset, damaged }: Rejected): Finding {
  const message = `this snapshot ${damaged ? 'cannot be read' : 'is too new'}, so an older snapshot is used: ${reason}`
  return makeFinding('snapshot.passed-over', damaged ? 'warning' : 'info', message, {
    file,
    offset: offset ?? undefined,
    ...(damaged ? { remedy: `For details, run: zkops snapshot verify ${file}` } : {}),
  })
}

/** Reports transactions that are missing between the snapshot and the first replayed one. */
function gapAfterSnapshot(snapshot: bigint | null, { fromZxid }: ReplayProof, log: string | undefined): Finding[] {
  if (fromZxid === null || follows(snapshot, fromZxid)) return []
  const message = `the logs continue at ${hex64(fromZxid)}: the transactions between ${hex64(snapshot ?? 0n)} and that zxid are missing`
  const remedy = 'Find the log that contains these transactions, or use another snapshot.'
  return [treeFinding('tree.hole', 'error', message, { file: log, zxid: fromZxid, remedy })]
}

/** Reports a point in time that falls into a gap in the logs, as after a SNAP sync. */
function gapAtPoint({ zxid }: RestorePoint, { proof: { toZxid }, nextZxid, logs }: Restored): Finding[] {
  if (zxid === toZxid || follows(toZxid, nextZxid!)) return []
  const message = `transactions between ${hex64(toZxid)} and ${hex64(nextZxid!)} are missing: this is the tree at ${hex64(toZxid)}, not at the requested point`
  const remedy = 'Use the files of a member that has these transactions, or pass its log directory with --log-dir.'
  return [treeFinding('tree.hole', 'error', message, { file: logs[0]!.file, zxid: toZxid, remedy })]
}

/** Reports a tree whose digest differs from the one that the servers recorded. */
function digestMismatchFindings({ firstMismatch, snapshotDigest }: ReplayProof, sources: readonly string[]): Finding[] {
  if (firstMismatch !== null) {
    const { zxid, path, source, offset, suspected, matchesAgainAt, expected, actual } = firstMismatch
    const message = `the tree differs from what the servers had, starting at ${hex64(zxid)}: the digests do not match`
    const remedy = "Start from an older snapshot, or use another member's files."
    return [
      treeFinding('tree.digest', 'error', message, {
        file: sources[source]!,
        offset,
        zxid,
        path: path === '' ? '/' : (path ?? undefined),
        evidence: { expected, actual, suspected, matchesAgainAt },
        remedy,
      }),
    ]
  }
  if (snapshotDigest !== 'wrong') return []
  const message = 'the tree differs from the one that the snapshot was taken of: the digest does not match'
  const remedy = "Use an older snapshot and the logs that follow it, or another member's files."
  return [treeFinding('tree.digest', 'error', message, { file: sources[0]!, remedy })]
}

export function damagedSnapshot(file: string, why: string, offset: number | undefined): ZkopsError {
  return new ZkopsError('input.damaged-snapshot', `cannot use ${file}: ${why}`, {
    file,
    offset,
    hint: `For details, run: zkops snapshot verify ${file}`,
  })
}

/** The result of verifying a tree against the digests in the logs and the snapshot. */
export interface TreeProof {
  /** @description The first transaction replayed; null if there is none. */
  readonly fromZxid: bigint | null
  readonly toZxid: bigint
  readonly txns: Count
  /** @description Number of transaction digests compared. */
  readonly checked: Count
  /** @description Transactions after the last digest that change the tree and have no digest. */
  readonly undigested: Count
  /** The result of checking the snapshot's own digest. */
  readonly snapshotDigest: OpenTree['replay']['snapshotDigest']
  readonly firstMismatch: Pick<Mismatch, 'zxid' | 'path'> | null
}

/** Returns null if the files have no digests. */
export function treeProof({ tree, digests, replay }: OpenTree): TreeProof | null {
  const { fromZxid, toZxid, txns, checked, snapshotDigest, firstMismatch } = replay
  // An empty digest block verifies nothing.
  if (!digests || (checked === 0 && snapshotDigest === 'empty')) return null
  return {
    fromZxid,
    toZxid,
    txns,
    checked,
    undigested: tree.kernel.state().undigested,
    snapshotDigest,
    firstMismatch: firstMismatch === null ? null : { zxid: firstMismatch.zxid, path: firstMismatch.path },
  }
}
