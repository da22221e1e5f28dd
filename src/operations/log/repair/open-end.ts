/* Examines invalid data after the last valid record. The log alone cannot show what was stored there. */

import type { ReadLogsOptions } from '../../../datadir/read/read-logs.ts'
import { TXN_HEADER_BYTES } from '../../../formats/txnlog/decode.ts'
import { payloadLimit } from '../../../formats/txnlog/scan.ts'
import { hex64 } from '../../../support/bigint.ts'
import type { Loss } from '../../../support/change.ts'
import { type Finding, makeFinding } from '../../../support/finding.ts'
import { readRange } from './peer-records.ts'
import type { RecordLocation } from './runs.ts'
import type { RejectedRange, SalvagedLog } from './salvaged.ts'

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

/** Returns undefined if only padding or a record torn by a crash follows the last valid record. */
export async function findDamagedTail(
  salvaged: readonly SalvagedLog[],
  options: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<DamagedTail | undefined> {
  const log = salvaged.findLast(({ chain }) => chain.length > 0)
  const run = log?.chain.at(-1)
  if (log === undefined || run === undefined) return undefined
  const { log: own, bytes, broken } = log.survey
  const trailing = log.rejected.find(({ from }) => from >= run.to)
  // The amount of data that could not be decompressed is unknown.
  const cut = broken === null ? trailing : { from: trailing?.from ?? bytes, to: bytes }
  const ranges = [
    ...(cut === undefined ? [] : [{ ...cut, file: own.file, more: broken !== null }]),
    ...salvaged
      .filter(({ survey, chain }) => chain.length === 0 && (survey.log.nameZxid ?? run.lastZxid) >= run.lastZxid)
      .flatMap(({ survey, rejected }) =>
        rejected.slice(0, 1).map((range) => ({ ...range, file: survey.log.file, more: false })),
      ),
  ]
  const open: typeof ranges = []
  for (const candidate of ranges) if (await mayHaveLostTxns(candidate, options)) open.push(candidate)
  const [first] = open
  if (first === undefined) return undefined
  const { file, from, to, more } = first
  const last = { file: own.file, record: run.last }
  return { last, after: run.lastZxid, file, from, to, more: more || open.length > 1 }
}

/** Whether an acknowledged transaction may be missing in this range. */
export async function mayHaveLostTxns(
  { file, from, to, more }: Pick<DamagedTail, 'file' | 'from' | 'to' | 'more'>,
  { juteMaxbuffer, signal }: Pick<ReadLogsOptions, 'juteMaxbuffer' | 'signal'>,
): Promise<boolean> {
  return more || (from < to && !(await isTornRecord(file, { from, to }, payloadLimit(juteMaxbuffer), signal)))
}

/** Adds a damaged tail to the loss. The last lost zxid is then unknown. */
export function withTailLoss(known: Loss, open: DamagedTail | undefined): Loss {
  return open === undefined ? known : { ...known, firstZxid: known.firstZxid ?? open.after + 1n, lastZxid: null }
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
  const head = Buffer.concat([await readRange(file, from, Math.min(HEAD_BYTES, to - from), signal)], HEAD_BYTES)
  const length = head.readUInt32BE(8)
  // The upper half of a checksum is always zero.
  if (head.readUInt32BE(0) !== 0) return false
  return to - from < HEAD_BYTES || (length >= TXN_HEADER_BYTES && length <= limit && to <= from + HEAD_BYTES + length)
}

const HEAD_BYTES = 12
