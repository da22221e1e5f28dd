/* Counts the errors and warnings that produce no event of their own, in a bounded number of groups. */
import type { LogEvent } from './events.ts'
import { extend } from './pauses.ts'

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
/** An eviction keeps this share of the groups for their frequency, and the same share for their recency. */
const KEPT_SHARE = 1 / 4

/** The groups of one member in one stream. */
export class Groups {
  private readonly groups = new Map<string, Group>()
  private readonly remainders = new Map<string, LogEvent>()
  private readonly total: { size: number }
  private sequenceNumber = 0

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
    group.lastSeen = this.sequenceNumber++
    return true
  }

  add(signature: string, event: LogEvent): void {
    const limit = this.total.size > MAX_GROUPS ? FEW_GROUPS : GROUPS_PER_MEMBER
    if (this.groups.size >= limit) this.evict(limit * KEPT_SHARE)
    this.groups.set(signature, { event, burstStart: event.time, burstSize: 1, lastSeen: this.sequenceNumber++ })
    this.total.size++
  }

  events(): readonly LogEvent[] {
    return [...[...this.groups.values()].map(({ event }) => event), ...this.remainders.values()]
  }

  /** Keeps the most frequent groups (the earliest on a tie) and the latest ones. Errors take priority over warnings. */
  private evict(keptPerRanking: number): void {
    const mostFrequentGroups = [...this.groups.values()].sort(byFrequency).slice(0, keptPerRanking)
    const latestGroups = [...this.groups.values()].sort(byRecency).slice(0, keptPerRanking)
    const keptGroups = new Set([...mostFrequentGroups, ...latestGroups])
    for (const [signature, group] of this.groups) {
      if (keptGroups.has(group)) continue
      this.groups.delete(signature)
      this.total.size--
      this.addToRemainder(group.event)
    }
  }

  private addToRemainder(event: LogEvent): void {
    const remainder = this.remainders.get(event.kind)
    if (remainder === undefined) {
      event.subject = REMAINDER
      event.value = 0
      this.remainders.set(event.kind, event)
      return
    }
    remainder.count += event.count
    remainder.lastLine = Math.max(remainder.lastLine, event.lastLine)
    if (event.until > remainder.until) remainder.until = event.until
  }
}

function errorsFirst(a: Group, b: Group): number {
  return Number(b.event.kind === 'unknown-error') - Number(a.event.kind === 'unknown-error')
}

function byFrequency(a: Group, b: Group): number {
  return b.event.count - a.event.count || errorsFirst(a, b)
}

function byRecency(a: Group, b: Group): number {
  return errorsFirst(a, b) || b.lastSeen - a.lastSeen
}
