/* An event that stands for several occurrences keeps the pauses between them, from which their rhythm is derived. */
import type { LogEvent } from './events.ts'

export type Pause = readonly [from: number, to: number]

/** Occurrences that are closer than this belong to the same burst. */
export const MIN_PAUSE_MS = 30_000
export const MAX_PAUSES = 128

/** Extends an event to a later occurrence. */
export function extend(event: LogEvent, time: number): void {
  if (time - event.until > MIN_PAUSE_MS) {
    event.pauses.push([event.until, time])
    if (event.pauses.length > MAX_PAUSES) event.pauses.shift()
  }
  if (time > event.until) event.until = time
}
