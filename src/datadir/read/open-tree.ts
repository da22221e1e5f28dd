/*
 * Opens the tree at a point in time, for every command that reads one:
 *
 *   a snapshot alone                 exactly that file; its name gives the zxid
 *   a snapshot and a log directory   that file and the logs after it, up to the point in time
 *   a directory                      its newest usable snapshot at or before the point in time, and the logs after it
 */

import { ANY_JUTE_MAXBUFFER, DEFAULT_JUTE_MAXBUFFER, payloadLimit } from '../../formats/txnlog/scan.ts'
import { spoolStdin } from '../../io/stdin-copy.ts'
import { hex64 } from '../../support/bigint.ts'
import { type ErrorDetails, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count } from '../../support/json-types.ts'
import { isLatest } from '../../support/point-in-time.ts'
import { quoted } from '../../support/shell-words.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import { type Mismatch, type ReplayProof, startReplay } from '../../tree/replay.ts'
import { createTree, type Tree } from '../../tree/tree.ts'
import { findSnapshots, snapshotFile } from '../data-files.ts'
import type { LoggedDeletion } from '../history/last-deletion.ts'
import type { DataInput } from '../resolve/input.ts'
import { findPointInTime } from './find-point-in-time.ts'
import { loadFile, loadFocus, type TreeFocus } from './load-file.ts'
import { restoreVerified } from './proved-restore.ts'
import type { Restored } from './restore.ts'
import { digestMismatchFindings, gapAfterSnapshot, gapAtPoint, skippedSnapshots } from './restore-findings.ts'
import type { RestorePoint } from './restore-point.ts'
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
  /** The deletion that the point in time precedes, if it was selected by one. */
  readonly deletion?: LoggedDeletion | undefined
}

/** Throws `input.*` if no snapshot is usable or a file is unreadable, and `usage` for --at on a lone snapshot. */
export async function openTree(options: OpenTreeOptions): Promise<OpenTree> {
  const isLoneSnapshot = options.kind === 'file' && options.logDir === undefined
  return isLoneSnapshot ? openLoneSnapshot(options) : openWithLogs(options)
}

async function openWithLogs(options: OpenTreeOptions): Promise<OpenTree> {
  const { location: inputPath, logs, at = {} } = options
  // `until` is undefined if the point in time is a deletion that the logs do not contain.
  const { until, text, findings, deletion } = await findPointInTime(at, { ...options, logPaths: logs })
  if (until === undefined) {
    throw new ZkopsError('input.not-deleted', `the logs in ${logs[0]} contain no point in time ${text}`)
  }

  const restored = await restoreVerified({ ...options, snapshots: [inputPath], until })
  const { tree, snapshot, proof, sources } = restored
  const usedLogs = restored.used.map(({ file }) => file)
  const hasSnapshotDigest = snapshot !== null && snapshot.digest !== null
  const reach = treeReach(restored, until, proof.toZxid, options)
  return {
    tree,
    snapshot,
    logs: usedLogs,
    sources,
    zxid: proof.toZxid,
    timeMs: treeTimeMs(restored),
    reach,
    replay: proof,
    deletion: options.point?.deletion ?? deletion,
    digests: hasSnapshotDigest || proof.checked > 0,
    findings: [...(options.findings ?? []), ...findings, ...reach.findings, ...restoreFindings(restored, until)],
  }
}

function restoreFindings(restored: Restored, until: RestorePoint): readonly Finding[] {
  const { snapshot, proof, used, sources } = restored
  const findings = [
    ...skippedSnapshots(restored),
    ...gapAfterSnapshot(snapshot?.zxid ?? null, proof, used[0]?.file),
    ...restored.findings,
  ]
  // The point in time can fall into a gap only if the replay stopped before the end of the logs.
  if (restored.stopped) findings.push(...gapAtPoint(until, restored))
  return [...findings, ...digestMismatchFindings(proof, sources)]
}

/** Opens the tree for a command that shows or copies it. Also throws `refused.not-reached` for a zxid beyond the files. */
export async function openAnySize(options: OpenTreeOptions): Promise<OpenTree> {
  const openedTree = await openWithAnyLimit(options)
  const { reach, findings, zxid } = openedTree
  if (reach.answer !== 'no' || reach.zxid === undefined) return openedTree

  const cause = findings.find(({ code, severity }) => severity !== 'info' && code !== 'tree.short')
  throw new ZkopsError('refused.not-reached', cause === undefined ? reach.why : `${reach.why}: ${cause.message}`, {
    hint: `Pass the later logs with --log-dir, use another member's files, or pass --at ${hex64(zxid!)} for the older tree.`,
  })
}

/** If a record exceeds the default jute.maxbuffer, the tree is opened again with a limit that accepts any size. */
async function openWithAnyLimit(options: OpenTreeOptions): Promise<OpenTree> {
  if (options.juteMaxbuffer !== DEFAULT_JUTE_MAXBUFFER) return openTree(options)
  const unlimitedOptions = { ...options, juteMaxbuffer: ANY_JUTE_MAXBUFFER }

  let openedTree: OpenTree
  try {
    openedTree = await openTree(options)
  } catch (error) {
    if (!(error instanceof ZkopsError) || error.neededLimit === undefined) throw error
    // If the larger limit does not help, the original error is reported.
    return openTree(unlimitedOptions).catch(() => Promise.reject(error))
  }
  const exceedsLimit = openedTree.findings.some(({ evidence }) => evidence?.neededLimit !== undefined)
  return exceedsLimit ? openTree(unlimitedOptions) : openedTree
}

/** Loads a single snapshot without replaying logs. */
async function openLoneSnapshot(options: OpenTreeOptions): Promise<OpenTree> {
  const { location: inputPath, at = {}, juteMaxbuffer, signal, progress } = options
  if (!isLatest(at)) {
    throw new ZkopsError('usage', `cannot select a point in time: ${inputPath} is a single snapshot without logs`, {
      hint: 'Pass its data directory, or pass the log directory with --log-dir.',
    })
  }
  await spoolStdin([inputPath], signal)

  const snapshot = snapshotFile(inputPath)
  const tree = createTree({ limit: payloadLimit(juteMaxbuffer) })
  progress.start(inputPath, undefined, 'bytes')
  const loaded = (await loadFocus(tree, snapshot, options)) ?? (await loadFile(tree, inputPath, signal))
  progress.finish()
  if (loaded instanceof Error) throw damagedSnapshot(inputPath, loaded)

  const { nameZxid } = (await findSnapshots(inputPath))[0]!
  // No transaction is applied. The empty replay only checks the tree against the snapshot's own digest.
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

export function damagedSnapshot(
  file: string,
  { message, offset, neededLimit }: Pick<ErrorDetails, 'offset' | 'neededLimit'> & { readonly message: string },
): ZkopsError {
  return new ZkopsError('input.damaged-snapshot', `cannot use ${file}: ${message}`, {
    file,
    offset,
    neededLimit,
    hint: `For details, run: zkops snapshot verify ${quoted(file)}`,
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
