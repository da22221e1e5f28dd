/* Splits the occurrences of one fault into incidents. */
import type { MemberEvent } from '../../serverlog/members.ts'
import type { Recovery } from './problem.ts'

/** A fault that recurs within this time after recovery is part of the same incident. */
const RELAPSE_MS = 60_000
const MAX_INCIDENTS = 5

/** `events` are in time order. The oldest incidents share one group if there are more than five. */
export function incidentsOf(
  events: readonly MemberEvent[],
  recoveryAfter: (event: MemberEvent) => Recovery | undefined,
): readonly (readonly MemberEvent[])[] {
  const starts = [0]
  let latest = new Map<MemberEvent['member'], MemberEvent>()
  for (const [i, event] of events.entries()) {
    const hasEnded = (last: MemberEvent): boolean =>
      event.time - last.until > RELAPSE_MS && event.time - (recoveryAfter(last)?.time ?? Number.NaN) > RELAPSE_MS
    if (latest.size > 0 && [...latest.values()].every(hasEnded)) {
      starts.push(i)
      latest = new Map()
    }
    latest.set(event.member, event)
  }
  const kept = [0, ...starts.slice(1).slice(1 - MAX_INCIDENTS)]
  return events.length === 0 ? [] : kept.map((start, i) => events.slice(start, kept[i + 1]))
}
