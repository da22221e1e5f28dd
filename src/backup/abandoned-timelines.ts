/* Finds the timelines whose last writes a rollback has lost, and that the operator has not dealt with yet. */

import type { Finding } from '../support/finding.ts'
import { abandonedText, acknowledgeText } from './abandoned-text.ts'
import type { Catalog } from './catalog.ts'
import { backupFinding } from './findings.ts'
import { RETIRED } from './format.ts'
import { isRollback } from './legacy/successions.ts'
import { endOf, liveTimelines, validSuccessions } from './live-timelines.ts'
import type { AbandonedTimeline } from './status.ts'
import { lastSharedZxid } from './timeline-ancestry.ts'
import { undecidedWrites } from './undecided-writes.ts'

/** Retiring a timeline acknowledges the loss, and so does deploying a restore of it. */
export function abandonedTimelines(catalog: Catalog): AbandonedTimeline[] {
  const { timelines } = catalog
  if (timelines.length < 2) return []
  const successions = validSuccessions(catalog)
  const liveIds = liveTimelines(catalog)

  return timelines.flatMap(({ id }) => {
    if (liveIds.includes(id) || !catalog.hasData(id)) return []
    const successorIds = successions.filter(({ timeline }) => timeline === id).map(({ by }) => by)
    if (successorIds.includes(RETIRED)) return []

    // Later timelines supersede this one too, but only the first tells why the ensemble left it.
    const successor = timelines.find((other) => other.id > id && successorIds.includes(other.id))
    if (successor === undefined || !isRollback(successor, timelines)) return []
    const laterTimelines = timelines.filter((other) => other.id > successor.id)
    if (laterTimelines.some(({ parent, reason }) => parent === id && reason === 'restore')) return []

    const lost = { afterZxid: lastSharedZxid(catalog, id, successor.id), toZxid: endOf(catalog, id) }
    return lost.toZxid > lost.afterZxid ? [{ timeline: id, ...lost }] : []
  })
}

/** All writes that are kept until the operator retires them. */
export function unretiredWrites(catalog: Catalog): AbandonedTimeline[] {
  return [...abandonedTimelines(catalog), ...undecidedWrites(catalog)]
}

export function abandonedTimelineFindings(abandoned: readonly AbandonedTimeline[]): Finding[] {
  return abandoned.map((lost) =>
    backupFinding(lost.undecided ? 'backup.undecided' : 'backup.rolled-back', 'warning', abandonedText(lost), {
      evidence: { ...lost },
      remedy: acknowledgeText(lost),
    }),
  )
}

/** The rollbacks whose lost writes a restore of `zxid` on `timeline` lacks. */
export function abandonedBefore(catalog: Catalog, timeline: number, zxid: bigint): AbandonedTimeline[] {
  return abandonedTimelines(catalog).filter(
    (lost) => lost.timeline < timeline && zxid >= lastSharedZxid(catalog, lost.timeline, timeline),
  )
}
