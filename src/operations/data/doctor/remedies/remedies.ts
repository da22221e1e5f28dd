/* Selects the remedies, ordered from no loss to the greatest loss. Each is one command. */

import { overflowFlag } from '../../../../datadir/startup/length-limit.ts'
import { isUnlistable } from '../../../../datadir/startup/listing.ts'
import { logSwapProposals } from './misnamed.ts'
import { jvmFlagProposal, type RemedyContext, raiseLimitProposal, resyncProposals } from './proposals.ts'
import { withQuarantineLosses } from './quarantine-loss.ts'
import { forRefusal } from './refusal-remedies.ts'
import type { Proposal } from './remedy.ts'
import { forStart } from './start-remedies.ts'
import { withoutSnapshot } from './without-snapshot.ts'

/** Throws `input.*` for an unreadable peer. */
export async function proposalsFor(context: RemedyContext): Promise<readonly Proposal[]> {
  const { refusal } = context.start
  const skippedSnapshots = context.start.picked?.unloaded ?? []
  // The data in unreadable files is not lost, so it cannot be judged until the prerequisites have been met.
  if (skippedSnapshots.some(({ isDenied }) => isDenied)) return []
  if (Object.values(context.start.listings).some(isUnlistable)) return []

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
