/* Resolves an ambiguous value of --at. The rules are the same for files and for backups. */

import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ignoreCodes, ZkopsError } from '../../support/errors.ts'
import { checkAmbiguousId } from '../../support/id64.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { isoTime } from '../../support/time.ts'
import { warn } from '../../support/warn.ts'
import { findSnapshots } from '../snapshot-files.ts'
import { coverageText, coversTime, type LogSpan, logCoverage } from './log-coverage.ts'
import type { ReadLogsOptions } from './read-logs.ts'

export interface PointInTimeSource extends ReadLogsOptions {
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
export async function resolvePointInTime(
  pointInTime: PointInTime,
  source: PointInTimeSource,
): Promise<ResolvedPointInTime> {
  const { zxid, beforeZxid, localMs, hexReading } = pointInTime
  if (localMs === undefined && hexReading === undefined) return { pointInTime }
  const wanted = [zxid, beforeZxid, hexReading].filter((one) => one !== undefined)
  const { span, zxids } = await logCoverage(source, { zxids: wanted, sessions: [] })
  const known = new Set([...zxids, ...(await snapshotZxids(source.location))])
  return disambiguate(pointInTime, { exists: (one) => known.has(one), spans: span === null ? [] : [span] })
}

/** Returns an unambiguous point in time. Throws `usage.ambiguous-id`. */
export function disambiguate(given: PointInTime, { exists, spans }: Coverage): ResolvedPointInTime {
  const { localMs, hexReading, unixMs, ...pointInTime } = given
  const { timeMs } = pointInTime
  const spanOf = (ms: number): LogSpan | undefined => spans.find((span) => coversTime(span, ms))
  if (localMs !== undefined) {
    const span = spanOf(localMs)
    return span === undefined || spanOf(timeMs!)
      ? { pointInTime }
      : { pointInTime, refusal: zoneRefusal(timeMs!, localMs, span) }
  }
  if (hexReading === undefined) return { pointInTime }
  const value = pointInTime.zxid ?? pointInTime.beforeZxid
  if (value === undefined) {
    if (exists(hexReading)) checkAge(timeMs!, hexReading, spans)
  } else if (unixMs === undefined || [value, hexReading].some(exists)) {
    checkAmbiguousId({ value, hexReading }, 'zxid', exists)
  } else if (spanOf(unixMs) !== undefined) {
    warn(`${value} is not a zxid in the data and was read as a Unix time (${isoTime(unixMs)}).`)
    return { pointInTime: { timeMs: unixMs } }
  } else {
    warn(`${value} was read as a decimal zxid (${hex64(value)}). Pass @${value} if it is a Unix time.`)
  }
  return { pointInTime }
}

/** Input such as `4d` is an age, but may have been copied from the name snapshot.4d. */
function checkAge(timeMs: number, zxid: bigint, spans: readonly LogSpan[]): void {
  const input = zxid.toString(16)
  const hint = `Pass ${hex64(zxid)} for the zxid, or ${input.slice(0, -1)}days for the age.`
  if (spans.length > 0 && spans.every(({ firstMs }) => timeMs < firstMs)) {
    const message = `ambiguous point in time "${input}": the age is before the logs, but zxid ${hex64(zxid)} is in the data`
    throw new ZkopsError('usage.ambiguous-id', message, { hint })
  }
  warn(`${input} was read as an age (${isoTime(timeMs)}). ${hint}`)
}

function zoneRefusal(timeMs: number, localMs: number, span: LogSpan): Refusal {
  const [utc, local] = [isoTime(timeMs), isoTime(localMs)]
  const why = `the time has no zone, and ${coverageText(span)}. That includes its local reading (${local}) but not its UTC reading (${utc}). Pass --time-zone local or --time-zone UTC`
  return refusal('time-zone', why, { utc, local })
}

export async function snapshotZxids(snapshotPath: string | undefined): Promise<readonly bigint[]> {
  if (snapshotPath === undefined) return []
  const snapshots = await findSnapshots(snapshotPath).catch(ignoreCodes('input.no-snapshots'))
  return snapshots?.flatMap(({ nameZxid }) => nameZxid ?? []) ?? []
}
