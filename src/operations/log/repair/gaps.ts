/*
 * Finds the transactions that are missing before, between and after the salvaged runs. The `chain` of a log is its runs
 * of valid records, and `rejected` are its other byte ranges. A gap is strictly between the zxids `after` and `before`.
 */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { LOG_HEADER_BYTES } from '../../../formats/txnlog/header.ts'
import { FIELD, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from '../../../formats/txnlog/ops.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Loss } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { gapBetween, syncSnapshot, type ZxidGap } from './chain.ts'
import { readRange } from './peer-records.ts'
import type { RecordLocation, Run } from './runs.ts'
import type { RejectedRange, SalvagedLog } from './salvaged.ts'

/** A gap and the records on both sides of it. */
export interface LocatedGap extends ZxidGap {
  readonly left: { readonly file: string; readonly record: RecordLocation }
  readonly right: { readonly file: string; readonly record: RecordLocation }
}

/** Lists the gaps within and between the logs, in zxid order. */
export function findGaps(salvaged: readonly SalvagedLog[]): LocatedGap[] {
  const gaps: LocatedGap[] = []
  let previous: { file: string; run: Run } | undefined
  for (const { survey, chain } of salvaged) {
    for (const run of chain) {
      const { file } = survey.log
      const gap = previous === undefined ? undefined : gapBetween(previous.run.lastZxid, run.firstZxid)
      if (previous !== undefined && gap !== undefined) {
        const left = { file: previous.file, record: previous.run.last }
        gaps.push({ ...gap, left, right: { file, record: run.first } })
      }
      previous = { file, run }
    }
  }
  return gaps
}

/** False if a snapshot sync explains the gap and it contains no damage. `snapshots` lists the available zxids. */
export function isLost(
  { after, before, left, right }: LocatedGap,
  salvaged: readonly SalvagedLog[],
  snapshots: readonly bigint[],
): boolean {
  if (syncSnapshot(snapshots, after, before) === undefined) return true
  const logIndex = (file: string) => salvaged.findIndex(({ survey }) => survey.log.file === file)
  const firstIndex = logIndex(left.file)
  const lastIndex = logIndex(right.file)
  // Looks for rejected bytes between the two records, which may be in different logs.
  return salvaged.slice(firstIndex, lastIndex + 1).some(({ rejected }, i) => {
    const from = i === 0 ? left.record.offset : 0
    const to = firstIndex + i === lastIndex ? right.record.offset : Number.POSITIVE_INFINITY
    return rejected.some((range) => range.from >= from && range.from < to)
  })
}

export interface LostStart extends Omit<LocatedGap, 'left'> {
  /** The damaged range where the missing records start. */
  readonly damaged: { readonly file: string; readonly from: number; readonly to: number }
}

/**
 * Infers the transactions missing before the first valid record from the name of its log, or of a log without valid
 * records. Returns undefined if there is no such damage.
 */
export function lostStart(salvaged: readonly SalvagedLog[]): LostStart | undefined {
  const firstValidLog = salvaged.find(({ chain }) => chain.length > 0)
  const run = firstValidLog?.chain[0]
  const [damagedStartLog] = salvaged
    .filter(isFirstRecordDamaged)
    .sort((a, b) => (a.survey.log.nameZxid! < b.survey.log.nameZxid! ? -1 : 1))
  if (firstValidLog === undefined || run === undefined || damagedStartLog === undefined) return undefined
  const { file, nameZxid } = damagedStartLog.survey.log
  // The zxid in the name is the first missing one, and the bounds of a gap are exclusive.
  const gap = gapBetween(nameZxid! - 1n, run.firstZxid)
  if (gap === undefined) return undefined
  const { from, to } = damagedStartLog.rejected.find((range) => range.to > LOG_HEADER_BYTES)!
  const damaged = { file, from: Math.max(from, LOG_HEADER_BYTES), to }
  return { ...gap, right: { file: firstValidLog.survey.log.file, record: run.first }, damaged }
}

/** Whether the first record, whose zxid is in the file name, is damaged. */
export function isFirstRecordDamaged({ survey: { log }, chain, rejected }: SalvagedLog): boolean {
  // The name of a stray file, such as log.5.bak, is not relied on.
  if (log.nameZxid === undefined || log.stray !== false) return false
  const [run] = chain
  const damagedRanges = rejected.filter(({ to }) => to > LOG_HEADER_BYTES)
  if (run === undefined) return damagedRanges.length > 0
  return log.nameZxid < run.firstZxid && damagedRanges.some(({ from }) => from < run.from)
}

/** With a damaged tail, the last lost zxid is unknown. */
export function lossOf(gaps: readonly ZxidGap[], salvaged: readonly SalvagedLog[], tail?: DamagedTail): Loss {
  const bytes = salvaged
    .flatMap(({ rejected }) => rejected)
    .reduce((sum, { from, to, zero }) => sum + (zero ? 0 : to - from), 0)
  const txns = Number(gaps.reduce((sum, gap) => sum + (gap.txns ?? 0n), 0n))
  const firstGap = gaps[0] ?? tail
  const lastGap = tail === undefined ? gaps.at(-1) : undefined
  return {
    txns,
    firstZxid: firstGap === undefined ? null : firstGap.after + 1n,
    lastZxid: lastGap === undefined ? null : lastGap.before - 1n,
    znodes: [],
    bytes,
  }
}

/** Invalid data after the last valid record. The log alone cannot show what was stored there. */
export interface DamagedTail {
  /** The location of the last valid record, and its zxid. */
  readonly last: { readonly file: string; readonly record: RecordLocation }
  readonly after: bigint
  /** The invalid bytes that follow, in the same log or in one without valid records. */
  readonly file: string
  readonly from: number
  readonly to: number
  /** More may be missing, because decompression failed or further logs have no valid records. */
  readonly more: boolean
}

type TrailingRange = Pick<DamagedTail, 'file' | 'from' | 'to' | 'more'>

/** Returns undefined if only padding or a record torn by a crash follows the last valid record. */
export async function findDamagedTail(
  salvaged: readonly SalvagedLog[],
  options: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<DamagedTail | undefined> {
  const log = salvaged.findLast(({ chain }) => chain.length > 0)
  const run = log?.chain.at(-1)
  if (log === undefined || run === undefined) return undefined

  const damaged: TrailingRange[] = []
  for (const range of [...rangesAfterRun(log, run), ...laterInvalidLogs(salvaged, run.lastZxid)]) {
    if (await mayHaveLostTxns(range, options)) damaged.push(range)
  }
  const [firstRange] = damaged
  if (firstRange === undefined) return undefined
  const { file, from, to, more } = firstRange
  const last = { file: log.survey.log.file, record: run.last }
  return { last, after: run.lastZxid, file, from, to, more: more || damaged.length > 1 }
}

/** The invalid bytes that follow the last run in its own log, if any. */
function rangesAfterRun({ survey, rejected }: SalvagedLog, run: Run): TrailingRange[] {
  const { file } = survey.log
  const trailing = rejected.find(({ from }) => from >= run.to)
  // The amount of data that could not be decompressed is unknown.
  if (survey.broken !== null) return [{ file, from: trailing?.from ?? survey.bytes, to: survey.bytes, more: true }]
  return trailing === undefined ? [] : [{ ...trailing, file, more: false }]
}

/** The first range of each log that has no valid records and may follow `lastZxid`. */
function laterInvalidLogs(salvaged: readonly SalvagedLog[], lastZxid: bigint): TrailingRange[] {
  return salvaged
    .filter(({ chain, rejected }) => chain.length === 0 && rejected.length > 0)
    .filter(({ survey }) => (survey.log.nameZxid ?? lastZxid) >= lastZxid)
    .map(({ survey, rejected }) => ({ ...rejected[0]!, file: survey.log.file, more: false }))
}

/** Whether an acknowledged transaction may be missing in this range. */
export async function mayHaveLostTxns(
  { file, from, to, more }: TrailingRange,
  { juteMaxbuffer, signal }: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<boolean> {
  if (more) return true
  if (from >= to) return false
  const isTorn = await isTornRecord(file, { from, to }, payloadLimit(juteMaxbuffer), signal)
  return !isTorn
}

export function lostEndFinding({ file, after, from, to }: DamagedTail): Finding {
  const message = `the transactions after ${hex64(after)} are unknown: the next ${to - from} bytes contain no valid later transaction`
  const remedy = "Copy them from another member's logs, if possible: zkops log patch."
  const evidence = { after, before: null, txns: null }
  return makeFinding('log.lost', 'warning', message, { file, offset: from, zxid: after, evidence, remedy })
}

/**
 * Whether the bytes before the padding are the start of a single record, as a crash leaves it. Such a record was never
 * fully on disk, so it was never acknowledged. No other damage allows that conclusion. `limit` is the maximum payload
 * size in bytes.
 */
export async function isTornRecord(
  file: string,
  { from, to }: Pick<RejectedRange, 'from' | 'to'>,
  limit: number,
  signal: AbortSignal,
): Promise<boolean> {
  const storedHead = await readRange(file, from, Math.min(RECORD_HEAD_BYTES, to - from), signal)
  // A shorter head is padded with zeros.
  const head = Buffer.concat([storedHead], RECORD_HEAD_BYTES)
  const length = head.readUInt32BE(FIELD.length)
  // The upper half of a checksum is always zero.
  if (head.readUInt32BE(0) !== 0) return false
  if (to - from < RECORD_HEAD_BYTES) return true
  const isPlausibleLength = length >= TXN_HEADER_BYTES && length <= limit
  const endsWithinRecord = to <= from + RECORD_HEAD_BYTES + length
  return isPlausibleLength && endsWithinRecord
}
