/*
 * Restores the data tree of a server from its files, up to a restore point.
 *
 * 1. The newest intact snapshot at or before the point is loaded, and damaged ones are reported. A fuzzy snapshot that
 *    already has changes from after the point is skipped for an older one.
 * 2. The logs that a server would read are replayed from the next zxid up to the point. The replay ends at damage that
 *    a server would refuse. Without a snapshot, the logs must begin with the very first transaction: 3.4 writes no
 *    snapshot until it has logged thousands of them.
 * 3. Every digest in the replay is compared, and the outcome is recorded in `ReplayProof`.
 *
 * Values stay in the files, so memory is constant apart from the tree.
 */

import type { Kernel } from '../../formats/kernel/kernel.ts'
import { payloadLimit, zxidAt } from '../../formats/txnlog/scan.ts'
import { isInitialZxid } from '../../formats/zxid.ts'
import { spoolStdin } from '../../io/stdin-copy.ts'
import { ascending, hex64, maxOf } from '../../support/bigint.ts'
import { ignoreCodes, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { loadFresh, removeConfigZnode } from '../../tree/fresh.ts'
import type { LoadedSnapshot } from '../../tree/load.ts'
import { type ReplayProof, startReplay } from '../../tree/replay.ts'
import { createTree, type Tree, type TreeOptions } from '../../tree/tree.ts'
import { findLogs, findSnapshots, type LogFile, logsFrom, type SnapshotFile, whyNotAFile } from '../data-files.ts'
import { judgedInChain } from '../startup/replaced-damage.ts'
import { loadFile, loadFocus, type TreeFocus } from './load-file.ts'
import { type LogBatch, type ReadOptions, readLogFiles } from './read-logs.ts'
import { hasLaterTxns, type RestorePoint, recordsUpTo } from './restore-point.ts'
import { snapshotZxid } from './snapshot-zxid.ts'
import { orderCheck } from './zxid-order.ts'

export interface RestoreOptions extends ReadOptions {
  /** Snapshot files, `version-2` directories or data directories. */
  readonly snapshots: readonly string[]
  /** Log files, `version-2` directories or data directories. */
  readonly logs: readonly string[]
  readonly until?: RestorePoint
  /** Use only snapshots with a lower zxid than this. */
  readonly below?: bigint
  readonly tree?: Pick<TreeOptions, 'rules' | 'extendedTypes' | 'kernel'>
  /** Accept a fuzzy snapshot even if it has changes from after the restore point. */
  readonly allowAhead?: boolean
  /**
   * Start from an empty tree if there are logs but no snapshot, wherever the logs begin, like a server with
   * `snapshot.trust.empty`. Logs that begin with the very first transaction never need a snapshot.
   */
  readonly trustEmpty?: boolean
  /** Whether an empty tree has /zookeeper/config (3.5 and later). By default, it does if the logs have digests. */
  readonly freshConfig?: boolean | undefined
  /** If no transaction has to be replayed, the tree may contain only this part. */
  readonly focus?: TreeFocus | undefined
  /** Replaces the reader of the logs. It must place the records in the memory of `kernel`. */
  readonly read?: (kernel: Kernel, logs: readonly LogFile[]) => AsyncIterable<LogBatch>
}

/** A snapshot that could not be used. */
export interface Rejected {
  readonly file: string
  /** A short phrase. */
  readonly reason: string
  readonly offset: number | null
  /** False if the snapshot is only too new for the restore point. */
  readonly damaged: boolean
}

/** A snapshot with the zxid from which a replay continues. */
export interface DatedSnapshot extends SnapshotFile {
  readonly zxid: bigint
}

export interface Restored {
  readonly tree: Tree
  /** Null if the replay began with an empty tree. */
  readonly snapshot: (DatedSnapshot & LoadedSnapshot) | null
  /** Newer snapshots that are damaged or have changes from after the restore point. */
  readonly rejected: readonly Rejected[]
  /** Only the logs that a server would read. */
  readonly logs: readonly LogFile[]
  /** The logs that contributed transactions to the tree. */
  readonly used: readonly LogFile[]
  /** The files, indexed by the source number in the location of a value. The snapshot is 0. */
  readonly sources: readonly string[]
  readonly proof: ReplayProof
  /** Whether the replay reached the restore point before the end of the logs. */
  readonly stopped: boolean
  /** The zxid of the first transaction after the restore point; null if the logs end before it. */
  readonly nextZxid: bigint | null
  /** Findings about the ends of the logs and about missing transactions. */
  readonly findings: readonly Finding[]
}

/** Throws `input.no-snapshots` if no intact snapshot is old enough, and `input.*` for unreadable files. */
export async function restore(options: RestoreOptions): Promise<Restored> {
  const { until = {}, below, juteMaxbuffer } = options
  const tree = createTree({ ...options.tree, limit: payloadLimit(juteMaxbuffer) })
  const logs = options.logs.length === 0 ? [] : (await findLogs(options.logs)).logs
  const rejected: Rejected[] = []
  // All candidates are loaded into the same tree, so a rejection also empties it.
  const reject = (rejection: Rejected): void => {
    rejected.push(rejection)
    tree.kernel.reset()
  }
  const allSnapshots = await listSnapshots(tree, options, reject)
  const eligibleSnapshots = below === undefined ? allSnapshots : allSnapshots.filter(({ zxid }) => zxid < below)
  const oldEnough = eligibleSnapshots.filter(({ zxid }) => until.zxid === undefined || zxid <= until.zxid)

  for (const candidate of oldEnough) {
    const snapshot = await loadCandidate(tree, candidate, logs, options)
    if (isRejected(snapshot)) {
      reject(snapshot)
      continue
    }
    const outcome = await replay(tree, snapshot, logs, options)
    const { startsBeyond: _, ...replayed } = outcome
    const isPartialTree = snapshot.childCounts !== undefined
    // A running server has logged a transaction in the meantime, and replaying it requires the complete tree.
    if (isPartialTree && replayed.proof.txns > 0) return restore({ ...options, focus: undefined })
    const rejection = rejectionAfterReplay(snapshot, outcome, options)
    if (rejection === undefined) return { tree, snapshot, rejected, ...replayed }
    reject(rejection)
  }

  const trustsEmptyTree = rejected.length === 0 && options.trustEmpty
  if (logs.length > 0 && (trustsEmptyTree || beginsHistory(logs[0]!))) {
    return restoreFromLogs(tree, logs, rejected, options)
  }
  throw new ZkopsError('input.no-snapshots', noSnapshotMessage(eligibleSnapshots, rejected, until), {
    file: rejected.find(({ damaged }) => damaged)?.file,
    hint: 'Pass a later point in time, or a directory with older snapshots.',
  })
}

/** Whether a log is named after the very first transaction. A name without a zxid counts as -1, as in the server. */
function beginsHistory({ nameZxid }: LogFile): boolean {
  return isInitialZxid(nameZxid ?? -1n)
}

async function loadCandidate(
  tree: Tree,
  candidate: DatedSnapshot,
  logs: readonly LogFile[],
  options: RestoreOptions,
): Promise<(DatedSnapshot & LoadedSnapshot) | Rejected> {
  const { until = {} } = options
  // Only the entries of a directory are checked here. A path that the user passed is always opened.
  const isExplicit = options.snapshots.includes(candidate.file)
  const notFileReason = isExplicit ? undefined : whyNotAFile(candidate.file)
  if (notFileReason !== undefined) return asDamaged(candidate.file, notFileReason)

  // Loading only the focus is faster, but a replay needs the complete tree.
  const needsNoReplay = async () => !(await hasLaterTxns(tree.kernel.log, candidate.zxid, logs, options))
  const loaded =
    (await loadFocus(tree, candidate, options, needsNoReplay)) ?? (await loadFile(tree, candidate.file, options.signal))
  if (loaded instanceof ZkopsError) return asDamaged(candidate.file, loaded.message, loaded.offset)
  if (until.timeMs !== undefined && loaded.highestTimeMs > BigInt(until.timeMs)) {
    return asTooNew(candidate.file, 'the snapshot was written after the requested time')
  }
  return { ...candidate, ...loaded }
}

/** Only the replay finds the zxid of the restore point, and so shows whether the snapshot is ahead of it. */
function rejectionAfterReplay(
  snapshot: DatedSnapshot & LoadedSnapshot,
  replayed: Replayed,
  { allowAhead }: RestoreOptions,
): Rejected | undefined {
  if (replayed.startsBeyond) return asTooNew(snapshot.file, 'the snapshot was written after the requested point')
  const reflectedZxid = highestReflectedZxid(snapshot)
  const isAhead = replayed.stopped && reflectedZxid > replayed.proof.toZxid
  if (!isAhead || allowAhead) return undefined
  return asTooNew(
    snapshot.file,
    `the snapshot contains changes up to ${hex64(reflectedZxid)}, after the requested point`,
  )
}

function isRejected(snapshot: LoadedSnapshot | Rejected): snapshot is Rejected {
  return 'reason' in snapshot
}

function asDamaged(file: string, reason: string, offset: number | null = null): Rejected {
  return { file, reason, offset, damaged: true }
}

function asTooNew(file: string, reason: string): Rejected {
  return { file, reason, offset: null, damaged: false }
}

async function restoreFromLogs(
  tree: Tree,
  logs: readonly LogFile[],
  rejected: readonly Rejected[],
  options: RestoreOptions,
): Promise<Restored> {
  loadFresh(tree, options.freshConfig)
  const { startsBeyond: _, ...replayed } = await replay(tree, null, logs, options)
  // 3.5 begins by writing snapshot.0, so logs without it and without digests are assumed to be from 3.4.
  if (options.freshConfig === undefined && replayed.proof.checked === 0) removeConfigZnode(tree)
  return { tree, snapshot: null, rejected, ...replayed }
}

/**
 * Lists all snapshots, newest first. The zxid in the name decides where a replay continues. An explicitly named file
 * may have any name, and is then loaded to read the zxid from its trailer. Throws `input.no-zxid` if it has none.
 */
async function listSnapshots(
  tree: Tree,
  { snapshots, signal }: RestoreOptions,
  reject: (rejection: Rejected) => void,
): Promise<readonly DatedSnapshot[]> {
  const datedSnapshots: DatedSnapshot[] = []
  await spoolStdin(snapshots, signal)
  for (const snapshotPath of snapshots) {
    const files = await findSnapshots(snapshotPath).catch(ignoreCodes('input.no-snapshots'))
    for (const file of files ?? []) {
      if (file.nameZxid !== null) {
        datedSnapshots.push({ ...file, zxid: file.nameZxid })
        continue
      }
      const loaded = await loadFile(tree, file.file, signal)
      if (loaded instanceof ZkopsError) reject(asDamaged(file.file, loaded.message, loaded.offset))
      else datedSnapshots.push({ ...file, zxid: snapshotZxid({ ...file, ...loaded }) })
      tree.kernel.reset()
    }
  }
  return datedSnapshots.sort((a, b) => ascending(b.zxid, a.zxid))
}

/** The highest zxid that a snapshot may reflect. A fuzzy one has changes from after the zxid in its name. */
export function highestReflectedZxid({
  zxid,
  digest,
  highestZxid,
}: Pick<DatedSnapshot, 'zxid'> & LoadedSnapshot): bigint {
  return [digest?.zxid ?? 0n, highestZxid].reduce(maxOf, zxid)
}

interface Replayed extends Pick<Restored, 'logs' | 'used' | 'sources' | 'proof' | 'findings' | 'stopped' | 'nextZxid'> {
  /** The restore point is before the snapshot. */
  readonly startsBeyond: boolean
}

async function replay(
  tree: Tree,
  snapshot: (DatedSnapshot & LoadedSnapshot) | null,
  allLogs: readonly LogFile[],
  options: RestoreOptions,
): Promise<Replayed> {
  const zxid = snapshot?.zxid ?? 0n
  const logs = logsFrom(allLogs, zxid + 1n)
  const run = startReplay(tree, zxid, snapshot?.digest ?? null)
  const findings: Finding[] = []
  const countIncluded = recordsUpTo(options.until ?? {})
  const order = orderCheck([zxid])
  // Gaps that the snapshot covers are not worth reporting.
  const orderFindings = () => order.endOfFile().filter(({ severity }) => severity !== 'info')
  const usedLogs = new Set<LogFile>()
  let appliedTxns = 0
  /** Applies the records up to the restore point, and returns the zxid of the next one if the batch has it. */
  const applyBatch = (part: LogBatch): bigint | null => {
    const end = countIncluded(part)
    // Check the batch before applying it, because a growing tree moves the memory that holds the batch.
    if (end > 0) order.batch({ ...part, count: end })
    const excludedZxid = end < part.count ? zxidAt(part, end) : null
    // The snapshot is source 0.
    const sourceNumber = 1 + logs.indexOf(part.log)
    run.apply(part, sourceNumber, 0, end)
    const state = tree.kernel.state()
    if (state.applied > appliedTxns) usedLogs.add(part.log)
    appliedTxns = state.applied
    return excludedZxid
  }

  let nextZxid: bigint | null = null
  const parts = options.read?.(tree.kernel.log, logs) ?? readLogFiles(tree.kernel.log, logs, {}, options)
  for await (const part of parts) {
    if (part.kind === 'end') {
      const done = await judgedInChain(part, logs, { ...options, isInSnapshot: (last) => last <= zxid })
      findings.push(...orderFindings(), ...done.findings)
      if (done.tail === 'damaged') break
      continue
    }
    nextZxid = applyBatch(part)
    if (nextZxid !== null) break
  }
  findings.push(...orderFindings())
  const sources = [snapshot?.file ?? '', ...logs.map(({ file }) => file)]
  const stopped = nextZxid !== null
  const startsBeyond = nextZxid !== null && nextZxid <= zxid
  return { logs, used: [...usedLogs], sources, proof: run.proof(), findings, stopped, nextZxid, startsBeyond }
}

function noSnapshotMessage(
  snapshots: readonly DatedSnapshot[],
  rejected: readonly Rejected[],
  { zxid }: RestorePoint,
): string {
  if (rejected.length > 0) return `no usable snapshot; ${rejected[0]!.file}: ${rejected[0]!.reason}`
  if (snapshots.length === 0) return 'no snapshot found'
  return `all snapshots are newer than ${hex64(zxid ?? 0n)}`
}
