/* Counts the errors and warnings that produce no event of their own, in a bounded number of groups. */
import type { LogEvent } from './events.ts'
import { evidenceText, type Match } from './evidence.ts'
import { extend } from './pauses.ts'
import type { Routine } from './rules/routine.ts'
import type { Rule } from './rules/rule.ts'

interface Group {
  readonly event: LogEvent
  burstStart: number
  burstSize: number
  lastSeen: number
}

/** The `value` of a group's event is its largest number of occurrences within this time. */
const BURST_MS = 60_000
/** The signature of the overflow event, which counts the evicted groups. */
export const REMAINDER = ''
const GROUPS_PER_MEMBER = 96
/** Once all logs together exceed this many groups, only a few are kept per member and log. */
const MAX_GROUPS = 4000
const FEW_GROUPS = 8

/** The groups of one member in one stream. */
export class Groups {
  private readonly groups = new Map<string, Group>()
  private readonly remainders = new Map<string, LogEvent>()
  private readonly total: { size: number }
  private clock = 0

  /** `total` is shared by all instances. */
  constructor(total: { size: number }) {
    this.total = total
  }

  /** Returns false if the signature has no group yet. */
  count(signature: string, time: number, line: number): boolean {
    const group = this.groups.get(signature)
    if (group === undefined) return false
    const { event } = group
    event.count++
    event.lastLine = line
    extend(event, time)
    const continuesBurst = Math.abs(time - group.burstStart) <= BURST_MS
    if (!continuesBurst) {
      group.burstStart = time
      group.burstSize = 0
    }
    group.burstSize++
    if (group.burstSize > event.value) event.value = group.burstSize
    group.lastSeen = this.clock++
    return true
  }

  add(signature: string, event: LogEvent): void {
    const limit = this.total.size > MAX_GROUPS ? FEW_GROUPS : GROUPS_PER_MEMBER
    if (this.groups.size >= limit) this.evict(limit / 4)
    this.groups.set(signature, { event, burstStart: event.time, burstSize: 1, lastSeen: this.clock++ })
    this.total.size++
  }

  events(): readonly LogEvent[] {
    return [...[...this.groups.values()].map(({ event }) => event), ...this.remainders.values()]
  }

  /** Keeps the most frequent groups (the earliest on a tie) and the latest ones. Errors take priority over warnings. */
  private evict(share: number): void {
    const all = [...this.groups]
    const weight = ({ event }: Group): number => Number(event.kind === 'unknown-error')
    const best = (compare: (a: Group, b: Group) => number): readonly Group[] =>
      all
        .map(([, group]) => group)
        .sort(compare)
        .slice(0, share)
    const kept = new Set([
      ...best((a, b) => b.event.count - a.event.count || weight(b) - weight(a)),
      ...best((a, b) => weight(b) - weight(a) || b.lastSeen - a.lastSeen),
    ])
    for (const [signature, group] of all) {
      if (kept.has(group)) continue
      this.groups.delete(signature)
      this.total.size--
      const { event } = group
      const remainder = this.remainders.get(event.kind)
      if (remainder === undefined) {
        this.remainders.set(event.kind, Object.assign(event, { subject: REMAINDER, value: 0 }))
        continue
      }
      remainder.count += event.count
      remainder.lastLine = Math.max(remainder.lastLine, event.lastLine)
      if (event.until > remainder.until) remainder.until = event.until
    }
  }
}

export interface RoutineCount {
  /** The text and line number of the first occurrence. */
  readonly text: string
  readonly line: number
  count: number
}

/** Keyed by the table entry that matched, which bounds the size. */
export type RoutineCounts = Map<Routine | Rule, RoutineCount>

export function countRoutine(counts: RoutineCounts, entry: Routine | Rule, match: Match): void {
  const existing = counts.get(entry)
  if (existing !== undefined) existing.count++
  else counts.set(entry, { text: evidenceText(match), line: match.lineNumber, count: 1 })
}
