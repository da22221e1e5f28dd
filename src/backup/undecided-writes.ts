/*
 * Finds writes that the ensemble may have lost in a rollback that looks like an election. They are kept, like an
 * abandoned timeline, until another backup shows their outcome or the operator retires them.
 */

import { maxOf } from '../support/bigint.ts'
import type { Catalog } from './catalog.ts'
import { discardedOf, exceedsElection } from './history-findings.ts'
import { liveTimelines } from './live-timelines.ts'
import { isMinorityBackedUp } from './majority.ts'
import type { Span } from './spans.ts'
import type { AbandonedTimeline } from './status.ts'

/** While several timelines are live, none of them expires, and retiring one of them means the whole timeline. */
export function undecidedWrites(
  catalog: Catalog,
  liveIds: readonly number[] = liveTimelines(catalog),
): AbandonedTimeline[] {
  const [timeline] = liveIds
  if (timeline === undefined || liveIds.length > 1) return []
  const history = catalog.history(timeline)
  const { floorZxid, retiredZxid = 0n } = catalog.state(timeline)
  const { positions } = catalog.content(timeline)
  // The backups of a majority would have confirmed an acknowledged write.
  const mayBeAcknowledged = (span: Span): boolean => exceedsElection(span) || isMinorityBackedUp(positions, span.toZxid)
  return [...history.undecided, ...discardedOf(catalog, timeline, history).filter(mayBeAcknowledged)]
    .filter(({ toZxid }) => toZxid > maxOf(floorZxid, retiredZxid))
    .map(({ fromZxid, toZxid }) => ({ timeline, afterZxid: fromZxid - 1n, toZxid, undecided: true }))
}
