/* Collects events in bounded memory. Repeated symptoms are merged, and the oldest state changes are dropped. */

import { isState, type LogEvent } from './events.ts'
import { extend, MAX_PAUSES } from './pauses.ts'
import { Groups } from './unexplained.ts'

/** The events of one stream that have the same member, kind, code and peer. */
export interface Series {
  events: LogEvent[]
  /** Occurrences within this many milliseconds of the previous one are merged. */
  gapMs: number
}

export const MAX_EVENTS = 30_000
/** Each occurrence of a symptom is a separate event until its series reaches this length. */
const MAX_SYMPTOM_EVENTS = 500
/** The number of events that a full store tries to free. */
const HEADROOM = MAX_EVENTS / 4
/** The `gapMs` of a series that is still short enough to keep each occurrence. */
const NO_MERGING = -1
const FIRST_GAP_MS = 1000
const GAP_GROWTH_FACTOR = 4
/** A routine message counts as a flood from this many occurrences in a minute, which a restart never causes. */
const MIN_FLOOD_SIZE = 300

export class EventStore {
  /** The number of dropped state changes, and the time of the latest one. */
  dropped = 0
  droppedUntil = Number.NEGATIVE_INFINITY
  private readonly series: Series[] = []
  private readonly groups: Groups[] = []
  /** A counter that all `Groups` share, so that they can limit their combined size. */
  private readonly groupCount = { size: 0 }
  private eventCount = 0
  /** The number of events above which the store shrinks. */
  private limit = MAX_EVENTS

  newSeries(): Series {
    const series: Series = { events: [], gapMs: NO_MERGING }
    this.series.push(series)
    return series
  }

  /** Creates and registers a collection for the unexplained records of one member in one stream. */
  newGroups(): Groups {
    const groups = new Groups(this.groupCount)
    this.groups.push(groups)
    return groups
  }

  /**
   * Counts an occurrence in the last event of the series. Returns false if it needs an event of its own. `value` is the
   * occurrence's duration, length or burst size, of which the event keeps the largest.
   */
  merge({ events, gapMs }: Series, time: number, value: number): boolean {
    const last = events[events.length - 1]
    if (gapMs === NO_MERGING || last === undefined || Math.abs(time - last.until) > gapMs) return false
    last.count++
    extend(last, time)
    if (value > last.value) last.value = value
    return true
  }

  add(series: Series, event: LogEvent): void {
    series.events.push(event)
    this.eventCount++
    if (series.events.length > MAX_SYMPTOM_EVENTS && !isState(event.kind)) this.coarsen(series)
    if (this.eventCount > this.limit) this.shrink()
  }

  /** The events of all series and groups, except floods whose largest burst (`value`) is too small to report. */
  all(): readonly LogEvent[] {
    const unexplainedEvents = this.groups.flatMap((groups) => groups.events())
    return [
      ...this.series.flatMap(({ events }) => events),
      ...unexplainedEvents.filter(({ kind, value }) => kind !== 'flood' || value >= MIN_FLOOD_SIZE),
    ]
  }

  /** Halves the longest series first, until there is enough headroom. */
  private shrink(): void {
    const longestFirst = [...this.series].sort((a, b) => b.events.length - a.events.length)
    for (const series of longestFirst) {
      if (this.eventCount <= MAX_EVENTS - HEADROOM || series.events.length < 2) break
      if (isState(series.events[0]!.kind)) this.dropOlderHalf(series)
      else this.coarsen(series)
    }
    // If too little was freed, a higher limit avoids another attempt for every new event.
    this.limit = Math.max(MAX_EVENTS, this.eventCount + HEADROOM)
  }

  private dropOlderHalf({ events }: Series): void {
    const droppedEvents = events.splice(0, Math.floor(events.length / 2))
    this.eventCount -= droppedEvents.length
    this.dropped += droppedEvents.length
    const { time } = droppedEvents.at(-1)!
    if (time > this.droppedUntil) this.droppedUntil = time
  }

  /** Widens the gap until the series has at most half as many events. */
  private coarsen(series: Series): void {
    const originalLength = series.events.length
    const targetLength = Math.max(1, Math.floor(originalLength / 2))
    while (series.events.length > targetLength) {
      series.gapMs = series.gapMs === NO_MERGING ? FIRST_GAP_MS : series.gapMs * GAP_GROWTH_FACTOR
      series.events = mergeNeighbors(series)
    }
    this.eventCount -= originalLength - series.events.length
  }
}

function mergeNeighbors({ events, gapMs }: Series): LogEvent[] {
  const mergedEvents: LogEvent[] = []
  for (const event of events) {
    const previous = mergedEvents.at(-1)
    if (previous === undefined || Math.abs(event.time - previous.until) > gapMs) mergedEvents.push(event)
    else mergeInto(previous, event)
  }
  return mergedEvents
}

function mergeInto(target: LogEvent, event: LogEvent): void {
  target.count += event.count
  extend(target, event.time)
  target.pauses = [...target.pauses, ...event.pauses].slice(-MAX_PAUSES)
  target.until = Math.max(target.until, event.until)
  target.value = Math.max(target.value, event.value)
}
