/* Remedies for a server that finds no snapshot to load. */

import { resolve } from 'node:path'
import { readOptionsOf } from '../../../../datadir/startup/judge-snapshot.ts'
import { isDirectorySync, snapshotFilesIn, snapshotsIn } from '../../../../datadir/startup/listing.ts'
import { lastIntactZxid } from '../../../../datadir/startup/log-scan.ts'
import type { ServerPaths } from '../../../../datadir/startup/server-paths.ts'
import { counterOf, isInitialZxid } from '../../../../formats/zxid.ts'
import { hex64, maxOf, minOf } from '../../../../support/bigint.ts'
import { quoted } from '../../../../support/shell-words.ts'
import { verifyLogs } from '../../../log/verify.ts'
import { restoreTree } from '../../member-tree.ts'
import { isShort, trailingShortLogs } from '../checks/log-chain.ts'
import {
  commandProposal,
  quarantineDirectories,
  quarantineShortLogs,
  quarantineSnapshots,
  type RemedyContext,
  resyncProposals,
} from './proposals.ts'
import { doctorCommand, NOTHING, type Proposal, seedCommand } from './remedy.ts'
import { isRepairable } from './repairable.ts'

/** Covers both unusable and missing snapshots. */
export async function withoutSnapshot(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths, options } = context
  const shortLogs = trailingShortLogs(start.logs)
  const hasOnlyEmptyLogs = shortLogs.length === start.logs.length && shortLogs.length > 0
  if (hasOnlyEmptyLogs && start.refusal?.code === 'data.no-snapshot') {
    return [...resyncProposals(context), quarantineShortLogs(context, 'log.empty', shortLogs)]
  }
  const { digests, lastZxidBlock } = options.settings
  const cannotReadOwnSnapshots = lastZxidBlock && !digests
  if (cannotReadOwnSnapshots && start.refusal?.code === 'data.no-valid-snapshot') {
    // The property came from zoo.cfg or a JVM flag, so the command has neither.
    const server = options.settings.release.name
    const command = doctorCommand({ dir: serverPaths.dir, logDir: separateLogDir(serverPaths), server, jvmFlags: [] })
    const why =
      'this release cannot read its own snapshots if only digest.enabled=false is set: start it without that property'
    return [commandProposal('doctor', command, NOTHING, why), ...resyncProposals(context)]
  }
  // A server tries at most 100 snapshots, even if an older one is intact.
  const skippedSnapshots = (start.picked?.unloaded ?? []).map(({ file }) => file)
  const { snapshots } = start.listings
  const recognizedCount = snapshotsIn(snapshots, options.settings.longNames).length
  if (recognizedCount > skippedSnapshots.length && skippedSnapshots.length > 0) {
    return [...quarantineSnapshots(context, 'data.snapshot-failed', skippedSnapshots), ...resyncProposals(context)]
  }
  // A newer release has compressed the snapshots.
  const countWithCompressed = snapshotsIn(snapshots, true).length
  if (countWithCompressed > recognizedCount) {
    return [...(await forOldRelease(context)), ...resyncProposals(context)]
  }
  return fromLogsAlone(context)
}

/** A snapshot can be built from logs that are intact and begin with the first transaction. */
async function fromLogsAlone(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  const directories = start.logs.map(({ file }) => file).filter(isDirectorySync)
  if (directories.length > 0) return quarantineDirectories(context, 'log.directory', directories)
  const shortLogs = start.logs.filter(isShort)
  if (shortLogs.length > 0) return [quarantineShortLogs(context, 'log.empty', shortLogs), ...resyncProposals(context)]
  const firstZxid = start.logs[0]?.nameZxid
  const isFromBeginning = firstZxid !== undefined && isInitialZxid(firstZxid)
  if (!isFromBeginning) return resyncProposals(context)
  const damageProposals = await fromDamagedLogs(context)
  if (damageProposals !== undefined) return [...resyncProposals(context), ...damageProposals]
  return [await seedProposal(context), ...resyncProposals(context)]
}

async function seedProposal({ start, given, options }: RemedyContext): Promise<Proposal> {
  const { line } = options.settings.release
  const command = seedCommand(given, line)
  const why = 'the logs begin with the first transaction, so a snapshot can be built from them'
  let lastLoggedZxid = 0n
  for (const log of start.logs) lastLoggedZxid = maxOf(lastLoggedZxid, (await lastIntactZxid(log, options)) ?? 0n)
  const snapshotZxid = snapshotFilesIn(start.listings.snapshots)[0]?.nameZxid ?? 0n
  // A zxid with counter 0 marks the start of an epoch and is not a transaction, so the logs never reach it.
  const isAhead = snapshotZxid > lastLoggedZxid && counterOf(snapshotZxid) !== 0n
  const loses = isAhead
    ? `${hex64(lastLoggedZxid + 1n)}..${hex64(snapshotZxid)}, which exist only in an unusable snapshot`
    : NOTHING
  return { code: 'data.seed', kind: 'change', command, loses, why, operation: { kind: 'seed', zookeeper: line } }
}

/** Undefined if the logs are intact. Output goes to a new directory: no in-place repair starts without a snapshot. */
async function fromDamagedLogs({
  start,
  serverPaths,
  options,
}: RemedyContext): Promise<readonly Proposal[] | undefined> {
  const reading = readOptionsOf(options)
  const logs = start.logs.map(({ file }) => file).filter((file) => !isDirectorySync(file))
  const { verdict, files, gaps } = await verifyLogs({ logPaths: logs, ...reading })
  if (verdict !== 'damaged') return undefined
  const damagedFiles = files.filter(({ tail }) => tail === 'damaged').map(({ file }) => file)
  if (damagedFiles.length > 0 && (await isRepairable(damagedFiles, reading))) {
    const why =
      'checksums verify every record: writes intact logs, from which "zkops data seed" can then build a snapshot'
    const command = `zkops log salvage ${quoted(serverPaths.logs)} --output ${quoted(restoredPath(serverPaths))}`
    return [commandProposal('change', command, NOTHING, why)]
  }

  // The build keeps the records up to the first damage or gap, whichever comes first.
  const firstDamagedIndex = files.findIndex(({ tail }) => tail === 'damaged')
  const replayableFiles = damagedFiles.length === 0 ? files : files.slice(0, firstDamagedIndex + 1)
  const lastLoggedZxid = replayableFiles.findLast(({ lastZxid }) => lastZxid !== null)?.lastZxid ?? 0n
  const firstUnexpectedGap = gaps.find(({ expectedNormal }) => !expectedNormal)
  const lastKeptZxid = minOf(lastLoggedZxid, firstUnexpectedGap?.after ?? lastLoggedZxid)
  const command = buildCommand(serverPaths, '--accept-loss')
  const why = 'builds a directory from the logs before the damage, to replace this one'
  return [commandProposal('change', command, `every transaction after ${hex64(lastKeptZxid)}`, why)]
}

async function forOldRelease({ serverPaths, options }: RemedyContext): Promise<readonly Proposal[]> {
  const { line } = options.settings.release
  const tree = await restoreTree(serverPaths, readOptionsOf(options))
  if (tree === null) return []
  const why = `a newer release wrote the snapshots, and ${line} ignores them: builds a directory that ${line} can read, to replace this one`
  if (tree.isIntact) return [commandProposal('change', buildCommand(serverPaths, `--zookeeper ${line}`), NOTHING, why)]
  const loses = `the damaged or missing transactions after ${hex64(tree.completeZxid)}, and all that follow damage`
  return [commandProposal('change', buildCommand(serverPaths, `--zookeeper ${line} --accept-loss`), loses, why)]
}

/** Builds a new directory beside the examined one. */
export function buildCommand(serverPaths: ServerPaths, flag: string): string {
  const logDir = separateLogDir(serverPaths)
  const logDirFlag = logDir === undefined ? '' : ` --log-dir ${quoted(logDir)}`
  const epoch = serverPaths.role === 'quorum' ? ' --keep-epoch' : ''
  return `zkops snapshot build ${quoted(serverPaths.dir)}${logDirFlag} ${flag}${epoch} --output ${quoted(restoredPath(serverPaths))}`
}

function separateLogDir({ logs, snapshots }: ServerPaths): string | undefined {
  return logs === snapshots ? undefined : logs
}

/** Uses the absolute dataDir, because an argument such as `.` or a zoo.cfg cannot take a suffix. */
function restoredPath({ dataDir }: ServerPaths): string {
  return `${resolve(dataDir)}-restored`
}
