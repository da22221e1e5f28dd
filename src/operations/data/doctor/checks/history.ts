/*
 * Finds data that an earlier start lost. Such a start writes a consistent snapshot of its incomplete tree, so only the
 * older files still show the loss. They are read in zxid order and compared with the tree that the server loads now.
 */

import type { NamedSnapshot } from '../../../../datadir/data-files.ts'
import { dataFinding } from '../../../../datadir/startup/findings.ts'
import type { JudgeOptions } from '../../../../datadir/startup/judge-snapshot.ts'
import { type NamedLog, snapshotFilesIn } from '../../../../datadir/startup/listing.ts'
import type { Start } from '../../../../datadir/startup/predict.ts'
import type { LostWrite } from '../../../../datadir/startup/write-audit.ts'
import type { Finding } from '../../../../support/finding.ts'
import { continues, HistoryReader } from './history-reader.ts'

const MAX_LISTED = 20
const MAX_EXAMPLES = 3

/** Unless `requested`, the check runs only if the file names suggest an empty snapshot.0 beside purged logs. */
export async function historyFindings(
  start: Start,
  options: JudgeOptions,
  requested = false,
): Promise<readonly Finding[]> {
  const loadedSnapshot = start.picked?.snapshot
  if (start.refusal !== null || !loadedSnapshot) {
    const why = start.refusal === null ? 'loads no snapshot' : 'does not start'
    return requested ? [summaryFinding(`the older files were not checked, because the server ${why}`)] : []
  }
  const snapshots = snapshotFilesIn(start.listings.snapshots)
    .filter(({ nameZxid }) => nameZxid >= 0n && nameZxid <= loadedSnapshot.nameZxid)
    .reverse()
  if (!requested && !suggestsEmptyStart(snapshots, start.logs)) return []

  const reader = new HistoryReader(start, snapshots, options)
  for (const log of start.logs) await reader.readLog(log, start.logs)
  await reader.readSnapshotsBefore(loadedSnapshot.nameZxid + 1n)
  const lostWrites = reader.audit.lost().filter(({ zxid }) => zxid <= loadedSnapshot.nameZxid)
  const findings = [...(lostWrites.length === 0 ? [] : [lostWritesFinding(lostWrites)]), ...reader.findings]
  return requested ? [...findings, coverageSummary(reader)] : findings
}

function coverageSummary({ transactions, gaps }: HistoryReader): Finding {
  const gapList = `${gaps.slice(0, MAX_LISTED).join(', ')}${gaps.length > MAX_LISTED ? ', …' : ''}`
  const unchecked = gaps.length === 0 ? '' : `; not checked, because no readable log covers them: ${gapList}`
  const message = `the tree was compared with ${transactions} logged transactions${unchecked}`
  return { ...summaryFinding(message), evidence: { transactions, gaps: gaps.length } }
}

/**
 * Whether snapshot.0 and a later snapshot exist, but the first log continues none of them. Normal operation does not
 * cause that: a purge deletes snapshot.0 together with the first log, and a resync leaves a snapshot that the logs
 * continue. `snapshots` are in ascending order.
 */
function suggestsEmptyStart(snapshots: readonly NamedSnapshot[], [firstLog]: readonly NamedLog[]): boolean {
  if (firstLog === undefined || snapshots.length < 2 || snapshots[0]!.nameZxid !== 0n) return false
  return !snapshots.some(({ nameZxid }) => nameZxid < firstLog.nameZxid && continues(nameZxid, firstLog.nameZxid))
}

function lostWritesFinding(writes: readonly LostWrite[]): Finding {
  const paths = [...new Set(writes.map(({ path }) => path))].sort()
  const { file, zxid } = writes[0]!
  const more = paths.length > MAX_EXAMPLES ? `, and ${paths.length - MAX_EXAMPLES} more znodes` : ''
  const examples = paths.slice(0, MAX_EXAMPLES).join(', ') + more
  const evidence = {
    znodes: paths.length,
    paths: paths.slice(0, MAX_LISTED),
    firstZxid: zxid,
    lastZxid: writes.at(-1)!.zxid,
  }
  const message = `the tree lacks writes that the older files record for ${examples}`
  return dataFinding('data.earlier-loss', 'error', message, { file, zxid, path: paths[0]!, evidence })
}

function summaryFinding(message: string): Finding {
  return { code: 'data.history', severity: 'info', message }
}
