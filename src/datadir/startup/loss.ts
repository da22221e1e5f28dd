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
import { type DirectoryListing, snapshotFilesIn } from './listing.ts'
import type { Start } from './predict.ts'
import type { ReadLog } from './replay-logs.ts'
import { unappliedLosses } from './unapplied-losses.ts'
import { unreadLogLosses } from './unread-logs.ts'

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
  const skippedRecords = (start.replayed?.logs ?? []).flatMap((log) => skippedRecordLosses(log, isMissing))
  const droppedRanges = [
    ...unlistableDirectoryLosses(listings.snapshots),
    ...(listings.logs.path === listings.snapshots.path ? [] : unlistableDirectoryLosses(listings.logs)),
    ...skippedRecords,
    ...gapLosses(start, skippedRecords),
    ...(await unreadLogLosses(start, reachedIn, options)),
    ...misnamedSnapshotLosses(start),
    ...unreachedSnapshotLosses(start, reachedZxid),
  ]
  return [...droppedRanges, ...(await unappliedLosses(start, droppedRanges, options))]
}

function unlistableDirectoryLosses({ path, state, names }: DirectoryListing): readonly Loss[] {
  if (state !== 'there' || names !== null) return []
  const why = 'the directory cannot be listed, so a server treats it as empty and overwrites its contents'
  return [{ file: path, ...NO_LOCATION, records: null, firstZxid: null, lastZxid: null, silent: true, why }]
}

const NO_LOCATION = { offset: null, bytes: null } as const

/** The reason given for records that no log contains any more. */
const DESTROYED = 'these records are destroyed, so a server stops reading the log here'

/** Reports the records after the point where the server stops reading a log, unless another log supplied them. */
function skippedRecordLosses({ log, end, tail, lastZxid }: ReadLog, isMissing: IsMissing): readonly Loss[] {
  if (end.kind !== 'records' || tail !== 'damaged') return []
  const intactRecords = intactRecordsAfter(end)
  if (intactRecords === null) return []
  const { first, last, records } = intactRecords
  const { offset, bytes } = end
  const firstUnread = lastZxid === null ? log.nameZxid : lastZxid + 1n
  const losses: Loss[] = []
  // The log consists of the records that were read, damaged bytes, and the intact records `first` to `last`. Zxids are
  // consecutive only within an epoch, so only there does a jump show what the damaged bytes held.
  const hasDestroyedRecords =
    intactRecords.offset > offset && firstUnread < first && epochOf(firstUnread) === epochOf(first)
  if (hasDestroyedRecords && isMissing(firstUnread, first - 1n)) {
    losses.push({
      file: log.file,
      offset,
      bytes: intactRecords.offset - offset,
      ...span(firstUnread, first - 1n),
      silent: true,
      why: DESTROYED,
    })
  }
  if (isMissing(first, last)) {
    const why = 'a server stops reading the log before these intact records and continues with the next file'
    const range = {
      offset: intactRecords.offset,
      bytes: bytes - intactRecords.offset,
      records,
      firstZxid: first,
      lastZxid: last,
    }
    losses.push({ file: log.file, ...range, silent: true, why })
  }
  return losses
}

/** Returns the highest zxid reached in the epoch of `zxid`. The end of an epoch can be missing without a gap. */
export type ReachedIn = (zxid: bigint) => bigint

/** Whether some of the zxids were not replayed. */
type IsMissing = (first: bigint, last: bigint) => boolean

function missingRangeCheck({ replayed, picked }: Start, reachedIn: ReachedIn): IsMissing {
  const snapshotZxid = picked?.snapshot?.nameZxid ?? 0n
  return (first, last) => {
    if (last <= snapshotZxid) return false
    if (last > reachedIn(last)) return true
    return (replayed?.gaps ?? []).some((gap) => gap.first <= last && first <= gap.last)
  }
}

/** Reports the gaps, excluding the ranges that `skippedRecords` already covers. */
function gapLosses({ replayed }: Start, skippedRecords: readonly Loss[]): readonly Loss[] {
  return (replayed?.gaps ?? []).flatMap(({ first, last, file, offset, atStart }) => {
    const why = atStart
      ? 'transactions between the snapshot and the first record of the logs are missing'
      : 'transactions are missing before this record'
    return subtractRanges({ first, last }, skippedRecords).map((range): Loss => {
      return { file, offset, bytes: 0, ...span(range.first, range.last), silent: true, why }
    })
  })
}

interface Range {
  readonly first: bigint
  readonly last: bigint
}

/** All ranges are inclusive: 1 to 9 without 4 to 6 leaves 1 to 3 and 7 to 9. Each of `covered` must have both zxids. */
function subtractRanges(range: Range, covered: readonly Loss[]): readonly Range[] {
  let remaining: readonly Range[] = [range]
  for (const { firstZxid, lastZxid } of covered) {
    remaining = remaining.flatMap(({ first, last }) => {
      if (lastZxid! < first || firstZxid! > last) return [{ first, last }]
      return [
        { first, last: firstZxid! - 1n },
        { first: lastZxid! + 1n, last },
      ].filter((part) => part.first <= part.last)
    })
  }
  return remaining
}

function span(first: bigint, last: bigint): Pick<Loss, 'records' | 'firstZxid' | 'lastZxid'> {
  const sameEpoch = epochOf(first) === epochOf(last)
  return { records: sameEpoch ? Number(last - first) + 1 : null, firstZxid: first, lastZxid: last }
}

/** Reports the transactions that are skipped because the zxid in the snapshot's name is higher than in its trailer. */
function misnamedSnapshotLosses({ picked }: Start): readonly Loss[] {
  const snapshot = picked?.snapshot
  if (!snapshot) return []
  const { file, nameZxid, digest, lastZxid } = snapshot
  const trailerZxid = digest === null || digest.zxid <= 0n ? lastZxid : digest.zxid
  if (trailerZxid === null || trailerZxid >= nameZxid) return []
  // A zxid such as 0x500000000 only marks a new epoch. No transaction has it, so an older trailer implies no loss.
  const isEpochStart = counterOf(nameZxid) === 0n
  if (isEpochStart) return []

  const why = `the snapshot was taken at ${hex64(trailerZxid)}, but servers trust the zxid in its name and skip the transactions in between`
  return [{ file, ...NO_LOCATION, ...span(trailerZxid + 1n, nameZxid), silent: true, why }]
}

function unreachedSnapshotLosses(start: Start, reachedZxid: bigint): readonly Loss[] {
  const { snapshots, logs } = start.listings
  const files = [...snapshotFilesIn(snapshots), ...(logs.path === snapshots.path ? [] : snapshotFilesIn(logs))]
  return files.flatMap(({ file, nameZxid }) => {
    if (nameZxid <= reachedZxid || nameZxid < 0n) return []
    const why = `a snapshot was taken at ${hex64(nameZxid)}, but startup reaches only ${hex64(reachedZxid)}`
    return [{ file, ...NO_LOCATION, ...span(reachedZxid + 1n, nameZxid), silent: true, why }]
  })
}
