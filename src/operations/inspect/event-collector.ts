/* Selects the events of a history, and keeps the newest ones in bounded memory. */

import type { Kind } from '../../apps/detect.ts'
import type { AppEvent } from '../../apps/history/events.ts'
import { LockCounter, type LockTotals } from '../../apps/history/lock-totals.ts'
import type { Tracker } from '../../apps/history/tracker.ts'
import { isWithin } from '../../support/znode-path.ts'

export interface HistoryOptions {
  readonly sinceMs: number | undefined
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

interface EventCollector {
  add(event: AppEvent, tracker: Tracker): void
  result(): { readonly events: readonly AppEvent[]; readonly omitted: number; readonly locks: readonly LockTotals[] }
}

/** Events are kept beyond the limit, to replace those of applications that are not confirmed. */
const MIN_RESERVE_EVENTS = 500

/** Retains the newest events. They are filtered last, because a tracker can confirm an application only at the end. */
export function eventCollector(scope: HistoryScope): EventCollector {
  const { limit } = scope
  const reserve = limit + MIN_RESERVE_EVENTS
  const retainedCount = limit + reserve
  // Trimming copies the list, so it waits until another reserve has accumulated.
  const trimThreshold = retainedCount + reserve
  const counter = new LockCounter()
  const counts = new Map<Tracker, Map<string, number>>()
  let recentEvents: { readonly event: AppEvent; readonly tracker: Tracker }[] = []
  let lockTracker: Tracker | undefined
  const confirms = (tracker: Tracker, path: string): boolean => tracker.confirms?.(path) ?? true
  return {
    add(event, tracker) {
      if (!isInScope(event, scope)) return
      if (event.role === 'holder') {
        lockTracker = tracker
        counter.add(event)
      }
      const byPath = counts.get(tracker) ?? new Map<string, number>()
      counts.set(tracker, byPath.set(event.path, (byPath.get(event.path) ?? 0) + 1))
      recentEvents.push({ event, tracker })
      if (recentEvents.length > trimThreshold) recentEvents = recentEvents.slice(-retainedCount)
    },
    result() {
      const confirmedEvents = recentEvents
        .filter(({ event, tracker }) => confirms(tracker, event.path))
        .map(({ event }) => event)
      const events = confirmedEvents.slice(Math.max(0, confirmedEvents.length - limit))
      let total = 0
      for (const [tracker, byPath] of counts) {
        for (const [path, count] of byPath) {
          if (confirms(tracker, path)) total += count
        }
      }
      const locks = counter.totals().filter(({ path }) => confirms(lockTracker!, path))
      return { events, omitted: total - events.length, locks }
    },
  }
}

function isInScope(event: AppEvent, { kind, root = '/', sinceMs, includes }: HistoryScope): boolean {
  if (kind !== undefined && event.kind !== kind) return false
  if (!isWithin(event.path, root) || includes?.(event.path) === false) return false
  const isTooOld = sinceMs !== undefined && (event.time?.getTime() ?? 0) < sinceMs
  return !isTooOld
}
