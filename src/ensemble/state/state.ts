/*
 * The state that a health check stores for its next run: one versioned JSON file per target, written atomically.
 *
 * A file that is unreadable, or has another version or target, is not an error. The run reports that and behaves like a
 * first run. 64-bit values are stored as strings.
 */

import { dirname, join } from 'node:path'
import { putFile } from '../../io/replace-file.ts'
import { attempt, systemErrorCode } from '../../support/errors.ts'
import type { Finding } from '../../support/finding.ts'
import { LIMITS, readTextFile } from '../../support/limits.ts'
import { makeDirectories } from '../../support/owner/fs.ts'
import { stateDirectory } from '../../support/state-directory.ts'
import type { EnsembleName } from '../identity.ts'
import type { Proof } from '../preflight/answer.ts'
import type { PendingChange } from '../preflight/pending.ts'
import { ALERT_TIMES, isValidState, type VERDICTS } from './validate.ts'

const FORMAT_VERSION = 1

const MAX_SHOWN_VERSION_LENGTH = 40

/** The growth of a counter between two samples. */
export interface Growth {
  readonly since: string
  readonly by: number
}

export interface StoredSample {
  /** The time of this sample. Older versions of zkops omit it, and the time of the previous run applies. */
  readonly at?: string
  /** The local time at which the monotonic clock of the checking machine began. */
  readonly clockOriginMs?: number | undefined
  readonly state: string
  /** The highest transaction zxid that the member has ever reported, as `0x…`. */
  readonly highestZxid: string | null
  readonly zxid: string | null
  readonly metrics: Readonly<Record<string, number>>
  /** The growth within the last hour, by counter name. */
  readonly grown?: Readonly<Record<string, readonly Growth[]>>
  /** The server process, and a hash of the settings that it started with, if they were seen. */
  readonly process?: StoredProcess | undefined
  /** The `host:port` of each client port that the checking machine has reached without a relay. */
  readonly reachedPorts?: readonly string[] | undefined
  readonly assessment?: StoredAssessment | undefined
}

/** The costly checks of a member's next start have found no fault. */
export interface StoredAssessment {
  readonly at: string
  /** A hash of what they have examined. */
  readonly inputs: string
  readonly proof?: Proof | undefined
  readonly pending: readonly PendingChange[]
  /** Some of them ran out of time. */
  readonly isUnfinished: boolean
}

interface StoredProcess {
  readonly startedAtMs: number
  readonly pid?: number | undefined
  readonly settings?: string | undefined
}

export interface StoredIdentity {
  readonly id: number
  readonly role: 'participant' | 'observer' | null
}

/** One sample of the members' values: the metrics in `TREND_METRICS`, `counter` and `epoch`. */
export interface TrendPoint {
  readonly at: string
  readonly members: Readonly<Record<string, Readonly<Record<string, number>>>>
}

/** A finding about a change between two runs, and the time of the run that found it. */
export interface StoredEvent extends Finding {
  readonly at: string
}

export interface Fault {
  readonly code: string
  readonly member?: string | undefined
  readonly subject?: string | undefined
  readonly isEvent: boolean
  readonly isError: boolean
}

/** What `--changes` remembers of a fault. */
export interface Alert extends Fault, Readonly<Record<(typeof ALERT_TIMES)[number], number>> {
  readonly isOpen: boolean
  /** How often the fault has begun. */
  readonly times: number
  /** The number of runs since it last began or ended. */
  readonly runs: number
}

/** A zxid that only one of the ensemble and its backups had reached, and the time of the run that saw it. */
export interface BackupLag {
  readonly repo: string
  readonly zxid: string
  readonly since: string
}

export type Verdict = (typeof VERDICTS)[number]

/** What the reader of `--changes` believes about the whole ensemble. */
export interface LastMessage {
  readonly verdict: Verdict
  /** A fault was reported, and no message since has said OK. An event alone needs no such message. */
  readonly awaitsOk: boolean
}

/** Identifies the runs of one job: who reads the output, and the flags that affect the findings. */
export type Job = Readonly<Record<'output' | 'settings', string>>

/** The last run of a job. Here and in `HealthState`, older versions of zkops omit the optional fields. */
export interface StoredRun {
  readonly job?: Job
  /** The host address that a check of the whole ensemble was given, such as ssh://zk1. */
  readonly address?: string | undefined
  readonly at: string
  readonly leader: number | null
  /** The times within the last hour at which a leader change was detected. */
  readonly leaderChanges: readonly string[]
  readonly members: Readonly<Record<string, StoredSample>>
  /** The latest event of each code, member and severity. */
  readonly events?: readonly StoredEvent[]
  readonly backupLag?: BackupLag | undefined
  /** The znodes that clients have deleted, less those created, summed over the consecutive runs of all jobs. */
  readonly netDeletions?: number | undefined
  /** The findings by code and member, with the time of their first occurrence and the number of consecutive runs. */
  readonly breaches: Readonly<Record<string, { readonly since: string; readonly runs: number }>>
  readonly alerts?: readonly Alert[] | undefined
  readonly lastMessage?: LastMessage | undefined
}

export interface HealthState extends StoredRun {
  readonly form: typeof FORMAT_VERSION
  readonly target: string
  /** Distinguishes ensembles with the same name. */
  readonly owner?: EnsembleName | undefined
  /** The highest number of voters that was ever reported. */
  readonly voters: number
  /** The member last seen at each `host:port`. Without a leader, members do not report their ids. */
  readonly places: Readonly<Record<string, StoredIdentity>>
  /** Hourly samples of the last week, for forecasts. */
  readonly trend?: readonly TrendPoint[]
  readonly jobs?: readonly StoredRun[]
}

export interface ReadState {
  readonly state: HealthState | null
  /** Why an existing state file could not be used. */
  readonly problem: string | null
  /** The file has a format version that this release does not know, so it must not be overwritten. */
  readonly unsupported?: boolean
}

export async function readHealthState(file: string, target: string): Promise<ReadState> {
  let text: string
  try {
    text = readTextFile(file, LIMITS.state)
  } catch (error) {
    const code = systemErrorCode((error as Error).cause)
    if (code === 'ENOENT') return { state: null, problem: null }
    return { state: null, problem: `cannot read ${file} (${code ?? (error as Error).message})` }
  }
  const state = parseState(text)
  if (state === undefined) return { state: null, problem: `${file} is not a health check state file` }
  if (state.form !== FORMAT_VERSION) {
    const problem = `${file} has state format version ${JSON.stringify(state.form).slice(0, MAX_SHOWN_VERSION_LENGTH)}, but this zkops supports only version ${FORMAT_VERSION}`
    return { state: null, problem, unsupported: true }
  }
  if (state.target !== target) return { state: null, problem: `${file} belongs to another target, ${state.target}` }
  const now = new Date()
  const trend = (state.trend ?? []).filter(({ at }) => new Date(at) <= now)
  const jobs = (state.jobs ?? []).map((run) => withoutFutureEntries(run, now))
  return { state: { ...state, ...withoutFutureEntries(state, now), trend, jobs }, problem: null }
}

/** The clock may have been set back, so future entries are dropped and other future times are clamped to now. */
function withoutFutureEntries(state: StoredRun, now: Date): StoredRun {
  const isPast = (timestamp: string) => Date.parse(timestamp) <= now.getTime()
  const { leaderChanges, members, events = [], breaches, alerts } = state
  return {
    ...state,
    leaderChanges: leaderChanges.filter(isPast),
    members: mapValues(members, (sample) => ({
      ...sample,
      grown: mapValues(sample.grown ?? {}, (all) => all.filter(({ since }) => isPast(since))),
    })),
    events: events.filter(({ at }) => isPast(at)),
    alerts: alerts?.map((alert) => ({
      ...alert,
      ...Object.fromEntries(ALERT_TIMES.map((name) => [name, Math.min(alert[name], now.getTime())])),
    })),
    breaches: mapValues(breaches, ({ since, runs }) => ({ since: isPast(since) ? since : now.toISOString(), runs })),
  }
}

function mapValues<T>(values: Readonly<Record<string, T>>, transform: (value: T) => T): Readonly<Record<string, T>> {
  return Object.fromEntries(Object.entries(values).map(([key, value]) => [key, transform(value)]))
}

export function parseState(text: string): HealthState | undefined {
  const value: Partial<HealthState> | undefined = attempt(() => JSON.parse(text))
  if (value?.form == null) return undefined
  // Another format version cannot be validated. The caller reports it as unsupported.
  if (value.form !== FORMAT_VERSION) return value as HealthState
  return attempt(() => isValidState(value)) ? (value as HealthState) : undefined
}

/** Throws `stopped.output` if the file cannot be written. The previous file is then left intact. */
export async function writeHealthState(file: string, state: Omit<HealthState, 'form'>): Promise<void> {
  await makeDirectories(dirname(file), 0o700).catch(() => {})
  const bytes = Buffer.from(`${JSON.stringify({ form: FORMAT_VERSION, ...state }, null, 1)}\n`)
  // A manual check by root must not take ownership of the file from the user who runs the scheduled checks.
  await putFile(file, bytes, { mode: 0o600 })
}

/** The state file of an inventory's ensemble, in `zkops/health` under XDG_STATE_HOME. */
export function stateFileOf(ensemble: string, env = process.env): string {
  return join(stateDirectory('health', env), `${ensemble}.json`)
}
