/* The events found in server logs, and the runs and streams that they belong to. */

import type { Advice } from './advice/advice.ts'
import type { Departures } from './departures.ts'
import { evidenceText, type Match } from './evidence.ts'
import type { Pause } from './pauses.ts'
import type { RoutineCounts } from './routine-counts.ts'
import type { ClientFault } from './rules/client.ts'
import { type EventKind, type Rule, STATE_KINDS } from './rules/rule.ts'

/** The state of one server process, from its start until the next start. Its times are NaN while unknown. */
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

  constructor(
    stream: Stream,
    { inheritedId, segment = 0, isClient = false }: Partial<Pick<Run, 'inheritedId' | 'segment' | 'isClient'>>,
  ) {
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

export function isState(kind: EventKind): boolean {
  return (STATE_KINDS as readonly EventKind[]).includes(kind)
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
