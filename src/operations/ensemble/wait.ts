/* Waits until an ensemble is whole: it has one leader, and all members serve in sync. */

import { syncCountMismatch } from '../../change/restart/sync-count.ts'
import { viewOf } from '../../change/restart/view.ts'
import type { FoundTarget } from '../../ensemble/inventory/target.ts'
import { isStandalone, memberName, type Overview } from '../../ensemble/overview.ts'
import { isInQuorum, isSynced, stateOf } from '../../net/observe/model.ts'
import { plural } from '../../support/plural.ts'
import { type EnsembleStatus, pollEnsemble, statusOf } from './status.ts'

const POLL_MS = 500

/** The last sample. Its `missing` is empty unless the time has run out. */
export async function awaitWhole(live: FoundTarget, waitMs: number, signal: AbortSignal): Promise<EnsembleStatus> {
  const deadlineMs = performance.now() + waitMs
  const samples = pollEnsemble({ live, everyMs: POLL_MS }, signal)
  while (true) {
    const { value: sample } = await samples.next()
    const missing = missingOf(sample.overview)
    if (missing.length === 0 || performance.now() >= deadlineMs) return { ...statusOf(sample), missing }
  }
}

/** What keeps the ensemble from being whole. Pure. */
export function missingOf(overview: Overview): readonly string[] {
  const { members, quorum, moreVoters } = overview
  if (isStandalone(overview)) return []

  const leaders = members.filter((member) => stateOf(member) === 'leading')
  const unready = members.filter((member) => !isInQuorum(member) || !isSynced(member))
  const missing = unready.map(
    (member) => `${memberName(member)} is ${isInQuorum(member) ? 'syncing' : stateOf(member)}`,
  )
  if (leaders.length !== 1) missing.unshift(leaders.length === 0 ? 'there is no leader' : 'there are several leaders')
  if (missing.length > 0) return missing

  if (moreVoters) return ['not all members are known: pass their addresses, or an inventory']
  if (quorum.serving < quorum.voters) return [`${plural(quorum.voters - quorum.serving, 'voter')} not seen to serve`]
  const mismatch = syncCountMismatch(viewOf(overview))
  return mismatch === undefined ? [] : [mismatch]
}
