/* Resolves a requested point in time to the restore point at which the replay ends. */

import { hex64 } from '../../support/bigint.ts'
import type { Refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { deletionPaths, type PointInTime } from '../../support/point-in-time.ts'
import type { ReadLogsOptions } from './read-logs.ts'
import { type PointInTimeSource, resolvePointInTime } from './resolve-point-in-time.ts'
import type { RestorePoint } from './restore-point.ts'

export interface FoundPointInTime {
  /** Undefined when nothing in the logs deletes the znode. */
  readonly until: RestorePoint | undefined
  readonly findings: readonly Finding[]
  /** A description for the plan. */
  readonly text: string
  /** Why a restore must not use this point in time. Read-only commands ignore it. */
  readonly refusal?: Refusal
}

/** Throws `input.*`, and `usage` for an invalid path or an ambiguous zxid. */
export async function findPointInTime(given: PointInTime, source: PointInTimeSource): Promise<FoundPointInTime> {
  const { pointInTime, ...verdict } = await resolvePointInTime(given, source)
  return { ...(await restorePoint(pointInTime, source)), ...verdict }
}

async function restorePoint(pointInTime: PointInTime, logs: ReadLogsOptions): Promise<FoundPointInTime> {
  const { zxid, timeMs, beforeZxid, beforeDelete } = pointInTime
  if (beforeDelete !== undefined) return beforeDeletion(deletionPaths(pointInTime), logs)
  if (beforeZxid !== undefined)
    return { until: before(beforeZxid), text: `just before ${hex64(beforeZxid)}`, findings: [] }
  if (zxid !== undefined)
    return { until: { zxid: BigInt.asIntN(64, zxid) }, text: `after ${hex64(zxid)}`, findings: [] }
  if (timeMs !== undefined) return { until: { timeMs }, text: `at ${new Date(timeMs).toISOString()}`, findings: [] }
  return { until: {}, text: 'the end of the logs', findings: [] }
}

function before(zxid: bigint): RestorePoint {
  return { zxid: BigInt.asIntN(64, zxid) - 1n }
}

async function beforeDeletion(paths: readonly string[], logs: ReadLogsOptions): Promise<FoundPointInTime> {
  if (logs.logPaths.length === 0) {
    throw new ZkopsError('input.no-logs', 'cannot search for the deletion: no transaction logs found', {
      hint: 'Pass the log directory with --log-dir, or pass the zoo.cfg instead of the data directory.',
    })
  }
  const { lastDeletion } = await import('../history/last-deletion.ts')
  let notFound: FoundPointInTime | undefined
  for (const path of paths) {
    const { deletion, findings } = await lastDeletion(path, logs)
    if (deletion !== undefined) return { until: before(deletion.zxid), text: deletion.text, findings }
    notFound ??= { until: undefined, text: `before ${path} is deleted`, findings }
  }
  return notFound!
}
