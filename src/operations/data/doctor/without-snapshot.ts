/* Remedies for a server that finds no snapshot to load. */

import { resolve } from 'node:path'
import { isDirectorySync, snapshotFilesIn, snapshotsIn } from '../../../datadir/startup/listing.ts'
import type { ServerPaths } from '../../../datadir/startup/server-paths.ts'
import { lastIntactZxid } from '../../../datadir/startup/unread-logs.ts'
import { counterOf, isInitialZxid } from '../../../formats/zxid.ts'
import { hex64, maxOf, minOf } from '../../../support/bigint.ts'
import { quoted } from '../../../support/shell-words.ts'
import { verifyLogs } from '../../log/verify.ts'
import { restoreTree } from '../member-tree.ts'
import {
  commandProposal,
  isShort,
  quarantineDirectories,
  quarantineShortLogs,
  quarantineSnapshots,
  type RemedyContext,
  resyncProposals,
  trailingShortLogs,
} from './proposals.ts'
import { NOTHING, type Proposal, seedCommand } from './remedy.ts'
import { isRepairable, readOptions } from './repairable.ts'

/** Covers both unusable and missing snapshots. */
export async function withoutSnapshot(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths, options } = context
  const short = trailingShortLogs(start.logs)
  if (short.length === start.logs.length && short.length > 0 && start.refusal?.code === 'data.no-snapshot') {
    return [...resyncProposals(context), quarantineShortLogs(context, 'log.empty', short)]
  }
  const { digests, lastZxidBlock } = options.settings
  if (lastZxidBlock && !digests && start.refusal?.code === 'data.no-valid-snapshot') {
    const command = `zkops data doctor ${quoted(serverPaths.dir)} --zookeeper ${options.settings.release.name}`
    const why =
      'this release cannot read its own snapshots if only digest.enabled=false is set: start it without that property'
    return [commandProposal('doctor', command, NOTHING, why), ...resyncProposals(context)]
  }
  // A server tries at most 100 snapshots, even if an older one is intact.
  const skippedSnapshots = (start.picked?.unloaded ?? []).map(({ file }) => file)
  const { snapshots } = start.listings
  const seen = snapshotsIn(snapshots, options.settings.longNames).length
  if (seen > skippedSnapshots.length && skippedSnapshots.length > 0) {
    return [...quarantineSnapshots(context, 'data.snapshot-failed', skippedSnapshots), ...resyncProposals(context)]
  }
  // A newer release has compressed the snapshots.
  if (snapshotsIn(snapshots, true).length > seen) {
    return [...(await forOldRelease(context)), ...resyncProposals(context)]
  }
  return fromLogsAlone(context)
}

/** A snapshot can be built from logs that are intact and begin with the first transaction. */
async function fromLogsAlone(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  const directories = start.logs.map(({ file }) => file).filter(isDirectorySync)
  if (directories.length > 0) return quarantineDirectories(context, 'log.directory', directories)
  const empty = start.logs.filter(isShort)
  if (empty.length > 0) return [quarantineShortLogs(context, 'log.empty', empty), ...resyncProposals(context)]
  const first = start.logs[0]?.nameZxid
  const complete = first !== undefined && isInitialZxid(first)
  if (!complete) return resyncProposals(context)
  const damaged = await fromDamagedLogs(context)
  if (damaged !== undefined) return [...resyncProposals(context), ...damaged]
  return [await seedProposal(context), ...resyncProposals(context)]
}

async function seedProposal({ start, given, options }: RemedyContext): Promise<Proposal> {
  const { line } = options.settings.release
  const command = seedCommand(given, line)
  const why = 'the logs begin with the first transaction, so a snapshot can be built from them'
  let last = 0n
  for (const log of start.logs) last = maxOf(last, (await lastIntactZxid(log, options)) ?? 0n)
  const newest = snapshotFilesIn(start.listings.snapshots)[0]?.nameZxid ?? 0n
  const isAhead = newest > last && counterOf(newest) !== 0n
  const loses = isAhead ? `${hex64(last + 1n)}..${hex64(newest)}, which exist only in an unusable snapshot` : NOTHING
  return { code: 'data.seed', kind: 'change', command, loses, why, operation: { kind: 'seed', zookeeper: line } }
}

/** Undefined if the logs are intact. Output goes to a new directory: no in-place repair starts without a snapshot. */
async function fromDamagedLogs({
  start,
  serverPaths,
  options,
}: RemedyContext): Promise<readonly Proposal[] | undefined> {
  const common = readOptions(options)
  const logs = start.logs.map(({ file }) => file).filter((file) => !isDirectorySync(file))
  const { verdict, files, gaps } = await verifyLogs({ logPaths: logs, ...common })
  if (verdict !== 'damaged') return undefined
  const damaged = files.filter(({ tail }) => tail === 'damaged').map(({ file }) => file)
  if (damaged.length > 0 && (await isRepairable(damaged, common))) {
    const why =
      'checksums verify every record: writes intact logs, from which zkops data seed can then build a snapshot'
    const command = `zkops log salvage ${quoted(serverPaths.logs)} --output ${quoted(restoredPath(serverPaths))}`
    return [commandProposal('change', command, NOTHING, why)]
  }
  const read = files.slice(0, damaged.length === 0 ? undefined : files.findIndex(({ file }) => file === damaged[0]) + 1)
  const last = read.findLast(({ lastZxid }) => lastZxid !== null)?.lastZxid ?? 0n
  const after = minOf(last, gaps.find(({ expectedNormal }) => !expectedNormal)?.after ?? last)
  const command = buildCommand(serverPaths, '--accept-loss')
  const why = 'builds a directory from the logs before the damage, to replace this one'
  return [commandProposal('change', command, `every transaction after ${hex64(after)}`, why)]
}

async function forOldRelease({ serverPaths, options }: RemedyContext): Promise<readonly Proposal[]> {
  const { line } = options.settings.release
  const tree = await restoreTree(serverPaths, readOptions(options))
  if (tree === null) return []
  const why = `a newer release wrote the snapshots, and ${line} ignores them: builds a directory that ${line} can read, to replace this one`
  if (tree.isIntact) return [commandProposal('change', buildCommand(serverPaths, `--zookeeper ${line}`), NOTHING, why)]
  const loses = `the damaged or missing transactions after ${hex64(tree.completeZxid)}, and all that follow damage`
  return [commandProposal('change', buildCommand(serverPaths, `--zookeeper ${line} --accept-loss`), loses, why)]
}

/** Builds a new directory beside the examined one. */
export function buildCommand(serverPaths: ServerPaths, flag: string): string {
  const logDirFlag = serverPaths.logs === serverPaths.snapshots ? '' : ` --log-dir ${quoted(serverPaths.logs)}`
  const epoch = serverPaths.role === 'quorum' ? ' --keep-epoch' : ''
  return `zkops snapshot build ${quoted(serverPaths.dir)}${logDirFlag} ${flag}${epoch} --output ${quoted(restoredPath(serverPaths))}`
}

/** Uses the absolute dataDir, because an argument such as `.` or a zoo.cfg cannot take a suffix. */
function restoredPath({ dataDir }: ServerPaths): string {
  return `${resolve(dataDir)}-restored`
}
