/* Finds records in logs that a starting server does not open, because their names are wrong or not recognized. */

import { readSync } from 'node:fs'
import { basename, join } from 'node:path'
import { INT_BYTES } from '../../formats/jute/sizes.ts'
import { LOG_MAGIC } from '../../formats/txnlog/header.ts'
import { withQuietFile } from '../../io/quiet-open.ts'
import { maxOf } from '../../support/bigint.ts'
import { systemErrorCode } from '../../support/errors.ts'
import { type LogFile, logFile } from '../data-files.ts'
import { type LogEnds, logEnds } from '../log-ends.ts'
import type { JudgeOptions } from './judge-snapshot.ts'
import { logsIn } from './listing.ts'
import { findUnreachedRecords } from './log-scan.ts'
import type { Loss, ReachedIn } from './loss.ts'
import type { Start } from './predict.ts'

/** Reports the unopened logs that have records above the zxid reached in their epoch. */
export async function unreadLogLosses(
  start: Start,
  reachedIn: ReachedIn,
  options: JudgeOptions,
): Promise<readonly Loss[]> {
  const { listings, replayed, picked } = start
  const snapshotZxid = picked?.snapshot?.nameZxid ?? 0n
  const openedFiles = new Set((replayed?.logs ?? []).map(({ log }) => log.file))
  const ignoresAllLogs = start.empty && options.settings.ignoresLogs

  const losses: Loss[] = []
  for (const candidate of listCandidates(listings)) {
    const { log } = candidate
    if (openedFiles.has(log.file)) continue
    // The last zxid is a cheap way to skip a log that the snapshot covers. If it is unavailable, the log is scanned.
    const ends = await logEnds(log.file, options.settings.limit).catch(() => undefined)
    if (ends !== undefined && (ends.lastZxid ?? 0n) <= snapshotZxid) continue
    const lostRecords = await findUnreachedRecords(log, (zxid) => maxOf(snapshotZxid, reachedIn(zxid)), options)
    if (lostRecords === null) continue
    losses.push({ file: log.file, ...lostRecords, silent: true, why: whyUnread(candidate, ends, ignoresAllLogs) })
  }
  return losses
}

interface Candidate {
  readonly log: LogFile
  /**
   * `named`: some release accepts its name. `misplaced`: it is in the snapshot directory. `unnamed`: only its content
   * shows that it is a log.
   */
  readonly kind: 'named' | 'misplaced' | 'unnamed'
}

function listCandidates({ logs, snapshots }: Start['listings']): readonly Candidate[] {
  const acceptsLongNames = true
  const namedLogs = logsIn(logs, acceptsLongNames)
  const misplacedLogs = snapshots.path === logs.path ? [] : logsIn(snapshots, acceptsLongNames)
  const logNames = new Set(namedLogs.map(({ file }) => basename(file)))
  const otherNames = (logs.names ?? []).filter((name) => !logNames.has(name))
  const unnamedLogs = otherNames.map((name) => logFile(join(logs.path, name))).filter(isLog)
  return [
    ...namedLogs.map((log): Candidate => ({ log, kind: 'named' })),
    ...misplacedLogs.map((log): Candidate => ({ log, kind: 'misplaced' })),
    ...unnamedLogs.map((log): Candidate => ({ log, kind: 'unnamed' })),
  ]
}

function whyUnread({ log, kind }: Candidate, ends: LogEnds | undefined, ignoresAllLogs: boolean): string {
  if (kind === 'misplaced') return 'the log is in the snapshot directory, where the server does not read logs'
  if (ignoresAllLogs) {
    return 'with snapshot.trust.empty and no snapshot, 3.5.6 starts empty and does not read the logs (ZOOKEEPER-3644)'
  }
  if (kind === 'unnamed') return 'the file is not named like a transaction log, so no server opens it'
  if (ends?.firstZxid === log.nameZxid) {
    return 'a server opens only one of the logs named at or below its starting zxid, and picks a different one'
  }
  return 'a server does not open this log: its name is not the zxid of its first record'
}

/** Whether the file begins with the magic number of a log. */
export function isLog({ file }: LogFile): boolean {
  const magic = Buffer.alloc(INT_BYTES)
  try {
    return (
      withQuietFile(file, (descriptor) => readSync(descriptor, magic)) === INT_BYTES &&
      magic.readInt32BE() === LOG_MAGIC
    )
  } catch (error) {
    if (systemErrorCode(error) === undefined) throw error
    return false
  }
}
