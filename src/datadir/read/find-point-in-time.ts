/* Resolves a requested point in time to the restore point at which the replay ends. */

import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ignoreCodes, ZkopsError } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { checkAmbiguousId } from '../../support/id64.ts'
import { deletionPaths, type PointInTime } from '../../support/point-in-time.ts'
import { isoTime } from '../../support/time.ts'
import { warn } from '../../support/warn.ts'
import { findSnapshots } from '../data-files.ts'
import { coverageText, coversTime, type LogSpan, logCoverage } from './log-coverage.ts'
import type { ReadLogsOptions } from './read-logs.ts'
import type { RestorePoint } from './restore-point.ts'

interface PointInTimeSource extends ReadLogsOptions {
  /** The snapshot or snapshot directory. */
  readonly location?: string | undefined
}

export interface ResolvedPointInTime {
  readonly pointInTime: PointInTime
  /** Why a restore must not use this interpretation. */
  readonly refusal?: Refusal
}

/** The zxids and time spans that the data covers. */
interface Coverage {
  exists(zxid: bigint): boolean
  /** One span per history that has transactions. */
  readonly spans: readonly LogSpan[]
}

/** Reads the logs only if the input is ambiguous. Throws `usage.ambiguous-id` and `input.*`. */
async function disambiguateFromFiles(
  pointInTime: PointInTime,
  source: PointInTimeSource,
): Promise<ResolvedPointInTime> {
  const { zxid, beforeZxid, localMs, hexReading } = pointInTime
  if (localMs === undefined && hexReading === undefined) return { pointInTime }
  const candidateZxids = [zxid, beforeZxid, hexReading].filter((candidate) => candidate !== undefined)
  const { span, zxids } = await logCoverage(source, { zxids: candidateZxids, sessions: [] })
  const existingZxids = new Set([...zxids, ...(await snapshotZxids(source.location))])
  return disambiguate(pointInTime, {
    exists: (candidate) => existingZxids.has(candidate),
    spans: span === null ? [] : [span],
  })
}

/** Resolves an ambiguous value of --at, for files and for backups. Throws `usage.ambiguous-id`. */
export function disambiguate(requestedPoint: PointInTime, { exists, spans }: Coverage): ResolvedPointInTime {
  // The parser attaches the other possible readings of the input: as a local time, a hexadecimal zxid or a Unix time.
  const { localMs, hexReading, unixMs, ...pointInTime } = requestedPoint
  const { timeMs } = pointInTime
  const findSpanCovering = (ms: number): LogSpan | undefined => spans.find((span) => coversTime(span, ms))

  // A time without a zone was read as UTC into `timeMs`. It is refused if the logs cover only its local reading.
  if (localMs !== undefined) {
    const span = findSpanCovering(localMs)
    const coversOnlyLocalTime = span !== undefined && findSpanCovering(timeMs!) === undefined
    if (!coversOnlyLocalTime) return { pointInTime }
    return { pointInTime, refusal: zoneRefusal(timeMs!, localMs, span) }
  }
  if (hexReading === undefined) return { pointInTime }

  const decimalZxid = pointInTime.zxid ?? pointInTime.beforeZxid
  if (decimalZxid === undefined) {
    // The input was read as an age.
    if (exists(hexReading)) reportAmbiguousAge(timeMs!, hexReading, spans)
    return { pointInTime }
  }

  // A number is read as a Unix time only if the data has neither of its readings as a zxid.
  if (unixMs === undefined || exists(decimalZxid) || exists(hexReading)) {
    checkAmbiguousId({ value: decimalZxid, hexReading }, 'zxid', exists)
    return { pointInTime }
  }
  if (findSpanCovering(unixMs) !== undefined) {
    warn(`${decimalZxid} is not a zxid in the data and was read as a Unix time (${isoTime(unixMs)}).`)
    return { pointInTime: { timeMs: unixMs } }
  }
  warn(`${decimalZxid} was read as a decimal zxid (${hex64(decimalZxid)}). Pass @${decimalZxid} if it is a Unix time.`)
  return { pointInTime }
}

/**
 * Input such as `4d` is an age, but may have been copied from the name snapshot.4d. Throws if the age is before all
 * logs, and otherwise warns.
 */
function reportAmbiguousAge(timeMs: number, zxid: bigint, spans: readonly LogSpan[]): void {
  const input = zxid.toString(16)
  const hint = `Pass ${hex64(zxid)} for the zxid, or ${input.slice(0, -1)}days for the age.`
  if (spans.length > 0 && spans.every(({ firstMs }) => timeMs < firstMs)) {
    const message = `ambiguous point in time "${input}": the age is before the logs, but zxid ${hex64(zxid)} is in the data`
    throw new ZkopsError('usage.ambiguous-id', message, { hint })
  }
  warn(`${input} was read as an age (${isoTime(timeMs)}). ${hint}`)
}

function zoneRefusal(timeMs: number, localMs: number, span: LogSpan): Refusal {
  const utc = isoTime(timeMs)
  const local = isoTime(localMs)
  const why = `the time has no zone, and ${coverageText(span)}. That includes its local reading (${local}) but not its UTC reading (${utc}). Pass --time-zone local or --time-zone UTC`
  return refusal('time-zone', why, { utc, local })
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
  /** Why a restore must not use this point in time. Read-only commands ignore it. */
  readonly refusal?: Refusal
}

/** Throws `input.*`, and `usage` for an invalid path or an ambiguous zxid. */
export async function findPointInTime(
  requestedPoint: PointInTime,
  source: PointInTimeSource,
): Promise<FoundPointInTime> {
  const { pointInTime, ...refusalField } = await disambiguateFromFiles(requestedPoint, source)
  return { ...(await toRestorePoint(pointInTime, source)), ...refusalField }
}

async function toRestorePoint(pointInTime: PointInTime, logs: ReadLogsOptions): Promise<FoundPointInTime> {
  const { zxid, timeMs, beforeZxid, beforeDelete } = pointInTime
  if (beforeDelete !== undefined) return findPointBeforeDeletion(deletionPaths(pointInTime), logs)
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
    const { deletion, findings } = await lastDeletion(path, logs)
    if (deletion !== undefined) return { until: pointBefore(deletion.zxid), text: deletion.text, findings }
    notFound ??= { until: undefined, text: `before ${path} is deleted`, findings }
  }
  return notFound!
}
