/*
 * Decides whether a restored tree reaches the requested point in time. If it may not, this gives the findings for
 * commands that read the tree, and the refusal and loss for those that write it.
 */
import { counterOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import { type Loss, type Refusal, refusal } from '../../support/change.ts'
import type { Finding } from '../../support/finding.ts'
import { snapshotFile } from '../data-files.ts'
import type { DataInput } from '../resolve/input.ts'
import { isFreshRestore, unknownRefusal } from '../resolve/layout-findings.ts'
import { type PointReach, reachesPoint } from './reaches-point.ts'
import type { Restored } from './restore.ts'
import type { RestorePoint } from './restore-point.ts'
import { treeFinding } from './tree-findings.ts'

export type TreeReach = PointReach & {
  readonly findings: readonly Finding[]
  /** The requested time, as it was understood. */
  readonly timeMs?: number | undefined
  /** The requested zxid, if the files end before it. */
  readonly zxid?: bigint | undefined
  /** Why no snapshot may be written from the tree. */
  readonly refusal?: Refusal | undefined
  readonly loses?: Pick<Loss, 'uncounted'>
}

export type ReachInput = Partial<Pick<DataInput, 'kind' | 'location' | 'logs' | 'logDir' | 'layout' | 'point'>>

/** The reach of a snapshot file that was named by itself. */
export const REACHED: TreeReach = { answer: 'yes', findings: [] }

/** The time of the last transaction or, if none was replayed, the latest time of any znode. */
export function treeTimeMs({ proof, snapshot }: Restored): number | null {
  const timeMs = proof.lastTimeMs ?? snapshot?.highestTimeMs ?? 0n
  return timeMs > 0n ? Number(timeMs) : null
}

/** `zxid` is the last transaction in the tree. */
export function treeReach(restored: Restored, until: RestorePoint, zxid: bigint, input: ReachInput): TreeReach {
  const { kind, logs, logDir, layout, point } = input
  const loses = { uncounted: `transactions after ${hex64(zxid)} that are not in these files` }
  // A backup repository was checked when its files were fetched. `behind` says why it may not reach the point.
  if (point?.behind !== undefined) {
    return { answer: 'unknown', why: point.behind, timeMs: point.timeMs, findings: [], loses }
  }

  const hasNoLogs = logs?.length === 0 && (kind === 'directory' || logDir !== undefined)
  // A directory that was just restored has no logs yet, so neither missing logs nor an unknown dataLogDir count.
  const isFreshlyRestoredDir = layout !== undefined && logDir === undefined && isFreshRestore(layout)
  const logDirRefusal = isFreshlyRestoredDir
    ? undefined
    : unknownRefusal(layout?.unknowns.filter(({ fact }) => fact === 'dataLogDir'))
  const reach = reachesPoint(until, {
    zxid,
    timeMs: treeTimeMs(restored),
    continues: restored.stopped,
    laterZxid: findLaterSnapshotZxid(restored, zxid),
    lacksLogs: (hasNoLogs && !isFreshlyRestoredDir) || logDirRefusal !== undefined,
  })

  const findings = hasNoLogs ? [noLogsFinding(input, zxid)] : []
  if (reach.answer === 'yes') return { ...reach, findings }

  const { timeMs } = until
  const hasRequestedPoint = until.zxid !== undefined || timeMs !== undefined
  const isAlreadyReported = hasNoLogs && !hasRequestedPoint
  if (!isAlreadyReported) {
    const message = `${reach.why}: this is the tree at ${hex64(zxid)}`
    findings.push(treeFinding('tree.short', reach.answer === 'no' ? 'error' : 'warning', message, { zxid }))
  }
  // A tree that certainly ends too early is refused. In case of doubt, only an unknown dataLogDir refuses it.
  const writeRefusal = reach.answer === 'no' ? refusal('not-reached', reach.why, { lastZxid: zxid }) : logDirRefusal
  return { ...reach, timeMs, zxid: until.zxid, findings, refusal: writeRefusal, loses }
}

/** Finds a rejected snapshot that proves transactions after `zxid`. One from the start of an epoch proves none. */
function findLaterSnapshotZxid({ rejected }: Restored, zxid: bigint): bigint | undefined {
  const nameZxids = rejected.map(({ file }) => snapshotFile(file).nameZxid).filter((nameZxid) => nameZxid !== null)
  return nameZxids.find((nameZxid) => nameZxid > zxid && counterOf(nameZxid) > 0n)
}

/**
 * Missing logs are normal for an archived or built snapshot, so they are only noted. An empty separate log directory
 * suggests an outdated tree, so it gets a warning.
 */
function noLogsFinding({ location, logDir }: ReachInput, reachedZxid: bigint): Finding {
  const where = logDir === undefined ? 'next to the snapshots' : 'in the configured directory'
  const message = `no logs found ${where}: this is the tree at ${hex64(reachedZxid)}, without any later transactions`
  return treeFinding('tree.no-logs', logDir === undefined ? 'info' : 'warning', message, {
    file: logDir ?? location!,
    zxid: reachedZxid,
  })
}
