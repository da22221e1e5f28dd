import type { EventKind } from '../../serverlog/rules/rule.ts'
import type { Finding } from '../../support/finding.ts'
import type { Count, IsoTime, NonNegative, PositiveInt } from '../../support/json-types.ts'
import type { HealthStatus } from '../health/judge.ts'
import type { Collection } from './collect/result.ts'

export interface DiagnosedServer {
  /** @description Null if no log shows the id, as for a standalone server without myid. */
  readonly id: Count | null
  /** @description How messages refer to the server. */
  readonly name: string
  /** @description The release of its last start, such as 3.8.6. */
  readonly version: string | null
  /** @description The path on the server's host, as the log shows it; otherwise that of the data directory that was examined. */
  readonly dataDir: string | null
  readonly dataLogDir: string | null
  readonly config: string | null
  readonly role: 'standalone' | 'quorum' | null
  /** @description The last state that its log shows. A server logs nothing when it is stopped. */
  readonly state: string | null
  /** @description The time of its last log line. */
  readonly lastTime: IsoTime | null
  readonly files: readonly string[]
}

export interface DiagnosedClient {
  /** @description How messages refer to the client. */
  readonly name: string
  /** @description The addresses, host names or connection strings that its events name. */
  readonly addresses: readonly string[]
  readonly files: readonly string[]
}

export interface TimelineEvent {
  /** @description Null if the log has no times. */
  readonly time: IsoTime | null
  readonly server: Count | null
  /** @description The name of an entry in servers or clients. */
  readonly serverName: string
  readonly kind: EventKind
  readonly file: string
  readonly line: PositiveInt
  /** @description The log message and its exception. */
  readonly message: string
  /** @description The finding code that the message points to. */
  readonly code?: string
  /** @description The id of the peer that the event is about. */
  readonly peer?: Count
  /**
   * @description The number of occurrences, if the event represents several. Repeats are merged for a record that no
   * rule explains, and for a symptom after 500 occurrences.
   */
  readonly count?: Count
  /** @description The time of the last of these occurrences. */
  readonly until?: IsoTime | null
}

export interface DiagnosisFinding extends Finding {
  /** @description The check or input that produced the finding. */
  readonly source: 'log' | 'doctor' | 'lint' | 'health' | 'input' | 'host'
  /** @description The kind of fault within the code, such as metaspace for diagnose.out-of-memory. */
  readonly variant?: string
  readonly line?: PositiveInt
  /** @description The log message at that line. */
  readonly excerpt?: string
  /** @description The time of the first occurrence. */
  readonly time?: IsoTime
  /** @description The time of the last occurrence. */
  readonly until?: IsoTime
  readonly count?: Count
  /** @description The interval at which the fault keeps returning. It is present until it has missed two of them. */
  readonly periodMs?: Count
  /**
   * @description True if the logs or the health check show that the fault ended, or if the logs continue and no longer
   * report it.
   */
  readonly recovered?: boolean
  /** @description True if the finding belongs to an incident that is over. */
  readonly past?: boolean
  /** @description Other codes that produce the same message. The log alone cannot distinguish them. */
  readonly alternatives?: readonly string[]
  /** @description The code of an earlier finding that probably caused this one. */
  readonly consequenceOf?: string
  /** @description The command to run next. */
  readonly next?: string
  /** @description The server on whose host the command must run, because it has paths from that server's log. */
  readonly nextHost?: string
}

export interface LeaderlessPeriod {
  readonly from: IsoTime
  /** @description Null if the logs end first. */
  readonly to: IsoTime | null
  /** @description The ids of the members that were looking for a leader. */
  readonly servers: readonly (Count | null)[]
}

export interface LatestExpiry {
  /** @description Null if the log has no times. */
  readonly time: IsoTime | null
  /** @description The number of all expired sessions in the logs. */
  readonly count: Count
  /** @description The session id. Absent if the log has too many expiries to keep each. */
  readonly session?: string | undefined
  readonly timeoutMs?: Count | undefined
  /** @description The address from which the client returned with that session. */
  readonly client?: string | undefined
  /** @description The command that shows the session's ephemeral znodes, if the member's host was read. */
  readonly next?: string | undefined
}

export interface DiagnosedLog {
  readonly file: string
  readonly lines: Count
  /** @description UTC, an offset or the value of --time-zone; null if the log has no times. */
  readonly timeZone: string | null
  /** @description Whether the zone was passed with --time-zone, inferred from the log's own or its wrapper's times, collected from the member, or assumed. */
  readonly timeZoneStatus: 'given' | 'inferred' | 'collected' | 'assumed' | null
}

export interface DiagnosedDirectory {
  readonly directory: string
  readonly server: Count | null
  /** @description Whether it was passed, or named in a log and found on this machine. */
  readonly foundIn: 'arguments' | 'log'
  /** @description The release or release line for which the start was simulated. */
  readonly release: string
  readonly outcome: 'serves' | 'refuses'
}

export interface WriteRate {
  readonly directory: string
  readonly server: Count | null
  readonly bucketSeconds: NonNegative
  readonly buckets: readonly { readonly time: IsoTime; readonly txns: Count }[]
}

/**
 * @description down: no process, or nothing listens. dark: the host answers neither exec nor on the client port. unreachable: the
 * process runs, but the client port does not answer. cut-off: it runs outside the quorum of the others. syncing: it is
 * receiving a snapshot.
 */
export type MemberCondition =
  | 'serving'
  | 'down'
  | 'suspended'
  | 'dark'
  | 'unreachable'
  | 'cut-off'
  | 'syncing'
  | 'no-leader'
  | 'standalone'
  | 'unknown'

export interface PresentMember {
  readonly id: Count | null
  readonly host: string
  readonly condition: MemberCondition
}

export interface Present {
  readonly at: IsoTime
  /** @description Null if it is unknown. */
  readonly hasQuorum: boolean | null
  readonly members: readonly PresentMember[]
}

export interface RoutineRecords {
  readonly count: Count
  /** @description The first of these records. */
  readonly message: string
  readonly file: string
  readonly line: PositiveInt
}

/** @description A step has either command or manual. */
export interface RecoveryStep {
  readonly why: string
  /** @description A complete zkops command for this machine. If it changes anything, it checks and asks first. */
  readonly command?: string
  /** @description What zkops cannot do from this machine. */
  readonly manual?: string
  /** @description The code of the finding whose remedy this step is. */
  readonly code?: string
  /** @description The member of that finding. */
  readonly member?: string
}

export interface DiagnoseResult {
  /** @description The code of the first finding if that is a likely cause; null if the evidence shows no cause. */
  readonly cause: string | null
  /** @description The likely cause comes first, and every cause precedes its consequences. */
  readonly findings: readonly DiagnosisFinding[]
  /** @description What to do about the present faults, in order. Empty if there is none. */
  readonly recovery: readonly RecoveryStep[]
  /** @description The state at the time of the health check, if there was one. */
  readonly present?: Present
  readonly servers: readonly DiagnosedServer[]
  /** @description The applications whose logs have records of a ZooKeeper client. */
  readonly clients: readonly DiagnosedClient[]
  /** @description The number of records that no rule explains and that are not known to be routine. */
  readonly unexplained: { readonly errors: Count; readonly warnings: Count }
  /** @description The warnings and errors that were classified as routine, grouped by kind, the most frequent first. */
  readonly routine: readonly RoutineRecords[]
  /** @description In time order. Events without a time come first. */
  readonly events: readonly TimelineEvent[]
  readonly leaderless: readonly LeaderlessPeriod[]
  /** @description The latest expired session, if the logs show one. */
  readonly latestExpiry?: LatestExpiry | undefined
  readonly logs: readonly DiagnosedLog[]
  readonly directories: readonly DiagnosedDirectory[]
  readonly configs: readonly string[]
  /** @description Null without --ensemble, --connect or a bundle. */
  readonly health: { readonly ensemble: string; readonly status: HealthStatus } | null
  /** @description Transaction rates during the period of the events. Computed only for --html. */
  readonly writeRates: readonly WriteRate[]
  /** @description The evidence that --collect gathered, in this run or in the bundles that were passed. */
  readonly collections?: readonly Collection[]
  /** @description Present if --collect could add evidence. */
  readonly hint?: string
}

/** Null for a missing time. */
export function isoOrNull(time: number): IsoTime | null {
  return Number.isFinite(time) ? new Date(time).toISOString() : null
}
