/* Reports the writes that a starting server reads from its logs, but that are missing from the resulting tree. */
import { txnAt } from '../../formats/txnlog/decode.ts'
import { recordOffset } from '../../formats/txnlog/scan.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { batchesOf } from './log-scan.ts'
import type { Loss } from './loss.ts'
import type { Start } from './predict.ts'
import { type LostWrite, WriteAudit } from './write-audit.ts'

const MAX_RANGES = 1000

/**
 * Finds transactions that are replayed at startup but have no effect, because they fail or an older one undoes them.
 * `knownLosses` lists the losses already found. The logs are read again only if the replay suggests further losses.
 */
export async function unappliedLosses(
  start: Start,
  knownLosses: readonly Loss[],
  options: JudgeOptions,
): Promise<readonly Loss[]> {
  const { replayed, picked } = start
  if (replayed === null) return []
  // `repeated` counts the records whose zxid is not above all earlier ones.
  const isUnordered = replayed.repeated > 0
  // After a gap, failed transactions are a consequence of the loss that is already reported.
  const hasNewFailures = replayed.hasUnexplainedFailures && knownLosses.length === 0
  if (!isUnordered && !hasNewFailures) return []

  const audit = new WriteAudit(start, isUnordered ? 'unordered' : 'ordered')
  for (const { log } of replayed.logs) {
    for await (const batch of batchesOf(log, options)) {
      for (let row = 0; row < batch.count; row++) {
        audit.add(txnAt(batch, row), log.file, recordOffset(batch, row))
      }
    }
  }

  const snapshotZxid = picked?.snapshot?.nameZxid ?? 0n
  const isAlreadyReported = ({ zxid }: LostWrite): boolean =>
    knownLosses.some(({ firstZxid, lastZxid }) => firstZxid !== null && firstZxid <= zxid && zxid <= lastZxid!)
  // The snapshot already contains the writes up to its zxid, so only a replay out of order can lose those.
  const lostWrites = audit
    .lost(snapshotZxid)
    .filter((write) => (isUnordered || write.zxid > snapshotZxid) && !isAlreadyReported(write))
  return joinIntoRanges(
    lostWrites,
    isUnordered ? 'the records are replayed out of order' : 'a znode or its parent is missing',
  )
}

/** Joins consecutive zxids of one file into ranges. Once there are MAX_RANGES, the last one absorbs all the rest. */
function joinIntoRanges(writes: readonly LostWrite[], cause: string): readonly Loss[] {
  const losses: Loss[] = []
  for (const { path, zxid, file, offset } of writes) {
    const lastRange = losses.at(-1)
    // The writes of a multi share one zxid, and count as one record.
    if (lastRange?.lastZxid === zxid) continue
    const isConsecutive = lastRange?.file === file && lastRange.lastZxid === zxid - 1n
    if (lastRange !== undefined && (isConsecutive || losses.length === MAX_RANGES)) {
      losses[losses.length - 1] = { ...lastRange, lastZxid: zxid, records: lastRange.records! + 1 }
    } else {
      const why = `${cause}, so these transactions do not take effect`
      losses.push({ file, offset, bytes: null, records: 1, firstZxid: zxid, lastZxid: zxid, silent: true, why, path })
    }
  }
  return losses
}
