/*
 * Decides whether a source continues a timeline, starts a new one, or belongs to another ensemble. A source is the
 * files of one member, and a timeline is one history of transactions in the repository.
 *
 * A match only proposes a new timeline. It is repeated if the member is still catching up with the stored history, or
 * if another writer takes the proposed id first.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import { type Catalog, timelineKey } from '../../../backup/catalog.ts'
import { encodeDocument, type Succession, type TimelineDocument } from '../../../backup/format.ts'
import { isCode } from '../../../support/errors.ts'
import type { Listing, Source } from '../source/source.ts'
import type { ReadContext } from './logs.ts'
import type { Outline } from './outline.ts'
import { requireKnownHost } from './source-hosts.ts'
import { TimelineMatcher } from './timeline-matcher.ts'

const CATCH_UP_WAIT_MS = 500
const MAX_CATCH_UP_WAITS = 10

export interface IdentifyOptions extends ReadContext {
  /** The timeline that the user specified, for data that has nothing in common with the repository. */
  readonly timeline?: number | undefined
  /** Stored objects that are missing, and whose content should be stored again. */
  readonly lost?: ReadonlySet<string>
}

export interface Identified {
  readonly timeline: TimelineDocument
  readonly isNew: boolean
  /** What was read of the source. Undefined for the first backup, because there is nothing to compare it with. */
  readonly outline: Outline | undefined
  /** The timelines that the source has left, or that supersede its own. */
  readonly successions: readonly Succession[]
}

/** Creates the timeline if it is new. Throws `refused.foreign-data`, `refused.other-host`, and `usage` for an unknown timeline. */
export async function identify(
  catalog: Catalog,
  source: Source,
  listing: Listing,
  options: IdentifyOptions,
): Promise<Identified> {
  const catchUp = new CatchUp()
  let currentListing = listing
  while (true) {
    const match = await matchTimeline(catalog, source, currentListing, options)
    const continuedId = continuedTimeline(match)
    if (continuedId !== null && options.timeline === undefined) {
      requireKnownHost(catalog, continuedId, source, currentListing)
    }
    if (!match.isNew) return match

    if (catchUp.isWorthWaiting(match)) {
      await catchUp.wait(match)
    } else {
      const started = await joinOrCreateTimeline(catalog, match)
      if (started !== 'id-taken') return started
    }
    currentListing = await source.list()
  }
}

/** The timeline that the source extends or may supersede. A restore may be on other hosts, and a conflict is reported. */
function continuedTimeline({ timeline, isNew }: Identified): number | null {
  if (!isNew) return timeline.id
  return timeline.reason === 'unproven' ? timeline.parent : null
}

/**
 * A member that lags inside a stored log can be verified only at the end of that log. It gets a limited time to reach
 * that point, as long as it keeps advancing.
 */
class CatchUp {
  #waitCount = 0
  #zxidAtLastWait: bigint | undefined

  isWorthWaiting(match: Identified): boolean {
    const hasAdvanced = lastZxidOfSource(match) !== this.#zxidAtLastWait
    return isLagging(match) && hasAdvanced && this.#waitCount < MAX_CATCH_UP_WAITS
  }

  wait(match: Identified): Promise<void> {
    this.#waitCount++
    this.#zxidAtLastWait = lastZxidOfSource(match)
    return sleep(CATCH_UP_WAIT_MS)
  }
}

/** A source lags if a stored timeline would at once supersede the one that is proposed for it. */
function isLagging({ timeline: proposed, successions }: Identified): boolean {
  return successions.some(({ timeline: supersededId }) => supersededId === proposed.id)
}

function lastZxidOfSource({ outline }: Identified): bigint | undefined {
  const currentHistory = outline?.subjects.at(-1)
  return currentHistory?.chain.toZxid
}

/** Members that start a timeline together share it. The check after each manifest separates them if they differ. */
async function joinOrCreateTimeline(catalog: Catalog, match: Identified): Promise<Identified | 'id-taken'> {
  const proposed = match.timeline
  const sharedTimeline = unusedTimelineLike(proposed, catalog)
  if (sharedTimeline !== undefined) return withTimeline(match, sharedTimeline)

  const isCreated = await catalog.repository.store.putIfAbsent(timelineKey(proposed.id), encodeDocument(proposed))
  await catalog.refresh()
  return isCreated ? match : 'id-taken'
}

/** The newest timeline, if it has no data yet and has the same origin as `timeline`. */
function unusedTimelineLike(timeline: TimelineDocument, catalog: Catalog): TimelineDocument | undefined {
  const newestTimeline = catalog.timelines.at(-1)
  if (newestTimeline === undefined) return undefined
  const { id, parent, restore, reason } = newestTimeline
  const isUnused = !catalog.state(id).closed && !catalog.hasData(id)
  const hasSameOrigin = parent === timeline.parent && restore === timeline.restore && reason === timeline.reason
  return isUnused && hasSameOrigin ? newestTimeline : undefined
}

/** Replaces the proposed timeline, also where a succession refers to it. */
function withTimeline(match: Identified, timeline: TimelineDocument): Identified {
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
    const hasNewSnapshot = newListing.snapshots.at(-1)?.name !== listing.snapshots.at(-1)?.name
    if (!hasNewSnapshot) throw error
    return new TimelineMatcher(catalog, source, newListing).identify(options)
  }
}
