/* Checks a snapshot without transaction logs. That is harmless only if the files explain why nothing was logged. */

import { hex64 } from '../../support/bigint.ts'
import type { Finding } from '../../support/finding.ts'
import { quoted } from '../../support/shell-words.ts'
import { rootOf } from '../data-files.ts'
import { storeAt } from '../resolve/stores.ts'
import { isUnusedRestore } from '../resolve/unused-restore.ts'
import { DATA_FINDINGS, dataFinding } from './findings.ts'
import { snapshotFilesIn } from './listing.ts'
import type { Loss } from './loss.ts'
import type { Start } from './predict.ts'
import type { ServerPaths } from './server-paths.ts'

/**
 * A single snapshot may be a deliberate step back, which old logs would undo. The files do not show whether it is, so
 * the remedy covers that case too.
 */
const BUILT_SNAPSHOT_ADVICE =
  'If the snapshot was built or restored, start with an empty dataLogDir: the server would replay old logs.'

export interface MissingLogs {
  readonly findings: readonly Finding[]
  /** Not empty if the server must have had logs. */
  readonly losses: readonly Loss[]
}

/** `wereQuarantined` returns true if a repair has quarantined logs and no server has run since. */
export async function missingLogs(
  { picked, logs, listings, refusal, epochs }: Start,
  serverPaths: ServerPaths,
  wereQuarantined: () => Promise<boolean>,
): Promise<MissingLogs> {
  const { path: file, state: logDirState } = listings.logs
  const zxid = picked?.snapshot?.nameZxid
  const startsFromSnapshotAlone = refusal === null && logs.length === 0 && zxid !== undefined && zxid >= 0n
  if (!startsFromSnapshotAlone) return { findings: [], losses: [] }

  // A new server has no log until its first transaction, which normally comes before a second election (epoch 2).
  const currentEpoch = epochs?.outcome === 'serves' ? epochs.current : 0n
  const isNewServer = zxid === 0n && logDirState === 'there' && currentEpoch <= 1n
  if (isNewServer) return { findings: [], losses: [] }

  if (isUnusedRestore(storeAt(serverPaths.dataDir))) return { findings: [unusedRestoreFinding(file, zxid)], losses: [] }

  // Only logged transactions or a snapshot sync advance the zxid. Without a sync, an older snapshot proves that there
  // were logs.
  const hasOlderSnapshot = snapshotFilesIn(listings.snapshots).some(({ nameZxid }) => nameZxid < zxid)
  const areLogsLost = hasOlderSnapshot && !mayHaveSynced(serverPaths) && !(await wereQuarantined())
  // A server creates version-2 in its dataLogDir, so a missing one suggests a disk that is not mounted.
  const severity = areLogsLost || logDirState !== 'there' ? 'error' : 'warning'
  const { message, remedy } = describeMissingLogs(zxid, hasOlderSnapshot, serverPaths)
  // A loss is claimed only if nothing about the server's layout is unknown, such as its dataLogDir.
  const isLossCertain = areLogsLost && serverPaths.layout.unknowns.length === 0
  return {
    findings: [dataFinding('data.no-logs', severity, message, { file, zxid, remedy })],
    losses: isLossCertain ? [lossOfAllLogs(file, zxid)] : [],
  }
}

function unusedRestoreFinding(file: string, zxid: bigint): Finding {
  const message = `the directory was restored at ${hex64(zxid)} and shows no sign of a server start: it needs no transaction logs`
  const remedy = 'If the server has a separate dataLogDir, start it with an empty one.'
  return { ...dataFinding('data.no-logs', 'info', message, { file, zxid }), remedy }
}

function describeMissingLogs(
  zxid: bigint,
  hasOlderSnapshot: boolean,
  serverPaths: ServerPaths,
): { readonly message: string; readonly remedy: string } {
  const message = `no transaction logs were found: the server starts from the snapshot alone and reuses any zxids after ${hex64(zxid)}`
  const remedy = mayHaveSynced(serverPaths) ? memberRemedy(serverPaths) : DATA_FINDINGS['data.no-logs'].remedy
  if (hasOlderSnapshot) return { message, remedy }
  return {
    message: `${message}. That is expected for a snapshot that was built or restored`,
    remedy: `${BUILT_SNAPSHOT_ADVICE} For a server's own snapshot: ${remedy}`,
  }
}

/** Without any log, the extent of the loss is unknown. */
function lossOfAllLogs(file: string, zxid: bigint): Loss {
  const why = `the server has logged transactions, but no log is left: any write after ${hex64(zxid)} is lost`
  return { file, offset: null, bytes: null, records: null, firstZxid: null, lastZxid: null, silent: true, why }
}

/** A member that is restored from a backup on its own cannot rejoin, so it gets its data from the leader. */
function memberRemedy({ dataDir, logs }: ServerPaths): string {
  const resync = `zkops data repair ${quoted(dataDir)} --log-dir ${quoted(rootOf(logs))} --remedy data.resync`
  return `This is normal after a snapshot sync without later writes. Otherwise mount the log disk, or set dataLogDir. If the logs are lost, resync the member: ${resync}`
}

/** Whether the server may have received a snapshot from a leader. That needs other members, and leaves epoch files. */
function mayHaveSynced({ role, config, snapshots }: ServerPaths): boolean {
  return role === 'quorum' && config?.member.ensemble.servers.size !== 1 && storeAt(snapshots).hasEpochs
}
