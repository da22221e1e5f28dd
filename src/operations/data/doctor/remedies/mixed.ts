/*
 * Moves logs out of the snapshot directory, and snapshots out of the log directory, without overwriting anything. Logs
 * whose zxids overlap those in the target may be a second history, begun by a server that ran with another
 * configuration or an unmounted disk. The files do not show which history is correct.
 */

import { existsSync, statSync } from 'node:fs'
import { basename, join } from 'node:path'
import { EPOCH_FILES } from '../../../../datadir/startup/epoch/files.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { type DirectoryListing, logsIn, type NamedLog } from '../../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../../datadir/startup/log-scan.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import { LOG_HEADER_BYTES } from '../../../../formats/txnlog/header.ts'
import { sameBytes } from '../../../../io/same-bytes.ts'
import { hex64 } from '../../../../support/bigint.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { isSwapped, sameDirectoryProposal, WITH_SUFFIXES } from './directory-settings.ts'
import { commandProposal, createDirectoryProposal, type RemedyContext, repairProposal } from './proposals.ts'
import { type Move, NOTHING, type Proposal } from './remedy.ts'

/** `wrongDirectory` is the directory with the misplaced files. Empty or identical files with a name clash are quarantined. */
export async function misplacedFilesProposal(
  context: RemedyContext,
  code: string,
  wrongDirectory: string,
): Promise<Proposal> {
  const { snapshots, logs } = context.serverPaths
  const { listings } = context.start
  const isInLogDirectory = wrongDirectory === logs
  const kind = isInLogDirectory ? 'snapshot' : 'log'
  const from = isInLogDirectory ? listings.logs : listings.snapshots
  const to = isInLogDirectory ? snapshots : logs
  if (!existsSync(to)) {
    return createDirectoryProposal(context, to, 'the configured directory must exist first')
  }
  const source = statSync(from.path)
  const target = statSync(to)
  // For a copy of a member's files, only the layout knows whether the two paths are one directory on its host.
  const isSame = context.serverPaths.layout.isOneDirectory ?? (source.dev === target.dev && source.ino === target.ino)
  if (isSame) return sameDirectoryProposal(context)
  return moveProposal(context, code, { kind, from, to })
}

interface Misplacement {
  readonly kind: 'snapshot' | 'log'
  readonly from: DirectoryListing
  readonly to: string
}

/** Proposes the moves, or a comparison if the files conflict with those in the target directory. */
async function moveProposal(context: RemedyContext, code: string, { kind, from, to }: Misplacement): Promise<Proposal> {
  const names = (from.names ?? []).filter((name) => name.startsWith(`${kind}.`))
  const allMoves = names.map((name): Move => ({ from: join(from.path, name), to: join(to, name) }))
  const nameClashes = allMoves.filter((move) => existsSync(move.to))
  // A file that is shorter than a header has no data, so it cannot conflict.
  const conflict = nameClashes.find(
    (move) => statSync(move.from).size >= LOG_HEADER_BYTES && !sameBytes(move.from, move.to),
  )
  if (conflict !== undefined) {
    const command = `zkops ${kind} diff ${quoted(conflict.from)} ${quoted(conflict.to)}`
    return commandProposal(
      'inspection',
      command,
      NOTHING,
      'two files with the same name differ: determine which one belongs to this history',
    )
  }
  const moves = allMoves.filter((move) => !nameClashes.includes(move))
  const overlap = kind === 'log' ? await secondHistory(context, moves) : undefined
  if (overlap !== undefined) {
    const command = `zkops log diff ${quoted(from.path)} ${quoted(to)}`
    const why = `${overlap}: determine which history is correct, then quarantine the logs and snapshots of the other`
    return commandProposal('inspection', command, NOTHING, why)
  }
  const operation = {
    kind: 'rename',
    moves: [...moves, ...accompanyingMoves(context.start.listings, kind)],
    toQuarantine: nameClashes.map((move) => move.from),
  } as const
  return repairProposal(
    context,
    code,
    operation,
    NOTHING,
    'moves the logs and snapshots to their configured directories',
  )
}

/** Additional moves for the same repair: epoch files found only in the log directory, and the logs of a full swap. */
function accompanyingMoves(listings: Start['listings'], kind: string): readonly Move[] {
  const { snapshots, logs } = listings
  const epochs = EPOCH_FILES.filter((name) => logs.names?.includes(name) && !snapshots.names?.includes(name))
  const swappedLogs = kind === 'snapshot' && isSwapped(listings) ? logsIn(snapshots, WITH_SUFFIXES) : []
  return [
    ...swappedLogs.map(({ file }) => ({ from: file, to: join(logs.path, basename(file)) })),
    ...epochs.map((name) => ({ from: join(logs.path, name), to: join(snapshots.path, name) })),
  ]
}

/** Describes the first log to be moved that overlaps the logs in the target directory, with both zxid ranges. */
async function secondHistory({ start, options }: RemedyContext, moves: readonly Move[]): Promise<string | undefined> {
  const { snapshots, logs } = start.listings
  const targetSpans = await spansOf(logsIn(logs, WITH_SUFFIXES), options)
  const incomingLogs = logsIn(snapshots, WITH_SUFFIXES).filter(({ file }) => moves.some(({ from }) => from === file))
  for (const span of await spansOf(incomingLogs, options)) {
    if (!targetSpans.some((other) => span.first <= other.last && other.first <= span.last)) continue
    const newest = targetSpans.reduce((latest, other) => (other.last > latest.last ? other : latest))
    return `${describeSpan(span)} overlaps the logs in the target directory, which end with ${describeSpan(newest)}`
  }
  return undefined
}

interface Span {
  readonly file: string
  readonly first: bigint
  readonly last: bigint
}

async function spansOf(logs: readonly NamedLog[], options: JudgeOptions): Promise<readonly Span[]> {
  const spans: Span[] = []
  for (const log of logs) {
    const last = await lastIntactZxid(log, options)
    if (last !== null) spans.push({ file: log.file, first: log.nameZxid, last })
  }
  return spans
}

function describeSpan({ file, first, last }: Span): string {
  return `${basename(file)} (${hex64(first)} to ${hex64(last)}, written ${statSync(file).mtime.toISOString()})`
}
