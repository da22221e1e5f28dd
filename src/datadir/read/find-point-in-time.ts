/* Resolves a requested point in time to the restore point at which the replay ends. */

import { hex64 } from '../../support/bigint.ts'
import { ignoreCodes, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { deletionPaths, type PointInTime } from '../../support/point-in-time.ts'
import { findSnapshots } from '../data-files.ts'
import type { LoggedDeletion } from '../history/last-deletion.ts'
import { disambiguate, rivalOf } from './disambiguate.ts'
import { type LogSpan, logCoverage } from './log-coverage.ts'
import type { ReadLogsOptions } from './read-logs.ts'
import type { RestorePoint } from './restore-point.ts'

interface PointInTimeSource extends ReadLogsOptions {
  /** The snapshot or snapshot directory. */
  readonly location?: string | undefined
}

/** Reads the logs only if the input is ambiguous. Throws `usage.ambiguous-*` and `input.*`. */
async function disambiguateFromFiles(pointInTime: PointInTime, source: PointInTimeSource): Promise<PointInTime> {
  const { zxid, beforeZxid, localMs, hexReading } = pointInTime
  if (localMs === undefined && hexReading === undefined) return pointInTime
  const candidateZxids = [zxid, beforeZxid, hexReading].filter((candidate) => candidate !== undefined)
  const matches = selectedByOneReading(pointInTime)
  const logged = await logCoverage(source, { zxids: candidateZxids, sessions: [], matches })
  // A pipe may contain any reading.
  if (logged === undefined) return disambiguate(pointInTime, { exists: () => true, spans: [] }, true)

  const { span, zxids, hasMatch } = logged
  const snapshots = await snapshotZxids(source.location)
  const existingZxids = new Set([...zxids, ...snapshots])
  const coverage = { exists: (candidate: bigint) => existingZxids.has(candidate), spans: span === null ? [] : [span] }
  return disambiguate(pointInTime, coverage, hasMatch || maySelectOtherSnapshot(pointInTime, span, snapshots))
}

/** A test for the transactions that a time includes and its other reading does not, or the reverse. */
function selectedByOneReading(pointInTime: PointInTime): ((zxid: bigint, timeMs: number) => boolean) | undefined {
  const rival = rivalOf(pointInTime)
  if (rival === undefined) return undefined
  return (zxid, timeMs) => {
    const isInRival = 'timeMs' in rival ? timeMs <= rival.timeMs : zxid <= rival.zxid
    return isInRival !== timeMs <= pointInTime.timeMs!
  }
}

/** Before the logs begin, no record shows whether two readings select the same snapshot. */
function maySelectOtherSnapshot(
  { timeMs, localMs }: PointInTime,
  span: LogSpan | null,
  snapshots: readonly bigint[],
): boolean {
  if (timeMs === undefined) return false
  const olderSnapshots = snapshots.filter((zxid) => span === null || zxid < span.firstZxid)
  return olderSnapshots.length > 1 && (span === null || Math.min(timeMs, localMs ?? timeMs) < span.firstMs)
}

export async function snapshotZxids(snapshotPath: string | undefined): Promise<readonly bigint[]> {
  if (snapshotPath === undefined) return []
  const snapshots = await findSnapshots(snapshotPath).catch(ignoreCodes('input.no-snapshots'))
  return snapshots?.flatMap(({ nameZxid }) => nameZxid ?? []) ?? []
}

export interface FoundPointInTime {
  /** Undefined when nothing in the logs deletes the znode. */
  readonly until: RestorePoint | undefined
  readonly findings: readonly Finding[]
  /** A description for the plan. */
  readonly text: string
  /** The deletion that the point in time precedes, if it was selected by one. */
  readonly deletion?: LoggedDeletion | undefined
}

/** Throws `input.*`, and `usage` for an invalid path or an ambiguous value. */
export async function findPointInTime(
  requestedPoint: PointInTime,
  source: PointInTimeSource,
): Promise<FoundPointInTime> {
  const pointInTime = await disambiguateFromFiles(requestedPoint, source)
  const { zxid, timeMs, beforeZxid, beforeDelete } = pointInTime
  if (beforeDelete !== undefined) return findPointBeforeDeletion(deletionPaths(pointInTime), source)
  if (beforeZxid !== undefined) {
    return { until: pointBefore(beforeZxid), text: `just before ${hex64(beforeZxid)}`, findings: [] }
  }
  if (zxid !== undefined) {
    return { until: { zxid: BigInt.asIntN(64, zxid) }, text: `after ${hex64(zxid)}`, findings: [] }
  }
  if (timeMs !== undefined) return { until: { timeMs }, text: `at ${new Date(timeMs).toISOString()}`, findings: [] }
  return { until: {}, text: 'the end of the logs', findings: [] }
}

function pointBefore(zxid: bigint): RestorePoint {
  return { zxid: BigInt.asIntN(64, zxid) - 1n }
}

/**
 * `paths` are the readings of one path with and without the chroot. There is at least one, and the first that the logs
 * delete is used.
 */
async function findPointBeforeDeletion(paths: readonly string[], logs: ReadLogsOptions): Promise<FoundPointInTime> {
  if (logs.logPaths.length === 0) {
    throw new ZkopsError('input.no-logs', 'cannot search for the deletion: no transaction logs found', {
      hint: 'Pass the log directory with --log-dir, or pass the zoo.cfg instead of the data directory.',
    })
  }
  const { lastDeletion } = await import('../history/last-deletion.ts')
  let notFound: FoundPointInTime | undefined
  for (const path of paths) {
    const { deletion, createdZxid, findings } = await lastDeletion(path, logs)
    if (deletion !== undefined) {
      const { zxid, text } = deletion
      return { until: pointBefore(zxid), text, findings, deletion: { path, zxid, recreatedZxid: createdZxid } }
    }
    notFound ??= { until: undefined, text: `before ${path} is deleted`, findings }
  }
  return notFound!
}
