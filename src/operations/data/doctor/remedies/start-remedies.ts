/*
 * Selects the remedies for a server that starts despite a fault. Misplaced data and dangerous epochs are handled
 * first, and alone. Otherwise the lossless repairs precede those that discard transactions.
 */

import { mixedDirectories } from '../../../../datadir/startup/directory-checks.ts'
import { isDirectorySync } from '../../../../datadir/startup/listing.ts'
import { epochProposals } from '../checks/epochs.ts'
import { relocationProposals } from '../checks/ignored-data.ts'
import { damagedLogs, hasGaps } from '../checks/log-chain.ts'
import { directorySwapProposals } from './directory-settings.ts'
import { decompressProposals, framingRepairs, gapRepairs } from './log-remedies.ts'
import { renameProposals } from './misnamed.ts'
import { misplacedFilesProposal } from './mixed.ts'
import {
  backupProposal,
  missingLogsProposals,
  quarantineDirectories,
  quarantineSnapshots,
  type RemedyContext,
  rebuildProposals,
  resyncProposals,
  truncateProposals,
} from './proposals.ts'
import type { Proposal } from './remedy.ts'
import { forDigestMismatch, forRisks, fromOlderSnapshot } from './tree-remedies.ts'
import { withoutSnapshot } from './without-snapshot.ts'

/** Returns the remedies for a server that starts, but drops transactions or will fail later. */
export async function forStart(context: RemedyContext): Promise<readonly Proposal[]> {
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
