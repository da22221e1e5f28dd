/* Selects the logs that can have transactions in a range of zxids or times. Pure. */
import type { SelectionFlags } from '../../datadir/read/log-selection.ts'
import { LOG_HEADER_BYTES } from '../../formats/txnlog/header.ts'
import { FIELD } from '../../formats/txnlog/ops.ts'

export interface LogStart {
  /** The zxid in the file name. */
  readonly zxid: bigint
  /** The first bytes of the file. */
  readonly head: Buffer
}

/**
 * A log ends before the next one starts. `logs` are in zxid order. At least one is selected, so that a range without
 * transactions gives an empty result. Both readings of an ambiguous zxid are covered.
 */
export function logsInWindow<T extends LogStart>(logs: readonly T[], window: SelectionFlags): readonly T[] {
  const { 'from-zxid': from, 'to-zxid': to, since, until } = window
  const times = logs.map(startTimeMs)
  const untilMs = until?.endOfDayMs ?? until?.timeMs ?? Infinity

  // Leaders' clocks differ, so the times need not ascend. Every log between two selected ones is selected too.
  const firstSince = times.findIndex((timeMs) => timeMs !== undefined && timeMs >= (since?.timeMs ?? -Infinity))
  const startByTime = times.findLastIndex((timeMs, i) => timeMs !== undefined && (firstSince === -1 || i < firstSince))
  const startByZxid = logs.findLastIndex(
    ({ zxid }, i) => from !== undefined && zxid <= from.value && times[i] !== undefined,
  )
  // A copy such as log.5.bak starts at the same zxid as its original.
  const start = logs[Math.max(0, startByTime, startByZxid)]?.zxid ?? 0n

  const lastUntil = times.findLastIndex((timeMs) => timeMs !== undefined && timeMs <= untilMs)
  const end = logs.find((_, i) => i > lastUntil && times[i] !== undefined)?.zxid
  const toZxid = to?.hexReading ?? to?.value
  const isInside = (zxid: bigint): boolean => (end === undefined || zxid < end) && zxid <= (toZxid ?? zxid)
  return logs.filter(({ zxid }) => zxid === start || (zxid > start && isInside(zxid)))
}

/** Undefined unless the log starts with the record that its name announces. */
function startTimeMs({ zxid, head }: LogStart): number | undefined {
  const record = head.subarray(LOG_HEADER_BYTES)
  const isNamed = record.length >= FIELD.type && record.readBigInt64BE(FIELD.zxid) === zxid
  return isNamed ? Number(record.readBigInt64BE(FIELD.timeMs)) : undefined
}
