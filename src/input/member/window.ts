/* Selects the logs that can have transactions in a range of zxids or times. Pure. */

import type { SelectionFlags } from '../../datadir/read/log-selection.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'
import { earliestMs, latestMs } from '../../support/ambiguity.ts'

export interface LogStart {
  /** The zxid in the file name. */
  readonly zxid: bigint
  /** The first bytes of the file. */
  readonly head: Buffer
}

/**
 * Selects from `logs`, which are in zxid order, and each of which ends before the next one starts. At least one is
 * selected, so that a range without transactions gives an empty result.
 */
export function logsInWindow<T extends LogStart>(logs: readonly T[], window: SelectionFlags): readonly T[] {
  const startTimes = logs.map(startTimeMs)
  const startZxid = firstLogZxid(logs, startTimes, window)
  const endZxid = firstZxidAfterUntil(logs, startTimes, window)
  // A zxid of digits alone may be decimal or hexadecimal. The hexadecimal reading is larger, so it covers both.
  const toZxid = window['to-zxid']?.hexReading ?? window['to-zxid']?.value

  // Logs are selected by zxid, because a copy such as log.5.bak starts at the same zxid as its original.
  return logs.filter(({ zxid }) => {
    if (zxid === startZxid) return true
    const isAfterUntil = endZxid !== undefined && zxid >= endZxid
    const isAfterToZxid = toZxid !== undefined && zxid > toZxid
    return zxid > startZxid && !isAfterUntil && !isAfterToZxid
  })
}

/** The time of each log's first record, if it is known. Leaders' clocks differ, so the times need not ascend. */
type StartTimes = readonly (number | undefined)[]

/**
 * The zxid of the log in which the range begins. --since and --from-zxid each select the last log that starts before
 * them, and the later of the two applies. Logs without a known start are passed over.
 */
function firstLogZxid(logs: readonly LogStart[], startTimes: StartTimes, window: SelectionFlags): bigint {
  const sinceMs = window.since === undefined ? -Infinity : earliestMs(window.since)
  let indexByTime = 0
  for (const [i, timeMs] of startTimes.entries()) {
    if (timeMs === undefined) continue
    if (timeMs >= sinceMs) break
    indexByTime = i
  }

  const fromZxid = window['from-zxid']?.value
  const indexByZxid = logs.findLastIndex(
    ({ zxid }, i) => fromZxid !== undefined && zxid <= fromZxid && startTimes[i] !== undefined,
  )
  return logs[Math.max(indexByTime, indexByZxid)]?.zxid ?? 0n
}

/** The zxid of the log from which all logs start after --until. Undefined if there is none. */
function firstZxidAfterUntil(
  logs: readonly LogStart[],
  startTimes: StartTimes,
  { until }: SelectionFlags,
): bigint | undefined {
  const untilMs = until === undefined ? Infinity : latestMs(until)
  const lastIndexInRange = startTimes.findLastIndex((timeMs) => timeMs !== undefined && timeMs <= untilMs)
  return logs.find((_, i) => i > lastIndexInRange && startTimes[i] !== undefined)?.zxid
}

/** Undefined unless the log starts with the record that its name announces. */
function startTimeMs({ zxid, head }: LogStart): number | undefined {
  const record = head.subarray(LOG_HEADER_BYTES)
  // The type follows the zxid and the time, so both are present if the bytes reach its offset.
  const matchesFileName = record.length >= FIELD.type && record.readBigInt64BE(FIELD.zxid) === zxid
  return matchesFileName ? Number(record.readBigInt64BE(FIELD.timeMs)) : undefined
}
