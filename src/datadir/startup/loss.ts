/*
 * Finds the transactions that the first start drops, as far as the files show them:
 *
 * 1. Intact records after the point where the server stops reading an opened log.
 * 2. Gaps in the replayed zxids or after the snapshot, unless the records from item 1 account for them.
 * 3. Logs that this release does not open or recognize, with records above the zxid reached in their epoch.
 * 4. Transactions that a snapshot's name implies but its content lacks, and snapshots whose zxid is never reached.
 * 5. Transactions that are replayed without taking effect.
 */

import { txnAt } from '../../formats/txnlog/decode.ts'
import { counterOf, epochOf } from '../../formats/zxid.ts'
import { hex64 } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { intactRecordsAfter } from './intact-records.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { type DirectoryListing, snapshotFilesIn } from './listing.ts'
import type { Start } from './predict.ts'
import type { ReadLog } from './replay-logs.ts'
import { batchesOf, unreadLogLosses } from './unread-logs.ts'
import { type LostWrite, WriteAudit } from './write-audit.ts'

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
  const reached = BigInt.asIntN(64, start.lastZxid) < 0n ? 0n : start.lastZxid
  const reachedIn = start.replayed?.reachedIn ?? (() => reached)
  const isMissing = missingRangeCheck(start, reachedIn)
  const hidden = (start.replayed?.logs ?? []).flatMap((log) => skippedRecordLosses(log, isMissing))
  const dropped = [
    ...unlistableDirectoryLosses(listings.snapshots),
    ...(listings.logs.path === listings.snapshots.path ? [] : unlistableDirectoryLosses(listings.logs)),
    ...hidden,
    ...gapLosses(start, hidden),
    ...(await unreadLogLosses(start, reachedIn, options)),
    ...misnamedSnapshotLosses(start),
    ...unreachedSnapshotLosses(start, reached),
  ]
  return [...dropped, ...(await unappliedLosses(start, dropped, options))]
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
  const later = intactRecordsAfter(end)
  if (later === null) return []
  const { first, last, records } = later
  const { offset, bytes } = end
  const next = lastZxid === null ? log.nameZxid : lastZxid + 1n
  const losses: Loss[] = []
  const hasDestroyedRecords = later.offset > offset && next < first && epochOf(next) === epochOf(first)
  if (hasDestroyedRecords && isMissing(next, first - 1n)) {
    losses.push({
      file: log.file,
      offset,
      bytes: later.offset - offset,
      ...span(next, first - 1n),
      silent: true,
      why: DESTROYED,
    })
  }
  if (isMissing(first, last)) {
    const why = 'a server stops reading the log before these intact records and continues with the next file'
    const range = { offset: later.offset, bytes: bytes - later.offset, records, firstZxid: first, lastZxid: last }
    losses.push({ file: log.file, ...range, silent: true, why })
  }
  return losses
}

/** Returns the highest zxid reached in the epoch of `zxid`. The end of an epoch can be missing without a gap. */
export type ReachedIn = (zxid: bigint) => bigint

/** Whether some of the zxids were not replayed. */
type IsMissing = (first: bigint, last: bigint) => boolean

function missingRangeCheck({ replayed, picked }: Start, reachedIn: ReachedIn): IsMissing {
  const from = picked?.snapshot?.nameZxid ?? 0n
  return (first, last) => {
    if (last <= from) return false
    if (last > reachedIn(last)) return true
    return (replayed?.gaps ?? []).some((gap) => gap.first <= last && first <= gap.last)
  }
}

/** Reports the gaps, excluding the ranges that `hidden` already covers. */
function gapLosses({ replayed }: Start, hidden: readonly Loss[]): readonly Loss[] {
  return (replayed?.gaps ?? []).flatMap(({ first, last, file, offset, atStart }) => {
    const why = atStart
      ? 'transactions between the snapshot and the first record of the logs are missing'
      : 'transactions are missing before this record'
    return subtractRanges({ first, last }, hidden).map((range): Loss => {
      return { file, offset, bytes: 0, ...span(range.first, range.last), silent: true, why }
    })
  })
}

interface Range {
  readonly first: bigint
  readonly last: bigint
}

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
  const known = digest === null || digest.zxid <= 0n ? lastZxid : digest.zxid
  if (known === null || known >= nameZxid || counterOf(nameZxid) === 0n) return []
  const why = `the snapshot was taken at ${hex64(known)}, but servers trust the zxid in its name and skip the transactions in between`
  return [{ file, ...NO_LOCATION, ...span(known + 1n, nameZxid), silent: true, why }]
}

function unreachedSnapshotLosses(start: Start, reached: bigint): readonly Loss[] {
  const { snapshots, logs } = start.listings
  const files = [...snapshotFilesIn(snapshots), ...(logs.path === snapshots.path ? [] : snapshotFilesIn(logs))]
  return files.flatMap(({ file, nameZxid }) => {
    if (nameZxid <= reached || nameZxid < 0n) return []
    const why = `a snapshot was taken at ${hex64(nameZxid)}, but startup reaches only ${hex64(reached)}`
    return [{ file, ...NO_LOCATION, ...span(reached + 1n, nameZxid), silent: true, why }]
  })
}

const MAX_RANGES = 1000

/**
 * Finds transactions that are replayed at startup but have no effect, because they fail or an older one undoes them.
 * `known` lists the losses already found. The logs are read again only if the replay suggests further losses.
 */
async function unappliedLosses(start: Start, known: readonly Loss[], options: JudgeOptions): Promise<readonly Loss[]> {
  const { replayed, picked } = start
  if (replayed === null) return []
  const isUnordered = replayed.repeated > 0
  // After a gap, failed transactions are a consequence of the loss that is already reported.
  if (!isUnordered && (known.length > 0 || !replayed.hasUnexplainedFailures)) return []
  const audit = new WriteAudit(start, isUnordered ? 'unordered' : 'ordered')
  for (const { log } of replayed.logs) {
    for await (const batch of batchesOf(log, options)) {
      for (let row = 0; row < batch.count; row++) {
        audit.add(txnAt(batch, row), log.file, batch.base + batch.table[2 * row]!)
      }
    }
  }
  const from = picked?.snapshot?.nameZxid ?? 0n
  const isKnown = ({ zxid }: LostWrite): boolean =>
    known.some(({ firstZxid, lastZxid }) => firstZxid !== null && firstZxid <= zxid && zxid <= lastZxid!)
  const lost = audit.lost(from).filter((write) => (isUnordered || write.zxid > from) && !isKnown(write))
  return ranges(lost, isUnordered ? 'the records are replayed out of order' : 'a znode or its parent is missing')
}

/** Joins consecutive zxids. The last range absorbs everything beyond the limit. */
function ranges(writes: readonly LostWrite[], cause: string): readonly Loss[] {
  const losses: Loss[] = []
  for (const { path, zxid, file, offset } of writes) {
    const last = losses.at(-1)
    if (last?.lastZxid === zxid) continue
    const isConsecutive = last?.file === file && last.lastZxid === zxid - 1n
    if (last !== undefined && (isConsecutive || losses.length === MAX_RANGES)) {
      losses[losses.length - 1] = { ...last, lastZxid: zxid, records: last.records! + 1 }
    } else {
      const why = `${cause}, so these transactions do not take effect`
      losses.push({ file, offset, bytes: null, records: 1, firstZxid: zxid, lastZxid: zxid, silent: true, why, path })
    }
  }
  return losses
}
