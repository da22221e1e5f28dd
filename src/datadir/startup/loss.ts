/*
 * Finds the transactions that the first start drops, as far as the files show them:
 *
 * 1. Intact records after the point where the server stops reading an opened log.
 * 2. Gaps in the replayed zxids or after the snapshot, unless the records from item 1 account for them.
 * 3. Logs that this release does not open or recognize, with records above the zxid reached in their epoch.
 * 4. Transactions that a snapshot's name implies but its content lacks, and snapshots whose zxid is never reached.
 * 5. Transactions that are replayed without taking effect.
 */

import { counterOf, epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { intactRecordsAfter } from './intact-records.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { type DirectoryListing, isUnlistable, snapshotFilesIn } from './listing.ts'
import type { PickedSnapshot } from './pick-snapshot.ts'
import type { Start } from './predict.ts'
import type { ReadLog } from './replay-logs.ts'
import { unappliedLosses } from './unapplied-losses.ts'
import { unreadLogLosses } from './unread-logs.ts'
import { overlaps, subtractRanges } from './zxid-ranges.ts'

export interface Loss {
  readonly file: string
  readonly offset: Count | null
  readonly bytes: Count | null
  /** Null if the number is unknown. */
  readonly records: Count | null
  readonly firstZxid: bigint | null
  readonly lastZxid: bigint | null
  /** The server logs no message about the loss. */
  readonly silent: boolean
  readonly why: string
  /** @description For transactions that are replayed without effect: the first znode affected. */
  readonly path?: string
  /** @description With --peer: the directory that has records with all of the lost zxids. */
  readonly peer?: string | null
}

/** Empty if the server does not start, because nothing is dropped yet. */
export async function lossesOf(start: Start, options: JudgeOptions): Promise<readonly Loss[]> {
  const { refusal, listings } = start
  if (refusal !== null || start.lastZxid === null) return []
  // A server without a database reports the zxid -1, which counts as having reached nothing.
  const reachedZxid = BigInt.asIntN(64, start.lastZxid) < 0n ? 0n : start.lastZxid
  const reachedIn = start.replayed?.reachedIn ?? (() => reachedZxid)
  const isMissing = missingRangeCheck(start, reachedIn)
  const skippedRecords = (start.replayed?.logs ?? [])
    .flatMap((log) => skippedRecordLosses(log, isMissing))
    .map((loss) => afterSnapshot(loss, snapshotZxidOf(start)))
  const droppedRanges = [
    ...distinctListings(listings).filter(isUnlistable).map(unlistableDirectoryLoss),
    ...skippedRecords,
    ...gapLosses(start, skippedRecords),
    ...(await unreadLogLosses(start, reachedIn, options)),
    ...misnamedSnapshotLosses(start),
    ...unreachedSnapshotLosses(start, reachedZxid),
  ]
  return [...droppedRanges, ...(await unappliedLosses(start, droppedRanges, options))]
}

/** The snapshots and the logs may share one directory. */
export function distinctListings({ snapshots, logs }: Start['listings']): readonly DirectoryListing[] {
  return logs.path === snapshots.path ? [snapshots] : [snapshots, logs]
}

function unlistableDirectoryLoss({ path }: DirectoryListing): Loss {
  const why = 'the directory cannot be listed, so a server treats it as empty and overwrites its contents'
  return { file: path, ...NO_LOCATION, records: null, firstZxid: null, lastZxid: null, silent: true, why }
}

const NO_LOCATION = { offset: null, bytes: null } as const

/**
 * Reports what follows the point where the server stops reading a log, unless another log supplied it. Such a log
 * consists of the records that were read, damaged bytes, and further intact records.
 */
function skippedRecordLosses({ log, end, tail, lastZxid }: ReadLog, isMissing: IsMissing): readonly Loss[] {
  if (end.kind !== 'records' || tail !== 'damaged') return []
  const intact = intactRecordsAfter(end)
  if (intact === null) return []

  const losses: Loss[] = []
  const damagedBytes = intact.offset - end.offset
  const firstUnread = lastZxid === null ? log.nameZxid : lastZxid + 1n
  // Zxids are consecutive only within an epoch, so only there does a jump show what the damaged bytes held.
  const jumpsWithinEpoch = firstUnread < intact.first && epochOf(firstUnread) === epochOf(intact.first)
  if (damagedBytes > 0 && jumpsWithinEpoch && isMissing(firstUnread, intact.first - 1n)) {
    losses.push({
      file: log.file,
      offset: end.offset,
      bytes: damagedBytes,
      ...span(firstUnread, intact.first - 1n),
      silent: true,
      why: 'these records are destroyed, so a server stops reading the log here',
    })
  }
  if (isMissing(intact.first, intact.last)) {
    losses.push({
      file: log.file,
      offset: intact.offset,
      bytes: end.bytes - intact.offset,
      records: intact.records,
      firstZxid: intact.first,
      lastZxid: intact.last,
      silent: true,
      why: 'a server stops reading the log before these intact records and continues with the next file',
    })
  }
  return losses
}

const snapshotZxidOf = ({ picked }: Start): bigint => picked?.snapshot?.nameZxid ?? 0n

/** The transactions that the snapshot has are not lost, although the server skips their records. */
function afterSnapshot(loss: Loss, snapshotZxid: bigint): Loss {
  return loss.firstZxid! > snapshotZxid ? loss : { ...loss, ...span(snapshotZxid + 1n, loss.lastZxid!) }
}

/** Returns the highest zxid reached in the epoch of `zxid`. The end of an epoch can be missing without a gap. */
export type ReachedIn = (zxid: bigint) => bigint

/** Whether some of the zxids were not replayed. */
type IsMissing = (first: bigint, last: bigint) => boolean

function missingRangeCheck(start: Start, reachedIn: ReachedIn): IsMissing {
  return (first, last) => {
    if (last <= snapshotZxidOf(start)) return false
    if (last > reachedIn(last)) return true
    return (start.replayed?.gaps ?? []).some((gap) => overlaps(gap, { first, last }))
  }
}

/** Reports the gaps, excluding the ranges that `skippedRecords` already covers. */
function gapLosses({ replayed }: Start, skippedRecords: readonly Loss[]): readonly Loss[] {
  const coveredRanges = skippedRecords.map(({ firstZxid, lastZxid }) => ({ first: firstZxid!, last: lastZxid! }))
  return (replayed?.gaps ?? []).flatMap(({ first, last, file, offset, atStart }) => {
    const why = atStart
      ? 'transactions between the snapshot and the first record of the logs are missing'
      : 'transactions are missing before this record'
    return subtractRanges({ first, last }, coveredRanges).map((range): Loss => {
      return { file, offset, bytes: 0, ...span(range.first, range.last), silent: true, why }
    })
  })
}

function span(first: bigint, last: bigint): Pick<Loss, 'records' | 'firstZxid' | 'lastZxid'> {
  const sameEpoch = epochOf(first) === epochOf(last)
  return { records: sameEpoch ? Number(last - first) + 1 : null, firstZxid: first, lastZxid: last }
}

/** The zxid in the snapshot's trailer, if its name has a higher one. */
export function zxidBelowName({ nameZxid, digest, lastZxid }: PickedSnapshot): bigint | undefined {
  const trailerZxid = digest === null || digest.zxid <= 0n ? lastZxid : digest.zxid
  // A zxid such as 0x500000000 only marks a new epoch. No transaction has it, so an older trailer is right.
  const isEpochStart = counterOf(nameZxid) === 0n
  return trailerZxid !== null && trailerZxid < nameZxid && !isEpochStart ? trailerZxid : undefined
}

/** Reports the transactions that are skipped because the zxid in the snapshot's name is higher than in its trailer. */
function misnamedSnapshotLosses({ picked }: Start): readonly Loss[] {
  const snapshot = picked?.snapshot
  if (!snapshot) return []
  const { file, nameZxid } = snapshot
  const trailerZxid = zxidBelowName(snapshot)
  if (trailerZxid === undefined) return []

  const why = `the snapshot was taken at ${hex64(trailerZxid)}, but servers trust the zxid in its name and skip the transactions in between`
  return [{ file, ...NO_LOCATION, ...span(trailerZxid + 1n, nameZxid), silent: true, why }]
}

function unreachedSnapshotLosses(start: Start, reachedZxid: bigint): readonly Loss[] {
  const files = distinctListings(start.listings).flatMap(snapshotFilesIn)
  return files.flatMap(({ file, nameZxid }) => {
    if (nameZxid <= reachedZxid || nameZxid < 0n) return []
    const why = `a snapshot was taken at ${hex64(nameZxid)}, but startup reaches only ${hex64(reachedZxid)}`
    return [{ file, ...NO_LOCATION, ...span(reachedZxid + 1n, nameZxid), silent: true, why }]
  })
}
