/*
 * Determines the snapshot, the logs and the last zxid of a start without building the tree. For the complete,
 * release-specific simulation, see predictStart.
 *
 *   quick   the newest snapshot that passes the server's own check; only both ends of long logs are read
 *   whole   the newest snapshot that a server loads; logs are read in full
 */

import { DEFAULT_RELEASE_LINE, releaseOf } from '../../config/release.ts'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { createKernel } from '../../formats/kernel/create.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { payloadLimit, type RecordBatch } from '../../formats/txnlog/scan.ts'
import { diskSize } from '../../io/disk-size.ts'
import { maxOf } from '../../support/bigint.ts'
import { type Finding, makeFinding } from '../../support/finding.ts'
import { snapshotSkipReason } from '../candidate-snapshot.ts'
import { type LogFile, listLogs, logsFrom, type NamedSnapshot } from '../data-files.ts'
import { logEnds } from '../log-ends.ts'
import { type ReadOptions, readLog } from '../read/read-logs.ts'
import { recordIndex } from '../read/record-table.ts'
import type { DataLocation } from '../resolve/input.ts'
import { listDirectory, snapshotsIn } from './listing.ts'
import { judgedInChain } from './replaced-damage.ts'

export interface Reach {
  readonly snapshot: NamedSnapshot | null
  /** The logs that are replayed. */
  readonly logs: readonly LogFile[]
  /** The highest zxid; 0 if there is no data. */
  readonly lastZxid: bigint
  /** The faults that prevent reading a snapshot or log to its end. */
  readonly findings: readonly Finding[]
  /** There are neither snapshots nor logs. */
  readonly empty: boolean
}

export interface ReachOptions extends ReadOptions {
  readonly depth: 'quick' | 'whole'
}

/** Reading logs of this total size takes about as long as the command's startup. */
const QUICK_BYTES = 16 << 20

/** Throws `input.*` when a directory or a log cannot be opened. */
export async function reachOf(location: DataLocation, options: ReachOptions): Promise<Reach> {
  const { logs: allLogs } = await listLogs(location.logs)
  const snapshots = snapshotsIn(listDirectory(location.snapshots), true)
  const { snapshot, findings } = await snapshotOf(snapshots, options)
  const snapshotZxid = snapshot?.nameZxid ?? 0n
  const logs = logsFrom(allLogs, snapshotZxid + 1n)
  const readsEndsOnly = options.depth === 'quick' && (await bytesOf(logs)) > QUICK_BYTES
  const kernel = createKernel()
  const chainOptions = { ...options, isInSnapshot: (zxid: bigint) => zxid <= snapshotZxid }
  let lastZxid = snapshotZxid
  for (const [i, log] of logs.entries()) {
    const ends = readsEndsOnly ? await logEnds(log.file, payloadLimit(options.juteMaxbuffer)) : undefined
    if (ends !== undefined) {
      lastZxid = maxOf(lastZxid, ends.lastZxid ?? 0n)
      continue
    }
    for await (const part of readLog(kernel, log, i === logs.length - 1, {}, options)) {
      if (part.kind === 'end') findings.push(...(await judgedInChain(part, logs, chainOptions)).findings)
      else lastZxid = maxOf(lastZxid, highestZxidIn(part))
    }
  }
  return { snapshot, logs, lastZxid, findings, empty: snapshots.length + allLogs.length === 0 }
}

async function snapshotOf(
  snapshots: readonly NamedSnapshot[],
  { depth, juteMaxbuffer, signal, progress }: ReachOptions,
): Promise<{ snapshot: NamedSnapshot | null; findings: Finding[] }> {
  const findings: Finding[] = []
  const candidates = snapshots.filter((snapshot) => snapshotSkipReason(snapshot) === undefined)
  if (depth === 'quick') return { snapshot: candidates[0] ?? null, findings }

  const { judgeSnapshot } = await import('./judge-snapshot.ts')
  const { loaderSettings } = await import('./settings.ts')
  const properties = new Map([['jute.maxbuffer', String(juteMaxbuffer)]])
  const settings = loaderSettings(releaseOf(DEFAULT_RELEASE_LINE)!, 'quorum', properties)
  for (const snapshot of candidates) {
    const { accepts, why } = await judgeSnapshot(snapshot, { settings, signal, progress })
    if (accepts) return { snapshot, findings }
    const { file, nameZxid: zxid } = snapshot
    const message = `a server fails to load this snapshot: ${why}`
    findings.push(makeFinding('data.snapshot-failed', 'error', message, { file, zxid }))
  }
  return { snapshot: null, findings }
}

/** The highest zxid of a batch, compared as signed values like in the server. Halves avoid a bigint per record. */
function highestZxidIn({ view, table, count }: RecordBatch): bigint {
  let highestEpoch = -(2 ** 31)
  let highestCounter = 0
  for (let i = 0; i < count; i++) {
    const at = recordIndex(table, i) + FIELD.zxid
    const epoch = view.getInt32(at)
    const counter = view.getUint32(at + INT_BYTES)
    if (epoch < highestEpoch || (epoch === highestEpoch && counter <= highestCounter)) continue
    highestEpoch = epoch
    highestCounter = counter
  }
  return (BigInt(highestEpoch) << 32n) + BigInt(highestCounter)
}

async function bytesOf(logs: readonly LogFile[]): Promise<number> {
  const sizes = await Promise.all(logs.map(({ file }) => diskSize(file)))
  // Preallocated space that was never written takes no time to read.
  return sizes.reduce(
    (sum, size) => sum + (size === undefined ? 0 : Math.min(size.apparentBytes, size.allocatedBytes)),
    0,
  )
}
