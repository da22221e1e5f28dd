/* The rows of the timeline, with repeats collapsed. */

import type { DiagnoseResult, LeaderlessPeriod, TimelineEvent } from '../../operations/diagnose/result.ts'
import { isState } from '../../serverlog/events.ts'
import { ascending } from '../../support/bigint.ts'
import { countText, spanText } from '../common/amounts.ts'

export interface TimelineRow {
  readonly time: string | null
  /** The first of the events that the row represents. Undefined for a period without a leader. */
  readonly event: TimelineEvent | undefined
  readonly text: string
}

/** The content of one row: its first event, the number of occurrences, and the time of the last one. */
interface Repeat {
  readonly event: TimelineEvent
  count: number
  until: string | null
}

/**
 * Equal events that are at most `maxGapMs` apart form a series. The first `listedRounds` events of a series get a row
 * each, and later ones are counted in the last of those rows.
 */
const STATE_REPEATS = { maxGapMs: 60_000, listedRounds: 3 }
const SYMPTOM_REPEATS = { maxGapMs: 5 * 60_000, listedRounds: 1 }

export function isStateEvent({ kind }: TimelineEvent): boolean {
  return isState(kind)
}

export function timelineRows({ events, leaderless }: DiagnoseResult): readonly TimelineRow[] {
  const rows = [
    ...collapseRepeats(events).map((repeat) => ({
      time: repeat.event.time,
      event: repeat.event,
      text: repeatText(repeat),
    })),
    ...leaderless.map((period) => ({ time: period.from, event: undefined, text: leaderlessText(period) })),
  ]
  // Rows without a time come first.
  return rows.sort((a, b) => ascending(a.time ?? '', b.time ?? ''))
}

function collapseRepeats(events: readonly TimelineEvent[]): readonly Repeat[] {
  const repeats: Repeat[] = []
  // For each series: its latest row, and as `round` the number of that row in the series, from 1.
  const latestByKey = new Map<string, { repeat: Repeat; round: number }>()
  for (const event of events) {
    const key = `${event.serverName} ${event.kind} ${event.code} ${event.peer}`
    const previousRow = latestByKey.get(key)
    const until = event.until ?? event.time
    // Without times the gap is NaN, which exceeds no limit, so undated events count as repeats.
    const gapMs = Date.parse(event.time ?? '') - Date.parse(previousRow?.repeat.until ?? '')
    const { maxGapMs, listedRounds } = isStateEvent(event) ? STATE_REPEATS : SYMPTOM_REPEATS
    const rowNumber = previousRow === undefined || gapMs > maxGapMs ? 1 : previousRow.round + 1
    if (rowNumber > listedRounds) {
      // The first event of a series always gets a row, so a previous row exists here.
      previousRow!.repeat.count += event.count ?? 1
      previousRow!.repeat.until = until
      continue
    }
    const repeat = { event, count: event.count ?? 1, until }
    repeats.push(repeat)
    latestByKey.set(key, { repeat, round: rowNumber })
  }
  return repeats
}

function repeatText({ event, count, until }: Repeat): string {
  const peer = event.peer === undefined ? '' : ` (server ${event.peer})`
  const cause = event.kind === 'start-failed' ? ` (${event.code})` : ''
  const description = `${event.kind}${peer}${cause}`
  if (count === 1) return description
  const spanMs = Date.parse(until ?? '') - Date.parse(event.time ?? '')
  return `${description}, ${countText(count)} times${spanMs > 0 ? ` in ${spanText(spanMs)}` : ''}`
}

export function leaderlessText({ from, to }: LeaderlessPeriod): string {
  return to === null
    ? 'no leader until the logs end'
    : `no leader for ${spanText(Math.max(0, Date.parse(to) - Date.parse(from)))}`
}
