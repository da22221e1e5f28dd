/*
 * Remedies for files whose names put them at the wrong position in the chain. A server selects and orders files by the
 * zxid in their names. A stray file has an extra suffix, such as log.1.bak (a copy) or log.1.gz (compressed).
 */

import { existsSync } from 'node:fs'
import { basename, dirname, join } from 'node:path'
import { logEnds } from '../../../../datadir/log-ends.ts'
import { makeLogName, makeSnapshotName } from '../../../../datadir/names.ts'
import { zxidBelowName } from '../../../../datadir/startup/loss.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { epochOf } from '../../../../formats/zxid.ts'
import { quarantine, quarantineSnapshots, type RemedyContext, repairProposal } from './proposals.ts'
import { type Move, NOTHING, type Proposal } from './remedy.ts'

const endsIfReadable = (file: string, { settings }: RemedyContext['options']) =>
  logEnds(file, settings.limit).catch(() => undefined)

/** Renames opened logs that are not named after their first record, and copies that have no original. */
function misnamedLogMoves(start: Start, serverPaths: ServerPaths): readonly Move[] {
  const moves: Move[] = []
  const gaps = start.replayed?.gaps ?? []
  for (const { log, firstZxid } of start.replayed?.logs ?? []) {
    const { stray, nameZxid } = log
    const isNamedCorrectly = stray === false && nameZxid === firstZxid
    if (firstZxid === null || stray === 'compressed' || isNamedCorrectly) continue
    // The name is correct, but the first records are missing.
    if (gaps.some(({ first, last }) => first <= nameZxid && nameZxid <= last)) continue
    const to = join(serverPaths.logs, makeLogName(firstZxid))
    if (to === log.file || existsSync(to) || moves.some((move) => move.to === to)) continue
    moves.push({ from: log.file, to })
  }
  return moves
}

/** Finds logs that continue the replayed history, but that the server does not open because of their names. */
async function unopenedSuccessors({ start, losses, serverPaths, options }: RemedyContext): Promise<readonly Move[]> {
  const openedFiles = new Set((start.replayed?.logs ?? []).map(({ log }) => log.file))
  const nextZxid = (start.lastZxid ?? 0n) + 1n
  const moves: Move[] = []
  for (const { file, firstZxid } of losses) {
    if (firstZxid === null || openedFiles.has(file)) continue
    const isInLogDirectory = start.listings.logs.names?.includes(basename(file))
    if (!isInLogDirectory) continue
    const ends = await endsIfReadable(file, options)
    const firstRecordZxid = ends?.firstZxid ?? null
    if (firstRecordZxid === null || !mayContinue(firstRecordZxid, nextZxid)) continue
    const to = join(serverPaths.logs, makeLogName(firstRecordZxid))
    if (!existsSync(to) && !moves.some((move) => move.to === to)) moves.push({ from: file, to })
  }
  return moves
}

/** Whether a log that begins at `first` leaves no gap before it. A new epoch can begin at any higher zxid. */
function mayContinue(first: bigint, nextZxid: bigint): boolean {
  return first > 0n && (first <= nextZxid || epochOf(first) !== epochOf(nextZxid))
}

/** Finds replayed copies whose original log exists, opened or not, and has all of their records. */
async function strayCopies({ start, options }: RemedyContext): Promise<readonly string[]> {
  const replayedLogs = start.replayed?.logs ?? []
  const copies: string[] = []
  for (const { log, firstZxid, lastZxid } of replayedLogs) {
    if (log.stray !== 'copy') continue
    // The replay has the zxid range of an original that it opened. Any other is found by its name, and read here.
    const originalLog = start.logs.find(({ stray, nameZxid }) => stray === false && nameZxid === log.nameZxid)
    const replayedOriginal = replayedLogs.find((other) => other.log.stray === false && other.firstZxid === firstZxid)
    const isOriginalUnopened = replayedOriginal === undefined && originalLog !== undefined
    const originalRange = isOriginalUnopened ? await endsIfReadable(originalLog.file, options) : replayedOriginal
    const holdsAll = originalRange?.firstZxid === firstZxid && (originalRange.lastZxid ?? 0n) >= (lastZxid ?? 0n)
    const isEmptyCopy = firstZxid === null
    if (isEmptyCopy || holdsAll) copies.push(log.file)
  }
  return copies
}

/** Renames a snapshot whose name has a higher zxid than its contents. It is `blocked` if the correct name is taken. */
function snapshotsNamedTooHigh({ picked }: Start): { moves: readonly Move[]; blocked: readonly string[] } {
  const snapshot = picked?.snapshot
  if (!snapshot) return { moves: [], blocked: [] }
  const { file, stray } = snapshot
  const contentZxid = zxidBelowName(snapshot)
  if (contentZxid === undefined || stray) return { moves: [], blocked: [] }
  const suffix = /\.(gz|snappy)$/i.exec(file)?.[0] ?? ''
  const to = join(dirname(file), makeSnapshotName(contentZxid, suffix))
  return existsSync(to) ? { moves: [], blocked: [file] } : { moves: [{ from: file, to }], blocked: [] }
}

/** Renames logs whose names are swapped. */
export async function logSwapProposals(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, losses, serverPaths, options } = context
  const startsCleanly = losses.length === 0 && start.refusal === null && !start.replayed?.repeated
  if (startsCleanly) return []
  const moves: Move[] = []
  for (const { file, nameZxid, stray } of start.logs) {
    const ends = await endsIfReadable(file, options)
    const firstRecordZxid = ends?.firstZxid ?? nameZxid
    if (stray === false && firstRecordZxid > 0n && firstRecordZxid !== nameZxid) {
      moves.push({ from: file, to: join(serverPaths.logs, makeLogName(firstRecordZxid)) })
    }
  }
  const targets = new Set(moves.map(({ to }) => to))
  const isPermutation = moves.every(({ from }) => targets.has(from))
  if (!isPermutation) return []
  return renames(
    context,
    'log.swapped',
    moves,
    "the logs have each other's names: each is renamed after its first record",
  )
}

/** Proposes remedies for files that are misplaced in the chain, or wrongly part of it, because of their names. */
export async function renameProposals(context: RemedyContext): Promise<readonly Proposal[]> {
  const copies = await strayCopies(context)
  const logs = [...misnamedLogMoves(context.start, context.serverPaths), ...(await unopenedSuccessors(context))]
  const { moves, blocked } = snapshotsNamedTooHigh(context.start)
  return [
    ...renames(context, 'data.snapshot-name', moves, REASONS.snapshot),
    ...quarantineSnapshots(context, 'data.snapshot-name', blocked),
    ...quarantine(context, 'log.stray-copy', copies, REASONS.copy),
    ...renames(context, 'log.name-mismatch', logs, REASONS.log),
  ]
}

const REASONS = {
  snapshot: 'renames the snapshot to the zxid that it contains, so that no transaction is skipped',
  copy: 'quarantines the copy: the original log contains all of its records',
  log: 'renames the log after its first record, because servers select logs by name',
}

function renames(context: RemedyContext, code: string, moves: readonly Move[], why: string): readonly Proposal[] {
  const operation = { kind: 'rename', moves, toQuarantine: [] } as const
  return moves.length === 0 ? [] : [repairProposal(context, code, operation, NOTHING, why)]
}
