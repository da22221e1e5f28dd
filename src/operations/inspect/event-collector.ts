/* Selects the events of a history, and keeps the newest ones in bounded memory. */

import type { Kind } from '../../apps/detect.ts'
import type { AppEvent } from '../../apps/history/events.ts'
import { LockCounter, type LockTotals } from '../../apps/history/lock-totals.ts'
import type { Tracker } from '../../apps/history/tracker.ts'
import { ambiguousTime, isBetweenReadings, isZoneless } from '../../support/ambiguity.ts'
import type { ParsedTime } from '../../support/time.ts'
import { isWithin } from '../../support/znode-path.ts'

export interface HistoryOptions {
  readonly since?: ParsedTime | undefined
  /** The number of events to keep, counted from the newest. */
  readonly limit: number
  /** Selects applications by path, in addition to the root. */
  readonly includes?: (path: string) => boolean
}

export interface HistoryScope extends HistoryOptions {
  readonly kind: Kind | undefined
  readonly root: string | undefined
  readonly toZxid: bigint | null
}

interface CollectedEvents {
  readonly events: readonly AppEvent[]
  readonly omitted: number
  readonly locks: readonly LockTotals[]
}

/** Events are kept beyond the limit, to replace those of applications that are not confirmed. */
const MIN_RESERVE_EVENTS = 500

/**
 * A tracker emits events for every path that may belong to its application, and can confirm a path only at the end of
 * the replay. The events are therefore counted by path, and filtered last.
 */
export class EventCollector {
  readonly #scope: HistoryScope
  readonly #lockCounter = new LockCounter()
  /** The number of events by tracker and path, including those that were trimmed. */
  readonly #counts = new Map<Tracker, Map<string, number>>()
  #recentEvents: { readonly event: AppEvent; readonly tracker: Tracker }[] = []
  /** The source of the events in the lock counter. */
  #lockTracker: Tracker | undefined

  constructor(scope: HistoryScope) {
    this.#scope = scope
  }

  add(event: AppEvent, tracker: Tracker): void {
    if (!isInScope(event, this.#scope)) return
    if (event.role === 'holder') {
      this.#lockTracker = tracker
      this.#lockCounter.add(event)
    }
    this.#count(tracker, event.path)
    this.#recentEvents.push({ event, tracker })
    this.#trim()
  }

  result(): CollectedEvents {
    const confirmedEvents = this.#recentEvents
      .filter(({ event, tracker }) => confirms(tracker, event.path))
      .map(({ event }) => event)
    const events = confirmedEvents.slice(Math.max(0, confirmedEvents.length - this.#scope.limit))
    const omitted = this.#confirmedCount() - events.length
    const locks = this.#lockCounter.totals().filter(({ path }) => confirms(this.#lockTracker!, path))
    return { events, omitted, locks }
  }

  #count(tracker: Tracker, path: string): void {
    const byPath = this.#counts.getOrInsertComputed(tracker, () => new Map())
    byPath.set(path, (byPath.get(path) ?? 0) + 1)
  }

  /** Drops the oldest events. That copies the list, so it waits until a second reserve has accumulated. */
  #trim(): void {
    const { limit } = this.#scope
    const reserve = limit + MIN_RESERVE_EVENTS
    const retainedCount = limit + reserve
    if (this.#recentEvents.length > retainedCount + reserve) {
      this.#recentEvents = this.#recentEvents.slice(-retainedCount)
    }
  }

  #confirmedCount(): number {
    let total = 0
    for (const [tracker, byPath] of this.#counts) {
      for (const [path, count] of byPath) {
        if (confirms(tracker, path)) total += count
      }
    }
    return total
  }
}

const confirms = (tracker: Tracker, path: string): boolean => tracker.confirms?.(path) ?? true

/** Throws `usage.ambiguous-time`. */
function isInScope(event: AppEvent, { kind, root = '/', since, includes }: HistoryScope): boolean {
  if (kind !== undefined && event.kind !== kind) return false
  if (!isWithin(event.path, root) || includes?.(event.path) === false) return false
  if (since === undefined) return true
  const timeMs = event.time?.getTime() ?? 0
  if (isZoneless(since) && isBetweenReadings(timeMs, since)) {
    throw ambiguousTime(since, 'its readings select different events')
  }
  return timeMs >= since.timeMs
}
