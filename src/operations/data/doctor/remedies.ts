/* Selects the remedies, ordered from no loss to the greatest loss. Each is one command. */

import { existsSync } from 'node:fs'
import { DEFAULT_RELEASE_LINE, isSince } from '../../../config/release.ts'
import { myidFile } from '../../../datadir/resolve/configs.ts'
import { mixedDirectories } from '../../../datadir/startup/directory-checks.ts'
import { heapFlag, treeSizeOf } from '../../../datadir/startup/heap.ts'
import { overflowFlag } from '../../../datadir/startup/length-limit.ts'
import { isDirectorySync } from '../../../datadir/startup/listing.ts'
import { DAMAGED_LOGS, type Refusal, SHORT_LOGS } from '../../../datadir/startup/log-refusals.ts'
import type { Start } from '../../../datadir/startup/predict.ts'
import { quoted } from '../../../support/shell-words.ts'
import { epochProposals } from './epochs.ts'
import { relocationProposals } from './ignored-data.ts'
import { damagedLogs, trailingShortLogs } from './log-chain.ts'
import {
  badLogProposals,
  brokenChainProposals,
  byteRepairs,
  decompressProposals,
  framingRepairs,
  gapRepairs,
  logsWithoutMagic,
} from './log-remedies.ts'
import { logSwapProposals, renameProposals } from './misnamed.ts'
import { directorySwapProposals, misplacedFilesProposal } from './mixed.ts'
import { myidProposals } from './own-id.ts'
import {
  backupProposal,
  commandProposal,
  createDirectoryProposal,
  forDigestMismatch,
  forRisks,
  fromOlderSnapshot,
  jvmFlagProposal,
  missingLogsProposals,
  oversizedRecordProposals,
  quarantineDirectories,
  quarantineShortLogs,
  quarantineSnapshots,
  type RemedyContext,
  raiseLimitProposal,
  rebuildProposals,
  resyncProposals,
  truncateProposals,
} from './proposals.ts'
import { withQuarantineLosses } from './quarantine-loss.ts'
import { NOTHING, type Proposal } from './remedy.ts'
import { withoutSnapshot } from './without-snapshot.ts'

/** Throws `input.*` for an unreadable peer. */
export async function proposalsFor(context: RemedyContext): Promise<readonly Proposal[]> {
  const { refusal } = context.start
  const skippedSnapshots = context.start.picked?.unloaded ?? []
  const listings = Object.values(context.start.listings)
  // The data in unreadable files is not lost, so it cannot be judged until the prerequisites have been met.
  if (skippedSnapshots.some(({ isDenied }) => isDenied)) return []
  const hasUnlistableDirectory = listings.some(({ state, names }) => state === 'there' && names === null)
  if (hasUnlistableDirectory) return []

  // An unsuitable jute.maxbuffer makes intact files look damaged, so it is corrected before any file is changed.
  if (context.options.settings.limitOverflows) {
    return [jvmFlagProposal(context, overflowFlag(context.serverPaths.properties), 'or less')]
  }
  if (skippedSnapshots.some(({ requiredLength }) => requiredLength !== undefined)) {
    return [raiseLimitProposal(context, context.start.oversized!.longest, 'snapshot')]
  }

  // Logs with each other's names are replayed out of order, which a server either misses or reports as a gap.
  const mayHaveSwappedLogs = refusal === null || refusal.code === 'log.gap'
  const swapProposals = mayHaveSwappedLogs ? await logSwapProposals(context) : []
  if (swapProposals.length > 0) return [...swapProposals, ...resyncProposals(context)]
  if (refusal === null) return forStart(context)
  const proposals = await withQuarantineLosses(await forRefusal(refusal, context), context)
  // Log repairs need a snapshot to start from, so a missing snapshot is fixed first.
  return proposals.length === 0 && context.start.picked?.snapshot === null ? withoutSnapshot(context) : proposals
}

async function forRefusal(refusal: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  const { code, file } = refusal
  if (code.startsWith('data.epoch-')) return forEpochRefusal(context)
  if (SHORT_LOGS.has(code)) return forShortLog(refusal, context)
  if (DAMAGED_LOGS.has(code)) return forDamagedLog(refusal, context)

  switch (code) {
    case 'data.heap':
      return [jvmFlagProposal(context, heapFlag(treeSizeOf(start.tree)), 'or more')]
    case 'log.gap':
      return brokenChainProposals(context, rebuildProposals(context))
    case 'log.unknown-type':
      return forUnknownType(refusal, context)
    case 'data.root-quota':
      // The other members have the same transaction, so a resync does not help.
      return truncateProposals(context)
    case 'data.snapshot-blocked':
      return quarantineDirectories(context, 'snapshot.directory', [file!])
    case 'data.snapshot-refused':
      return [...quarantineSnapshots(context, code, [file!]), ...resyncProposals(context)]
    case 'data.acl-missing': {
      const loadedSnapshot = start.picked?.snapshot?.file
      return [
        ...quarantineSnapshots(context, code, loadedSnapshot === undefined ? [] : [loadedSnapshot]),
        ...resyncProposals(context),
      ]
    }
    case 'data.no-snapshot':
    case 'data.no-valid-snapshot':
      return withoutSnapshot(context)
    default:
      return forSetupRefusal(refusal, context)
  }
}

/** The epoch files are repaired only when the chain of logs is intact. */
async function forEpochRefusal(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start } = context
  if (damagedLogs(start).length > 0 || hasGaps(start)) return brokenChainProposals(context, [])
  const skippedSnapshots = (start.picked?.unloaded ?? []).map(({ file }) => file)
  const quarantines = quarantineSnapshots(context, 'data.snapshot-failed', skippedSnapshots)
  return [
    ...quarantines,
    ...(await renameProposals(context)),
    ...(await epochProposals(context, resyncProposals(context))),
  ]
}

const hasGaps = ({ replayed }: Start): boolean => replayed !== null && replayed.gaps.length > 0

async function forShortLog({ code, file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const shortLogs = trailingShortLogs(context.start.logs)
  const isTrailing = (path: string): boolean => shortLogs.some((log) => log.file === path)
  if (!isTrailing(file!)) return badLogProposals(context, file!)
  // Repair the damaged logs first, because a start would silently drop their recoverable records.
  const damagedFiles = damagedLogs(context.start).filter((path) => !isTrailing(path))
  return [...(await framingRepairs(context, damagedFiles)), quarantineShortLogs(context, code, shortLogs)]
}

async function forDamagedLog({ code, file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const limitProposals = oversizedRecordProposals(context, file)
  // An undecodable record has a valid checksum, so there is no framing to repair.
  const framing =
    code === 'log.undecodable' ? [] : await framingRepairs(context, [file!], await logsWithoutMagic(context))
  return [...limitProposals, ...framing, ...(await byteRepairs(context)), ...(await badLogProposals(context, file!))]
}

async function forUnknownType({ file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { serverPaths, options } = context
  if (isSince(options.settings.release, '3.5.3')) {
    // This release supports every transaction type, so the record is corrupt despite its valid checksum.
    return badLogProposals(context, file!)
  }
  const command = `zkops data doctor ${quoted(serverPaths.dir)} --zookeeper ${DEFAULT_RELEASE_LINE}`
  const why = 'a newer release wrote the record: start the server with that release'
  return [commandProposal('doctor', command, NOTHING, why), ...resyncProposals(context)]
}

/** Returns the remedies for faults of the directories, the permissions and the configuration. */
async function forSetupRefusal({ code, file }: Refusal, context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, serverPaths } = context
  // A directory with the name of a log is also reported as unreadable.
  if (file !== undefined && start.logs.some((log) => log.file === file) && isDirectorySync(file)) {
    return quarantineDirectories(context, 'log.directory', [file])
  }
  if (code === 'data.mixed' || code === 'data.config') {
    const swapProposals = directorySwapProposals(context)
    if (swapProposals.length > 0) return swapProposals
  }

  switch (code) {
    case 'data.mixed':
      return [await misplacedFilesProposal(context, code, file!)]
    case 'data.missing': {
      const why = 'only if it should be empty: check the mount first'
      return [createDirectoryProposal(context, file!, 'no existing data', why)]
    }
    case 'data.unreadable':
      // A listed file that does not exist is a dangling symbolic link.
      return existsSync(file!) ? [] : badLogProposals(context, file!)
    case 'data.not-writable':
      // Permissions are fixed by the prerequisites (prerequisites.ts).
      return []
    case 'data.config': {
      if (file === myidFile(serverPaths.dataDir)) return myidProposals(serverPaths)
      const command = `zkops config lint ${quoted(serverPaths.config?.member.file ?? serverPaths.dir)} --check-files`
      return [commandProposal('inspection', command, NOTHING, 'lint explains the fault in the configuration')]
    }
    default:
      return resyncProposals(context)
  }
}

/** Returns the remedies for a server that starts, but drops transactions or will fail later. */
async function forStart(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, losses, harmfulCodes } = context
  if (start.empty && start.logs.length > 0) return withoutSnapshot(context)
  // The server starts despite any files in the wrong directory, so they matter only if transactions are lost.
  const [mixedDirectory] = losses.length === 0 ? [] : mixedDirectories(start.listings)
  if (mixedDirectory !== undefined) {
    const swapProposals = directorySwapProposals(context)
    return swapProposals.length > 0
      ? swapProposals
      : [await misplacedFilesProposal(context, 'data.mixed', mixedDirectory.path)]
  }
  // The member's epoch would win an election, although it has no data or the others have newer data.
  if (harmfulCodes.has('epoch.without-data') || harmfulCodes.has('epoch.current-ahead')) return resyncProposals(context)
  const relocations = relocationProposals(context)
  if (relocations.length > 0) return relocations

  const losslessProposals = await losslessRepairs(context)
  return losses.length === 0
    ? forStartWithoutLoss(context, losslessProposals)
    : forStartWithLoss(context, losslessProposals)
}

/** The damaged logs in which the start skips bytes that held transactions. */
function logsWithSkippedRecords({ start, losses }: RemedyContext): readonly string[] {
  return damagedLogs(start).filter((file) => losses.some((loss) => loss.file === file && (loss.bytes ?? 0) > 0))
}

async function losslessRepairs(context: RemedyContext): Promise<readonly Proposal[]> {
  const { start, losses, harmfulCodes } = context
  const failedSnapshots = (start.picked?.unloaded ?? []).filter(({ how }) => how === 'fails').map(({ file }) => file)
  const snapshotNamedDirectories = (start.picked?.unloaded ?? []).map(({ file }) => file).filter(isDirectorySync)
  const repairs = [
    ...quarantineSnapshots(context, 'data.snapshot-failed', failedSnapshots),
    ...quarantineDirectories(context, 'snapshot.directory', snapshotNamedDirectories),
    ...(await renameProposals(context)),
    ...decompressProposals(context),
    ...(await framingRepairs(context, logsWithSkippedRecords(context))),
  ]
  if (losses.length > 0) repairs.push(...(await gapRepairs(context)))
  if (harmfulCodes.has('epoch.tmp-too-low')) repairs.push(...(await epochProposals(context)))
  return repairs
}

async function forStartWithoutLoss(
  context: RemedyContext,
  losslessProposals: readonly Proposal[],
): Promise<readonly Proposal[]> {
  const repairs = [...losslessProposals, ...(await forRisks(context))]
  if (context.harmfulCodes.has('data.no-logs')) {
    return [...repairs, ...missingLogsProposals(context), backupProposal(context.serverPaths)]
  }
  return repairs.length > 0 ? repairs : forDigestMismatch(context)
}

async function forStartWithLoss(context: RemedyContext, repairs: readonly Proposal[]): Promise<readonly Proposal[]> {
  const { start, losses } = context
  // Transactions also fail on a snapshot whose content is older than the zxid in its name.
  const hasOnlyFailedTransactions = losses.every(({ path }) => path !== undefined)
  const suspectsSnapshot = repairs.length === 0 && hasOnlyFailedTransactions
  const losslessProposals = suspectsSnapshot ? await fromOlderSnapshot(context, 'data.snapshot-name') : repairs

  const proposals = [...losslessProposals, ...resyncProposals(context), ...rebuildProposals(context)]
  if (hasGaps(start) || logsWithSkippedRecords(context).length > 0) proposals.push(...truncateProposals(context))
  if (losslessProposals.length === 0) proposals.push(backupProposal(context.serverPaths))
  return proposals
}
