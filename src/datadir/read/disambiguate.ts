/*
 * Settles a zxid or a value of --at that has several readings, for files and for backups. The parser chooses one reading
 * and attaches the others: `localMs` for a time without a zone, `hexReading` for a number or an age that is also a
 * hexadecimal zxid, and `unixMs` for a number that is also a Unix time. Readings that select different transactions are
 * a usage error.
 */

import { epochOf } from '../../formats/zxid.ts'
import { ambiguousTime, type ZonelessTime } from '../../support/ambiguity.ts'
import { hex64 } from '../../support/bigint.ts'
import { ZkopsError } from '../../support/errors.ts'
import { ambiguousIds, type ParsedId } from '../../support/id64.ts'
import type { PointInTime } from '../../support/point-in-time.ts'
import { isoTime } from '../../support/time.ts'
import { warn } from '../../support/warn.ts'
import { hasBegunAt, type LogSpan } from './log-coverage.ts'

/** The zxids and time spans that the data covers. */
export interface Coverage {
  exists(zxid: bigint): boolean
  /** One span per history that has transactions. */
  readonly spans: readonly LogSpan[]
}

/** The other reading of a time: the same clock time in this machine's zone, or the zxid that an age such as 4d spells. */
type RivalPoint = { readonly timeMs: number } | { readonly zxid: bigint }

export function rivalOf({ timeMs, localMs, hexReading }: PointInTime): RivalPoint | undefined {
  if (localMs !== undefined) return { timeMs: localMs }
  return timeMs === undefined || hexReading === undefined ? undefined : { zxid: hexReading }
}

/** `differsFromRival`: the time and its `rivalOf` select different transactions. Throws `usage.ambiguous-*`. */
export function disambiguate(requested: PointInTime, coverage: Coverage, differsFromRival: boolean): PointInTime {
  const { localMs, hexReading, unixMs, ...pointInTime } = requested
  const { timeMs } = pointInTime
  if (localMs !== undefined) {
    return resolveZonelessTime(pointInTime, { timeMs: timeMs!, localMs }, coverage.spans, differsFromRival)
  }
  if (hexReading === undefined) return pointInTime
  if (timeMs !== undefined) {
    if (differsFromRival && coverage.exists(hexReading)) throw ambiguousAge(timeMs, hexReading)
    return pointInTime
  }

  const id = { value: pointInTime.zxid ?? pointInTime.beforeZxid!, hexReading }
  const isZxid = coverage.exists(id.value) || coverage.exists(hexReading)
  if (unixMs !== undefined && !isZxid) return resolveUnixTime(id.value, unixMs, coverage.spans)
  checkZxids([id], coverage)
  return pointInTime
}

/** Throws `usage.ambiguous-id` if digits without 0x may be meant as hexadecimal. */
export function checkZxids(ids: readonly ParsedId[], coverage: Coverage): void {
  if (ids.some((id) => mayBeHexadecimal(id, coverage))) throw ambiguousIds(ids, 'zxid')
}

function mayBeHexadecimal({ value, hexReading }: ParsedId, { exists, spans }: Coverage): boolean {
  if (hexReading === undefined) return false
  if (exists(hexReading)) return true
  if (exists(value)) return false
  // Neither is in the data. Decimal zxids of an ensemble, read as hexadecimal, are in an epoch far after the last.
  return spans.some(({ firstZxid, lastZxid }) => {
    const enclosesTransactions = value <= lastZxid && firstZxid <= hexReading
    return enclosesTransactions && epochOf(hexReading) <= epochOf(lastZxid)
  })
}

function resolveZonelessTime(
  pointInTime: PointInTime,
  time: ZonelessTime,
  spans: readonly LogSpan[],
  differs: boolean,
): PointInTime {
  if (differs) throw ambiguousTime(time, 'its readings select different transactions')
  // Data that ends before both readings counts as current only if it is so at the later one.
  const isAfterData = spans.length > 0 && spans.every(({ lastMs }) => lastMs <= time.timeMs)
  return isAfterData ? { ...pointInTime, timeMs: Math.max(time.timeMs, time.localMs) } : pointInTime
}

/** For a number that is no zxid in the data. */
function resolveUnixTime(number: bigint, unixMs: number, spans: readonly LogSpan[]): PointInTime {
  if (unixMs <= Date.now() && spans.some((span) => hasBegunAt(span, unixMs))) {
    warn(`${number} is not a zxid in the data and was read as a Unix time (${isoTime(unixMs)}).`)
    return { timeMs: unixMs }
  }
  const message = `ambiguous point in time "${number}": the data has neither that zxid nor that Unix time`
  throw new ZkopsError('usage.ambiguous-id', message, {
    readings: [
      { meaning: `the Unix time (${isoTime(unixMs)})`, spellings: { [`${number}`]: `@${number}` } },
      { meaning: 'the decimal zxid', spellings: { [`${number}`]: hex64(number) } },
    ],
  })
}

/** Input such as `4d` is an age, but may have been copied from the name snapshot.4d. */
function ambiguousAge(timeMs: number, zxid: bigint): ZkopsError {
  const input = zxid.toString(16)
  const message = `ambiguous point in time "${input}": it is an age, and zxid ${hex64(zxid)} is in the data`
  return new ZkopsError('usage.ambiguous-id', message, {
    readings: [
      { meaning: 'the zxid', spellings: { [input]: hex64(zxid) } },
      { meaning: `the age (${isoTime(timeMs)})`, spellings: { [input]: `${input.slice(0, -1)}days` } },
    ],
  })
}
