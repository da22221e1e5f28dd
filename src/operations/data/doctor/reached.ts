/* Determines how far a predicted start gets, which intact records follow, and in which logs it stops. */
import { statSync } from 'node:fs'
import { intactRecordsAfter } from '../../../datadir/startup/intact-records.ts'
import type { NamedLog } from '../../../datadir/startup/listing.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { LOG_HEADER_BYTES } from '../../../formats/txnlog/header.ts'
import { maxOf, minOf } from '../../../support/bigint.ts'

/** The highest zxid of an intact record in the files that the start opens. */
export function highestIntactZxid({ replayed, picked }: Start): bigint {
  const zxids = (replayed?.logs ?? []).flatMap(({ lastZxid, end }) => [
    lastZxid ?? 0n,
    intactRecordsAfter(end)?.last ?? 0n,
  ])
  return zxids.reduce(maxOf, picked?.snapshot?.nameZxid ?? 0n)
}

/** The last zxid before the first damage or gap, or the snapshot's zxid if no record follows it. */
export function lastVerifiedZxid({ picked, replayed }: Start): bigint {
  const firstGap = replayed?.gaps[0]
  const from = picked?.snapshot?.nameZxid ?? 0n
  let last = from
  for (const { log, lastZxid, tail } of replayed?.logs ?? []) {
    if (lastZxid !== null && lastZxid > last) last = lastZxid
    if (tail !== 'damaged') continue
    // A copy that was read earlier may have higher zxids, but they are not verified.
    last = minOf(last, maxOf(from, lastZxid ?? log.nameZxid - 1n))
    break
  }
  last = replayed?.refusal?.after ?? last
  return firstGap !== undefined && firstGap.first <= last ? firstGap.first - 1n : last
}

/** Whether the loaded snapshot has every transaction of the log, up to the start of the next log. */
export function isCovered(file: string, { logs, picked, replayed }: Start): boolean {
  const snapshotZxid = picked?.snapshot?.nameZxid
  const at = logs.findIndex((log) => log.file === file)
  if (snapshotZxid === undefined || at < 0) return false
  const next = logs[at + 1]
  if (next !== undefined) return next.nameZxid <= snapshotZxid + 1n
  const end = replayed?.logs.find(({ log }) => log.file === file)?.end
  // The damage is covered too if the snapshot has the intact records after it.
  const later = end === undefined ? null : intactRecordsAfter(end)
  return later !== null && later.last <= snapshotZxid
}

/** Lists the logs whose records are followed by anything other than padding or the end of the file. */
export function damagedLogs({ replayed }: Start): readonly string[] {
  return (replayed?.logs ?? []).filter(({ tail }) => tail === 'damaged').map(({ log }) => log.file)
}

/** Whether the log is shorter than its header. */
export function isShort({ file }: Pick<NamedLog, 'file'>): boolean {
  const stat = statSync(file, { throwIfNoEntry: false })
  return stat?.isFile() === true && stat.size < LOG_HEADER_BYTES
}

/** Lists the logs at the end of the chain that are shorter than a header, and so cannot have held transactions. */
export function trailingShortLogs(logs: readonly NamedLog[]): readonly NamedLog[] {
  const from = logs.findLastIndex((log) => !isShort(log)) + 1
  return logs.slice(from)
}
