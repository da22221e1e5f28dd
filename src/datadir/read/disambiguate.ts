/*
 * Settles a value of --at that has several readings, by checking which of them the data covers. The parser chooses one
 * reading and attaches the others: `localMs` for a time without a zone, `hexReading` for a number or an age that is
 * also a hexadecimal zxid, and `unixMs` for a number that is also a Unix time.
 */

import { hex64 } from '../../support/bigint.ts'
import { type Refusal, refusal } from '../../support/change.ts'
import { ZkopsError } from '../../support/errors.ts'
import { checkAmbiguousId } from '../../support/id64.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { isoTime } from '../../support/time.ts'
import { warn } from '../../support/warn.ts'
import { coverageText, coversTime, type LogSpan } from './log-coverage.ts'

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

/** Resolves an ambiguous value of --at, for files and for backups. Throws `usage.ambiguous-id`. */
export function disambiguate(requestedPoint: PointInTime, coverage: Coverage): ResolvedPointInTime {
  const { localMs, hexReading, unixMs, ...pointInTime } = requestedPoint
  if (localMs !== undefined) return resolveZonelessTime(pointInTime, localMs, coverage.spans)
  if (hexReading === undefined) return { pointInTime }

  const decimalZxid = pointInTime.zxid ?? pointInTime.beforeZxid
  const isAge = decimalZxid === undefined
  if (isAge) {
    if (coverage.exists(hexReading)) reportAmbiguousAge(pointInTime.timeMs!, hexReading, coverage.spans)
    return { pointInTime }
  }
  return resolveNumber(pointInTime, { decimalZxid, hexReading, unixMs }, coverage)
}

/** A time without a zone was read as UTC. It is refused if the logs cover only its local reading. */
function resolveZonelessTime(
  pointInTime: PointInTime,
  localMs: number,
  spans: readonly LogSpan[],
): ResolvedPointInTime {
  const utcMs = pointInTime.timeMs!
  const localSpan = spans.find((span) => coversTime(span, localMs))
  if (localSpan === undefined || spans.some((span) => coversTime(span, utcMs))) return { pointInTime }
  return { pointInTime, refusal: zoneRefusal(utcMs, localMs, localSpan) }
}

interface NumberReadings {
  readonly decimalZxid: bigint
  readonly hexReading: bigint
  readonly unixMs: number | undefined
}

/** A number is read as a Unix time only if the data has neither of its readings as a zxid. */
function resolveNumber(
  pointInTime: PointInTime,
  { decimalZxid, hexReading, unixMs }: NumberReadings,
  { exists, spans }: Coverage,
): ResolvedPointInTime {
  if (unixMs === undefined || exists(decimalZxid) || exists(hexReading)) {
    checkAmbiguousId({ value: decimalZxid, hexReading }, 'zxid', exists)
    return { pointInTime }
  }
  if (spans.some((span) => coversTime(span, unixMs))) {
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
