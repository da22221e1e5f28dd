/*
 * Decides whether transactions are missing after the last valid record of the salvaged logs. A record that a crash has
 * torn was never acknowledged, so it is no loss, but any other damage may be. The `chain` of a log is its runs of valid
 * records, and `rejected` are its other byte ranges.
 */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { FIELD, RECORD_HEAD_BYTES, TXN_HEADER_BYTES } from '../../../formats/txnlog/ops.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { hex64 } from '../../../support/bigint.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { readRange } from './peer-records.ts'
import type { RecordLocation, Run } from './run-types.ts'
import type { RejectedRange, SalvagedLog } from './salvaged.ts'

/** Invalid data after the last valid record. The log alone cannot show what was stored there. */
export interface DamagedTail {
  /** The location of the last valid record, and its zxid. */
  readonly last: { readonly file: string; readonly record: RecordLocation }
  readonly after: bigint
  /** The invalid bytes that follow, in the same log or in one without valid records. */
  readonly file: string
  readonly from: number
  readonly to: number
  /** More may be missing, because decompression failed, the file may have been cut, or further logs have no valid records. */
  readonly more: boolean
}

type TailOptions = Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>
type TrailingRange = Pick<DamagedTail, 'file' | 'from' | 'to' | 'more'>

/** Returns undefined if only padding or a record torn by a crash follows the last valid record. */
export async function findDamagedTail(
  salvaged: readonly SalvagedLog[],
  options: TailOptions,
): Promise<DamagedTail | undefined> {
  const log = salvaged.findLast(({ chain }) => chain.length > 0)
  const run = log?.chain.at(-1)
  if (log === undefined || run === undefined) return undefined

  const damaged: TrailingRange[] = []
  for (const trailing of [...rangesAfterRun(log, run), ...laterInvalidLogs(salvaged, run.lastZxid)]) {
    const { bytes } = salvaged.find(({ survey }) => survey.log.file === trailing.file)!.survey
    const range = { ...trailing, more: trailing.more || (await mayBeCut(trailing, bytes, options)) }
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

/** Whether the file ends inside the record that the range begins with. A crash normally leaves padding there. */
async function mayBeCut({ file, from, to }: TrailingRange, fileBytes: number, options: TailOptions): Promise<boolean> {
  if (from >= to || !(await isTornRecord(file, { from, to }, options))) return false
  if (fileBytes < from + RECORD_HEAD_BYTES) return true
  const head = await readRange(file, from, RECORD_HEAD_BYTES, options.signal)
  return fileBytes <= from + RECORD_HEAD_BYTES + head.readUInt32BE(FIELD.length)
}

/** Whether an acknowledged transaction may be missing in this range. */
export async function mayHaveLostTxns({ file, from, to, more }: TrailingRange, options: TailOptions): Promise<boolean> {
  if (more) return true
  if (from >= to) return false
  return !(await isTornRecord(file, { from, to }, options))
}

export function lostEndFinding({ file, after, from, to }: DamagedTail): Finding {
  const message = `the transactions after ${hex64(after)} are unknown: the next ${to - from} bytes contain no valid later transaction`
  const remedy = "Copy them from another member's logs, if possible: zkops log patch."
  const evidence = { after, before: null, txns: null }
  return makeFinding('log.lost', 'warning', message, { file, offset: from, zxid: after, evidence, remedy })
}

/**
 * Whether the bytes before the padding are the start of a single record, as a crash leaves it. Unless the file was
 * cut, such a record was never fully on disk, so it was never acknowledged. No other damage allows that conclusion.
 */
export async function isTornRecord(
  file: string,
  { from, to }: Pick<RejectedRange, 'from' | 'to'>,
  { juteMaxbuffer, signal }: TailOptions,
): Promise<boolean> {
  const storedHead = await readRange(file, from, Math.min(RECORD_HEAD_BYTES, to - from), signal)
  // A shorter head is padded with zeros.
  const head = Buffer.concat([storedHead], RECORD_HEAD_BYTES)
  const length = head.readUInt32BE(FIELD.length)
  // The upper half of a checksum is always zero.
  if (head.readUInt32BE(0) !== 0) return false
  if (to - from < RECORD_HEAD_BYTES) return true
  const isPlausibleLength = length >= TXN_HEADER_BYTES && length <= payloadLimit(juteMaxbuffer)
  const endsWithinRecord = to <= from + RECORD_HEAD_BYTES + length
  return isPlausibleLength && endsWithinRecord
}
