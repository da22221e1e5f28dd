/* Remedies for a tree that a server loads, although its content is wrong or will cause a failure later. */

import { lossesOf } from '../../../../datadir/startup/loss.ts'
import { predictStart } from '../../../../datadir/startup/predict.ts'
import { quoted } from '../../../../support/shell-words.ts'
import type { RemedyContext } from './proposals.ts'
import {
  backupProposal,
  commandProposal,
  quarantineSnapshots,
  raiseLimitProposal,
  resyncProposals,
} from './proposals.ts'
import { NOTHING, type Proposal } from './remedy.ts'

/**
 * Remedies for a tree that loads now but fails later: a session with enough ephemeral znodes that its closeSession
 * record exceeds jute.maxbuffer, and znodes that refer to an undefined ACL.
 */
export async function forRisks(context: RemedyContext): Promise<readonly Proposal[]> {
  const { risks } = context.start
  const closeSessionBytes = risks.largeSessions[0]?.bytes ?? 0
  const proposals: Proposal[] = []
  if (closeSessionBytes > context.options.settings.limit) {
    proposals.push(raiseLimitProposal(context, closeSessionBytes, 'closeSession record'))
  }
  if (risks.danglingCount > 0) {
    proposals.push(...(await fromOlderSnapshot(context, 'data.acl-missing')), ...resyncProposals(context))
  }
  return proposals
}

/** A mismatch does not show which member is right, so the resync is never the default. */
export function forDigestMismatch(context: RemedyContext): readonly Proposal[] {
  const { start, serverPaths, members } = context
  const { replayed } = start
  if (replayed === null || (replayed.digests.firstMismatch === null && replayed.snapshotDigest !== 'wrong')) return []
  const compare = ['zkops data compare', ...[serverPaths.dir, ...members].map(quoted), '--trees'].join(' ')
  const comparison =
    members.length === 0 ? [] : [commandProposal('comparison', compare, NOTHING, 'shows which member has other data')]
  return [backupProposal(serverPaths), ...comparison, ...resyncProposals(context)]
}

/** Proposed only if the older files lead to the same zxid without loss and with every ACL defined. */
export async function fromOlderSnapshot(context: RemedyContext, code: string): Promise<readonly Proposal[]> {
  const { start, serverPaths, options } = context
  const file = start.picked?.snapshot?.file
  if (file === undefined) return []
  const olderStart = await predictStart(serverPaths, options, file)
  if (olderStart.lastZxid !== start.lastZxid || olderStart.risks.danglingCount > 0) return []
  return (await lossesOf(olderStart, options)).length > 0 ? [] : quarantineSnapshots(context, code, [file])
}
