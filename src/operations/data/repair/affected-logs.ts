/* Decides what a truncation does with each log. The truncation point, `cutZxid`, is the last zxid that is kept. */

import { existsSync } from 'node:fs'
import type { NamedLog } from '../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../datadir/startup/log-scan.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import type { ReadLog } from '../../../datadir/startup/replay-logs.ts'
import type { Examination } from '../doctor/examine.ts'

/** The logs that a truncation replaces or quarantines. */
export interface AffectedLogs {
  readonly truncated: string[]
  /** These have no record up to the truncation point. */
  readonly dropped: string[]
  /** The damage is before the truncation point, and would still make the start fail. */
  readonly covered: string[]
  /** Broken symbolic links. */
  readonly dangling: string[]
  /** The last zxid of each additional log that would restore the truncated transactions. */
  readonly copies: Map<string, bigint>
}

export async function affectedLogs(
  { start, settings }: Examination,
  cutZxid: bigint,
  signal: AbortSignal,
): Promise<AffectedLogs> {
  const replayedLogs = new Map((start.replayed?.logs ?? []).map((replayedLog) => [replayedLog.log.file, replayedLog]))
  const dangling = start.logs.map(({ file }) => file).filter((file) => !existsSync(file))
  const logGroups: AffectedLogs = { truncated: [], dropped: [], covered: [], dangling, copies: new Map() }
  for (const log of start.logs.filter(({ file }) => !dangling.includes(file))) {
    const replayedLog = replayedLogs.get(log.file)
    const treatment = treatmentOf(log, replayedLog, start, cutZxid)
    if (treatment === 'additional') {
      const last = replayedLog === undefined ? await lastIntactZxid(log, { settings, signal }) : replayedLog.lastZxid
      if (last !== null && last > cutZxid) logGroups.copies.set(log.file, last)
    } else if (treatment !== 'kept') {
      logGroups[treatment].push(log.file)
    }
  }
  return logGroups
}

/** An `additional` log is an old one that the start does not open, or a copy. It stays unless it has later records. */
type Treatment = 'kept' | 'additional' | 'truncated' | 'dropped' | 'covered'

/** `replayedLog` is undefined for a log that the start does not open. */
function treatmentOf(log: NamedLog, replayedLog: ReadLog | undefined, start: Start, cutZxid: bigint): Treatment {
  if (replayedLog === undefined) return log.nameZxid <= cutZxid ? 'additional' : 'dropped'
  if (log.nameZxid <= cutZxid && isCopy(log, start.logs)) return 'additional'
  if (replayedLog.firstZxid === null || replayedLog.firstZxid > cutZxid) return 'dropped'

  const isDamagedAtCut = replayedLog.tail === 'damaged' && replayedLog.lastZxid === cutZxid
  if (replayedLog.lastZxid! > cutZxid || isDamagedAtCut) return 'truncated'

  const preventsStart = log.file === start.refusal?.file
  const snapshotReachesCut = cutZxid === start.picked?.snapshot?.nameZxid
  return preventsStart && snapshotReachesCut ? 'covered' : 'kept'
}

function isCopy({ stray, nameZxid }: NamedLog, logs: readonly NamedLog[]): boolean {
  return stray === 'copy' && logs.some((other) => other.stray === false && other.nameZxid === nameZxid)
}
