/* Selects the time range around the likely cause in a long history. */

import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'

/** Milliseconds since the epoch. */
export interface TimeRange {
  readonly from: number
  readonly to: number
}

const MIN_MARGIN_MS = 60_000
const MIN_GAP_MS = 3_600_000
const MIN_RANGE_MS = 1000
/** An incident is shown with a tenth of its duration on each side. */
const MARGIN_DIVISOR = 10
/** A pause of more than a quarter of a finding's duration separates two incidents. */
const GAP_DIVISOR = 4

/** The range from the first timed event to the end of the logs. Undefined if the logs have no times. */
export function fullRange({ events, servers }: DiagnoseResult): TimeRange | undefined {
  const timedEvents = events.filter(({ time }) => time !== null)
  if (timedEvents.length === 0) return undefined
  const from = Date.parse(timedEvents[0]!.time!)
  const ends = [timedEvents.at(-1)!.until, timedEvents.at(-1)!.time, ...servers.map(({ lastTime }) => lastTime)]
  // A missing time parses as NaN. It is replaced by 0, so that it does not affect the maximum.
  const endsMs = ends.map((time) => Date.parse(time ?? '') || 0)
  return { from, to: Math.max(from + MIN_RANGE_MS, ...endsMs) }
}

/**
 * The range of the likely cause, with a margin on each side. Undefined if there is no cause with a time, or if the
 * incident fills at least half of the logs.
 */
export function incidentRange(result: DiagnoseResult): TimeRange | undefined {
  const logRange = fullRange(result)
  // The first finding is the likely cause, unless `result.cause` is null because the evidence shows none.
  const cause = result.findings[0]
  if (logRange === undefined || result.cause === null || cause?.time === undefined) return undefined

  const { from, to } = causeRange(result, cause)
  const margin = Math.max(MIN_MARGIN_MS, (to - from) / MARGIN_DIVISOR)
  const start = Math.max(logRange.from, from - margin)
  const end = Math.min(logRange.to, Math.max(from, to) + margin)
  const isLessThanHalf = 2 * (end - start) < logRange.to - logRange.from
  return end > start && isLessThanHalf ? { from: start, to: end } : undefined
}

/** The range of the incident that the finding quotes. `cause` must have both `time` and `until`. */
function causeRange(result: DiagnoseResult, cause: DiagnosisFinding): TimeRange {
  let from = Date.parse(cause.time!)
  let to = Date.parse(cause.until!)
  // One finding can cover incidents that are weeks apart. Use the incident that contains the quoted log line.
  const quotedEvent = result.events.find(({ file, line }) => file === cause.file && line === cause.line)
  const quotedMs = Date.parse(quotedEvent?.time ?? cause.until!)
  const maxPauseMs = Math.max(MIN_GAP_MS, (to - from) / GAP_DIVISOR)
  const causeEvents = result.events.filter(
    ({ code, time }) => code === cause.code && time! >= cause.time! && time! <= cause.until!,
  )

  // Narrow the range to the nearest long pause on each side of that line.
  for (const [i, event] of causeEvents.slice(1).entries()) {
    // The loop skips the first event, so `causeEvents[i]` is the one before `event`.
    const pauseStart = Date.parse(causeEvents[i]!.until ?? causeEvents[i]!.time!)
    const pauseEnd = Date.parse(event.time!)
    if (pauseEnd - pauseStart <= maxPauseMs) continue
    if (pauseEnd <= quotedMs) from = pauseEnd
    else to = Math.min(to, pauseStart)
  }
  return { from, to }
}
