/* Collects events in bounded memory. Repeated symptoms are merged, and the oldest state changes are dropped. */

import type { Advice } from './advice/advice.ts'
import type { Departures } from './departures.ts'
import { evidenceText, type Match } from './evidence.ts'
import { extend, MAX_PAUSES, type Pause } from './pauses.ts'
import type { ClientFault } from './rules/client.ts'
import { type EventKind, type Rule, STATE_KINDS } from './rules/rule.ts'
import { Groups, type RoutineCounts } from './unexplained.ts'

/** The state of one server process, from its start until the next start. */
export class Run {
  readonly stream: Stream
  id: number | undefined
  /** The id of the preceding run in the same log, for a run that fails before it logs its own. */
  readonly inheritedId: number | undefined
  /** The index of the log that contains the run, if the stream is a concatenation of several logs. */
  readonly segment: number
  /** An id that the server list does not contain. */
  rejectedId: number | undefined
  state: EventKind | undefined
  /** The time at which the run entered its state. */
  stateSince = Number.NaN
  startedAt = Number.NaN
  /** The times of the first and the last line that a rule matched. */
  firstTime = Number.NaN
  lastTime = Number.NaN
  isStandalone = false
  /** Whether the member serves reads without a leader. */
  isReadOnly = false
  /** True if the run represents the client library, whose records can appear in any log. */
  readonly isClient: boolean
  version: string | undefined
  workingDirectory: string | undefined
  hostName: string | undefined
  /** The quorum address of the leader that it last connected to. */
  leader: string | undefined
  /** Whether it logs the phases of a sync, as releases from 3.6 on do. */
  logsPhases = false

  constructor(stream: Stream, { inheritedId, segment = 0, isClient = false }: Partial<Run>) {
    this.stream = stream
    this.inheritedId = inheritedId
    this.segment = segment
    this.isClient = isClient
  }
}

/** The lines of one file that have the same origin. */
export interface Stream {
  readonly file: string
  readonly tag: string
  /** Whether it has a line that only a ZooKeeper server writes. */
  isServer: boolean
  /** Whether it has a record of a client library. */
  isClient: boolean
  /** Whether it has the layout of ZooKeeper's own logging configuration, which zkCli.sh uses too. */
  hasStockLayout: boolean
  /** Whether any rule matched. */
  hasMatch: boolean
  isStamped: boolean
  /** The facts about each member, by id. */
  readonly facts: Map<number | undefined, Facts>
  /** The peers that have voted since the last failure to reach them, in line order. */
  readonly returnedPeers: Set<number>
  readonly routineCounts: RoutineCounts
  readonly departures: Departures
}

export interface Facts {
  version?: string
  config?: string
  dataDir?: string
  dataLogDir?: string
  role?: 'standalone' | 'quorum'
  /** The address on which the member listens for votes. */
  electionAddress?: string
  clientPorts?: readonly number[]
  /** The time of the last line. */
  lastTime: number
  /** The time of the last vote from each peer. */
  readonly votes: Map<number, number>
}

export interface LogEvent {
  readonly run: Run
  kind: EventKind
  rule: Rule
  code: string | undefined
  /** Milliseconds since the epoch, or NaN. */
  readonly time: number
  line: number
  /** The line of the last occurrence. */
  lastLine: number
  text: string
  /** The specific kind of fault, derived from the whole record. */
  advice: Advice | undefined
  readonly clientFault: ClientFault | undefined
  /** The address or name that the event is about. For a record that no rule explains, its signature. */
  subject: string | undefined
  /** A description of the bytes that were read as an implausible length or id. */
  readonly decoded: string | undefined
  /** The peer that the event is about. */
  peer: number | undefined
  /** The largest duration, length or burst size among the occurrences. */
  value: number
  count: number
  /** The time of the last occurrence. */
  until: number
  /** The latest pauses between the occurrences. */
  pauses: Pause[]
}

/** The events of one stream that have the same member, kind, code and peer. */
export interface Series {
  events: LogEvent[]
  /** Occurrences within this many milliseconds of the previous one are merged. A negative value disables merging. */
  gapMs: number
}

export const MAX_EVENTS = 30_000
/** Each occurrence of a symptom is a separate event until its series reaches this length. */
const MAX_SYMPTOM_EVENTS = 500
const FIRST_GAP_MS = 1000
/** A restart never causes a member to log one routine message this many times in a minute. */
const ROUTINE_FLOOD = 300

export function isState(kind: EventKind): boolean {
  return (STATE_KINDS as readonly EventKind[]).includes(kind)
}

export class EventStore {
  /** The number of dropped state changes, and the time of the latest one. */
  dropped = 0
  droppedUntil = Number.NEGATIVE_INFINITY
  private readonly series: Series[] = []
  private readonly groups: Groups[] = []
  private readonly groupCount = { size: 0 }
  private total = 0
  private limit = MAX_EVENTS

  newSeries(): Series {
    const series: Series = { events: [], gapMs: -1 }
    this.series.push(series)
    return series
  }

  newGroups(): Groups {
    this.groups.push(new Groups(this.groupCount))
    return this.groups.at(-1)!
  }

  /** Counts an occurrence in the last event of the series. Returns false if it needs an event of its own. */
  merge({ events, gapMs }: Series, time: number, value: number): boolean {
    const last = events[events.length - 1]
    if (gapMs < 0 || last === undefined || Math.abs(time - last.until) > gapMs) return false
    last.count++
    extend(last, time)
    if (value > last.value) last.value = value
    return true
  }

  add(series: Series, event: LogEvent): void {
    series.events.push(event)
    this.total++
    if (series.events.length > MAX_SYMPTOM_EVENTS && !isState(event.kind)) this.coarsen(series)
    if (this.total > this.limit) this.shrink()
  }

  all(): readonly LogEvent[] {
    const grouped = this.groups.flatMap((groups) => groups.events())
    return [
      ...this.series.flatMap(({ events }) => events),
      ...grouped.filter(({ kind, value }) => kind !== 'flood' || value >= ROUTINE_FLOOD),
    ]
  }

  /** Frees a quarter of the space, from the longest series first. */
  private shrink(): void {
    for (const series of [...this.series].sort((a, b) => b.events.length - a.events.length)) {
      if (this.total <= 0.75 * MAX_EVENTS || series.events.length < 2) break
      if (!isState(series.events[0]!.kind)) {
        this.coarsen(series)
        continue
      }
      const removed = series.events.splice(0, series.events.length >> 1)
      this.total -= removed.length
      this.dropped += removed.length
      if (removed.at(-1)!.time > this.droppedUntil) this.droppedUntil = removed.at(-1)!.time
    }
    this.limit = Math.max(MAX_EVENTS, this.total + MAX_EVENTS / 4)
  }

  /** Widens the gap until the series has at most half as many events. */
  private coarsen(series: Series): void {
    const before = series.events.length
    while (series.events.length > Math.max(1, before >> 1)) {
      series.gapMs = series.gapMs < 0 ? FIRST_GAP_MS : series.gapMs * 4
      const merged: LogEvent[] = []
      for (const event of series.events) {
        const last = merged.at(-1)
        if (last === undefined || Math.abs(event.time - last.until) > series.gapMs) {
          merged.push(event)
          continue
        }
        last.count += event.count
        extend(last, event.time)
        last.pauses = [...last.pauses, ...event.pauses].slice(-MAX_PAUSES)
        last.until = Math.max(last.until, event.until)
        last.value = Math.max(last.value, event.value)
      }
      series.events = merged
    }
    this.total -= before - series.events.length
  }
}

type Details = Partial<Pick<LogEvent, 'code' | 'advice' | 'clientFault' | 'subject' | 'decoded' | 'peer' | 'value'>>

export function newEvent(run: Run, kind: EventKind, match: Match, details: Details = {}): LogEvent {
  const { rule, time, lineNumber } = match
  const { code, advice, clientFault, subject, decoded, peer, value = 0 } = details
  return {
    run,
    kind,
    rule,
    code,
    time,
    line: lineNumber,
    lastLine: lineNumber,
    text: evidenceText(match),
    advice,
    clientFault,
    subject,
    decoded,
    peer,
    value,
    count: 1,
    until: time,
    pauses: [],
  }
}
