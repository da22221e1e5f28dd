/* Facts about the transaction logs of a simulated start, on which remedies and repairs are based. */

import { statSync } from 'node:fs'
import { intactRecordsAfter } from '../../../../datadir/startup/intact-records.ts'
import type { NamedLog } from '../../../../datadir/startup/listing.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import { LOG_HEADER_BYTES } from '../../../../formats/txnlog/header.ts'
import { maxOf, minOf } from '../../../../support/bigint.ts'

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
  const snapshotZxid = picked?.snapshot?.nameZxid ?? 0n
  let verifiedZxid = snapshotZxid
  for (const { log, lastZxid, tail } of replayed?.logs ?? []) {
    if (lastZxid !== null && lastZxid > verifiedZxid) verifiedZxid = lastZxid
    if (tail !== 'damaged') continue
    // An overlapping log that was read earlier may have higher zxids, so the result is capped at this log's damage.
    verifiedZxid = minOf(verifiedZxid, maxOf(snapshotZxid, lastZxid ?? log.nameZxid - 1n))
    break
  }
  verifiedZxid = replayed?.refusal?.after ?? verifiedZxid
  return firstGap !== undefined && firstGap.first <= verifiedZxid ? firstGap.first - 1n : verifiedZxid
}

/** Whether the loaded snapshot has every transaction of the log, up to the start of the next log. */
export function isCovered(file: string, { logs, picked, replayed }: Start): boolean {
  const snapshotZxid = picked?.snapshot?.nameZxid
  const index = logs.findIndex((log) => log.file === file)
  if (snapshotZxid === undefined || index < 0) return false
  const nextLog = logs[index + 1]
  if (nextLog !== undefined) return nextLog.nameZxid <= snapshotZxid + 1n
  const end = replayed?.logs.find(({ log }) => log.file === file)?.end
  // The last log has no successor to bound it. It is covered if the snapshot has the intact records after its damage.
  const recordsAfterDamage = end === undefined ? null : intactRecordsAfter(end)
  return recordsAfterDamage !== null && recordsAfterDamage.last <= snapshotZxid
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
  const firstShortIndex = logs.findLastIndex((log) => !isShort(log)) + 1
  return logs.slice(firstShortIndex)
}

export const hasGaps = ({ replayed }: Start): boolean => replayed !== null && replayed.gaps.length > 0
