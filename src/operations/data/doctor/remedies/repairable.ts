/* Finds the repairs of damaged logs that lose nothing. */

import { statSync } from 'node:fs'
import { logFile } from '../../../../datadir/data-files.ts'
import type { ReadOptions } from '../../../../datadir/read/read-logs.ts'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import { isDirectorySync } from '../../../../datadir/startup/listing.ts'
import { LOG_HEADER_BYTES } from '../../../../formats/txnlog/header.ts'
import { isTornRecord } from '../../../log/repair/damaged-tail.ts'
import { findGaps } from '../../../log/repair/gaps.ts'
import { type SalvagedLog, salvageAll } from '../../../log/repair/salvaged.ts'
import { damagedLogs, isCovered } from '../checks/log-chain.ts'
import { type RemedyContext, repairProposal } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'

/** True if every record is verified, and the only remainder is an incomplete record at the end. */
export async function isRepairable(files: readonly string[], options: ReadOptions): Promise<boolean> {
  const salvagedLogs = await salvageAll(files.map(logFile), options)
  if (findGaps(salvagedLogs).length > 0) return false
  for (const log of salvagedLogs) if (!(await isFullyRecoverable(log, options))) return false
  return true
}

async function isFullyRecoverable(
  { survey, chain, rejected: rejectedRanges }: SalvagedLog,
  options: ReadOptions,
): Promise<boolean> {
  const recordsEnd = chain.at(-1)?.to
  if (recordsEnd === undefined) return false
  for (const range of rejectedRanges) {
    // Rejected bytes before the last record are harmless only if they are zeros, or are in the header, which is the
    // same in every log. Those after the last record must be an incomplete record.
    if (range.from < recordsEnd && !range.zero && range.to > LOG_HEADER_BYTES) return false
    if (range.from >= recordsEnd && !(await isTornRecord(survey.log.file, range, options))) return false
  }
  return true
}

/**
 * Handles damage that the loaded snapshot covers, in a log that continues after that snapshot. Such logs are common: a
 * server names a snapshot after the last applied transaction, and has logged more by then. The log cannot be
 * quarantined, but its damaged beginning can be removed. Proposes trimming the first damaged log if the snapshot has
 * everything that would be removed. Throws `input.*`.
 */
export async function trimProposals(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, options } = context
  const snapshotZxid = start.picked?.snapshot?.nameZxid
  const [file] = damagedLogs(start)
  const replayedLog = start.replayed?.logs.find(({ log }) => log.file === file)
  if (snapshotZxid === undefined || file === undefined) return []
  if (isDirectorySync(file) || isCovered(file, start)) return []
  const zxidBeforeDamage = replayedLog!.lastZxid ?? replayedLog!.log.nameZxid - 1n
  if (zxidBeforeDamage >= snapshotZxid) return []

  const [salvagedLog] = await salvageAll([logFile(file)], readOptionsOf(options))
  // A different size means that the log is compressed. Servers cannot read it, and its offsets are not file offsets.
  if (salvagedLog!.survey.bytes !== statSync(file).size) return []
  // The trimmed log starts with the run of intact records that continues the snapshot, if damage precedes that run.
  const firstKeptRun = salvagedLog!.chain.findLast(({ firstZxid }) => firstZxid <= snapshotZxid + 1n)
  if (firstKeptRun === undefined || firstKeptRun.from <= LOG_HEADER_BYTES || firstKeptRun.lastZxid < snapshotZxid) {
    return []
  }
  const why = 'removes the damaged start of the log: the loaded snapshot contains all of those transactions'
  const operation = { kind: 'trim', file, offset: firstKeptRun.from, firstZxid: firstKeptRun.firstZxid } as const
  return [repairProposal(context, 'log.covered', operation, NOTHING, why)]
}
