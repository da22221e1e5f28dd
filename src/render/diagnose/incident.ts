/* Selects the time range around the likely cause in a long history. */

import type { DiagnoseResult, DiagnosisFinding } from '../../operations/diagnose/result.ts'

/** Milliseconds since the epoch. */
export interface TimeRange {
  readonly from: number
  readonly to: number
}

const MIN_MARGIN_MS = 60_000
const MIN_GAP_MS = 3_600_000

/** Undefined if the logs have no times. */
export function fullRange({ events, servers }: DiagnoseResult): TimeRange | undefined {
  const timed = events.filter(({ time }) => time !== null)
  if (timed.length === 0) return undefined
  const from = Date.parse(timed[0]!.time!)
  const ends = [timed.at(-1)!.until, timed.at(-1)!.time, ...servers.map(({ lastTime }) => lastTime)]
  return { from, to: Math.max(from + 1000, ...ends.map((time) => Date.parse(time ?? '') || 0)) }
}

/** Undefined if there is no cause with a time, or if the incident fills most of the logs. */
export function incidentRange(result: DiagnoseResult): TimeRange | undefined {
  const full = fullRange(result)
  const cause = result.findings[0]
  if (full === undefined || result.cause === null || cause?.time === undefined) return undefined

  const { from, to } = causeRange(result, cause)
  const margin = Math.max(MIN_MARGIN_MS, (to - from) / 10)
  const start = Math.max(full.from, from - margin)
  const end = Math.min(full.to, Math.max(from, to) + margin)
  const isLessThanHalf = 2 * (end - start) < full.to - full.from
  return end > start && isLessThanHalf ? { from: start, to: end } : undefined
}

/** `cause` must have a time. */
function causeRange(result: DiagnoseResult, cause: DiagnosisFinding): TimeRange {
  let from = Date.parse(cause.time!)
  let to = Date.parse(cause.until!)
  // One finding can cover incidents that are weeks apart. Use the incident that contains the quoted log line.
  const quoted = result.events.find(({ file, line }) => file === cause.file && line === cause.line)
  const at = Date.parse(quoted?.time ?? cause.until!)
  const gap = Math.max(MIN_GAP_MS, (to - from) / 4)
  const own = result.events.filter(
    ({ code, time }) => code === cause.code && time! >= cause.time! && time! <= cause.until!,
  )
  for (const [i, event] of own.slice(1).entries()) {
    const before = Date.parse(own[i]!.until ?? own[i]!.time!)
    const after = Date.parse(event.time!)
    if (after - before <= gap) continue
    if (after <= at) from = after
    else to = Math.min(to, before)
  }
  return { from, to }
}
