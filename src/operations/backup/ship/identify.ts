/* Decides whether a source continues a timeline, starts a new one, or belongs to another ensemble. */

import { setTimeout as sleep } from 'node:timers/promises'
import { type Catalog, timelineKey } from '../../../backup/catalog.ts'
import { encodeDocument, type Succession, type TimelineDocument } from '../../../backup/format.ts'
import { isCode } from '../../../support/errors.ts'
import type { Listing, Source } from '../source/source.ts'
import type { ReadContext } from './logs.ts'
import type { Outline } from './outline.ts'
import { TimelineMatcher } from './timeline-matcher.ts'

/** How long to wait for a member that lags inside a stored log. Its history is verified at the end of that log. */
const CATCH_UP = { ms: 500, rounds: 10 } as const

export interface IdentifyOptions extends ReadContext {
  /** The timeline that the user specified, for data that has nothing in common with the repository. */
  readonly timeline?: number | undefined
  /** Stored objects that are missing, and whose content should be stored again. */
  readonly lost?: ReadonlySet<string>
}

export interface Identified {
  readonly timeline: TimelineDocument
  readonly isNew: boolean
  /** Undefined for the first backup, because there is nothing to compare it with. */
  readonly outline: Outline | undefined
  /** The timelines that the source has left, or that supersede its own. */
  readonly successions: readonly Succession[]
}

/** Creates the timeline if it is new. Throws `refused.foreign-data`, and `usage` for an unknown timeline. */
export async function identify(
  catalog: Catalog,
  source: Source,
  listing: Listing,
  options: IdentifyOptions,
): Promise<Identified> {
  const heads: (bigint | undefined)[] = []
  for (let files = listing; ; files = await source.list()) {
    const match = await matchTimeline(catalog, source, files, options)
    if (!match.isNew) return match
    const head = match.outline?.subjects.at(-1)?.chain.toZxid
    const isLagging = match.successions.some(({ timeline }) => timeline === match.timeline.id)
    if (isLagging && heads.at(-1) !== head && heads.length < CATCH_UP.rounds) {
      heads.push(head)
      await sleep(CATCH_UP.ms)
      continue
    }
    // Members that start a timeline together share it. The check after each manifest separates them if they differ.
    const newTimeline = match.timeline
    const sharedTimeline = unusedTimelineLike(newTimeline, catalog)
    if (sharedTimeline !== undefined) return onTimeline(match, sharedTimeline)

    const isCreated = await catalog.repository.store.putIfAbsent(
      timelineKey(newTimeline.id),
      encodeDocument(newTimeline),
    )
    await catalog.refresh()
    if (isCreated) return match
  }
}

/** The newest timeline, if it has no data yet and has the same origin as `timeline`. */
function unusedTimelineLike(timeline: TimelineDocument, catalog: Catalog): TimelineDocument | undefined {
  const newestTimeline = catalog.timelines.at(-1)
  if (newestTimeline === undefined) return undefined
  const { id, parent, restore, reason } = newestTimeline
  const isUnused = !catalog.state(id).closed && catalog.history(id).headZxid === undefined
  const hasSameOrigin = parent === timeline.parent && restore === timeline.restore && reason === timeline.reason
  return isUnused && hasSameOrigin ? newestTimeline : undefined
}

function onTimeline(match: Identified, timeline: TimelineDocument): Identified {
  const remapId = (id: number): number => (id === match.timeline.id ? timeline.id : id)
  const successions = match.successions.map((succession) => ({
    ...succession,
    timeline: remapId(succession.timeline),
    by: remapId(succession.by),
  }))
  return { ...match, timeline, successions }
}

/**
 * Logs are read later than they are listed, so their last records may follow a snapshot sync that the listing lacks.
 * A source is therefore checked a second time before it is refused as foreign, if it has a new snapshot.
 */
async function matchTimeline(
  catalog: Catalog,
  source: Source,
  listing: Listing,
  options: IdentifyOptions,
): Promise<Identified> {
  try {
    return await new TimelineMatcher(catalog, source, listing).identify(options)
  } catch (error) {
    if (!isCode(error, 'refused.foreign-data')) throw error
    const newListing = await source.list()
    if (newListing.snapshots.at(-1)?.name === listing.snapshots.at(-1)?.name) throw error
    return new TimelineMatcher(catalog, source, newListing).identify(options)
  }
}
