/*
 * Handles damage that the loaded snapshot covers, in a log that continues after that snapshot. Such logs are common: a
 * server names a snapshot after the last applied transaction, and has logged more by then. The log cannot be
 * quarantined, but its damaged beginning can be removed.
 */
import { statSync } from 'node:fs'
import { logFile } from '../../../datadir/log-files.ts'
import { isDirectorySync } from '../../../datadir/startup/listing.ts'
import { LOG_HEADER_BYTES } from '../../../formats/txnlog/header.ts'
import { salvageAll } from '../../log/repair/salvaged.ts'
import { damagedLogs, isCovered, type RemedyContext, repairProposal } from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'
import { readOptions } from './repairable.ts'

/** Proposes trimming the first damaged log if the snapshot has everything that would be removed. Throws `input.*`. */
export async function trimProposals(one: RemedyContext): Promise<readonly Proposal[]> {
  const { start, options } = one
  const snapshotZxid = start.picked?.snapshot?.nameZxid
  const [file] = damagedLogs(start)
  const read = start.replayed?.logs.find(({ log }) => log.file === file)
  if (snapshotZxid === undefined || file === undefined || isDirectorySync(file) || isCovered(file, start)) return []
  // The replay reached the snapshot's zxid, so the damage is after it.
  if ((read!.lastZxid ?? read!.log.nameZxid - 1n) >= snapshotZxid) return []
  const [salvaged] = await salvageAll([logFile(file)], readOptions(options))
  // Servers cannot read a compressed log, and its record offsets are not file offsets.
  if (salvaged!.survey.bytes !== statSync(file).size) return []
  const run = salvaged!.chain.findLast(({ firstZxid }) => firstZxid <= snapshotZxid + 1n)
  if (run === undefined || run.from <= LOG_HEADER_BYTES || run.lastZxid < snapshotZxid) return []
  const why = 'removes the damaged start of the log: the loaded snapshot contains all of those transactions'
  const operation = { kind: 'trim', file, offset: run.from, firstZxid: run.firstZxid } as const
  return [repairProposal(one, 'log.covered', operation, NOTHING, why)]
}
