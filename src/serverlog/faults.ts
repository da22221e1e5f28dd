/*
 * Records the state changes and faults of the servers in one stream as events. A run is one server process. A fault is
 * a failed start, an exit, or a symptom in a running server. Repeated records of a fault are merged into one event.
 */

import type { Advice } from './advice/advice.ts'
import type { EventStore, Series } from './event-store.ts'
import { type LogEvent, newEvent, type Run } from './events.ts'
import type { Match } from './evidence.ts'
import { detailsOf, isMoreSpecific, peerIn, symptomDetails, valueIn } from './fault-details.ts'
import type { EventKind, Rule } from './rules/rule.ts'
import { MAX_MEMBERS, type Runs } from './runs.ts'
import { isStartFailure } from './start-failure.ts'

export const EXPIRY_BURST_MS = 10_000
/** The exit after a failed start is logged within this many lines. */
const EXIT_LINES = 100
const MAX_SERIES_PER_MEMBER = 2 * MAX_MEMBERS
const SECOND_MS = 1000

/**
 * A series holds one member's events of one sort, so that repeats can be merged into one event. A string key is
 * `STATE_SERIES`, `OVERFLOW_SERIES`, or a kind of symptom and the id of a peer, such as "peer-unreachable 3".
 */
type SeriesKey = Rule | Advice | string
const STATE_SERIES = 'state'
const OVERFLOW_SERIES = 'other'

export class Faults {
  /** True between the start script's banner and the first log record. */
  isLaunching = false
  /** The source address of the last connection to the election port. */
  caller: string | undefined
  private readonly store: EventStore
  private readonly runs: Runs
  private readonly series = new Map<number | undefined, Map<SeriesKey, Series>>()
  /** The latest failed start. Later records of the same failure may refine its cause. */
  private failure: LogEvent | undefined
  private failureLine = Number.NEGATIVE_INFINITY
  /** Whether the last record of `failure` announced the exit. A timestamped failure after that is a new attempt. */
  private hasExited = false
  private burstStart = Number.NaN
  private burstSize = 0

  constructor(store: EventStore, runs: Runs) {
    this.store = store
    this.runs = runs
  }

  /** Records a state change. */
  enter(run: Run, kind: EventKind, match: Match): LogEvent {
    const event = newEvent(run, kind, match)
    if (kind === 'start') run.startedAt = match.time
    run.state = kind
    run.stateSince = match.time
    run.isReadOnly = false
    this.store.add(this.seriesOf(run, STATE_SERIES), event)
    return event
  }

  /** Occurrences with different `advice` are never merged. Without it, the first occurrence's advice is used. */
  symptom(run: Run, kind: EventKind, match: Match, advice: Advice | undefined): void {
    const { rule, groups, time } = match
    if (rule.launch !== undefined || isStartFailure(run, match, this.isLaunching)) return this.fail(run, match)
    const peer = peerIn(kind, groups)
    if (peer !== undefined) run.stream.returnedPeers.delete(peer)

    const value = kind === 'session-expired' ? this.countExpiry(time) : valueIn(groups)
    const series = this.seriesOf(run, peer === undefined ? (advice ?? rule) : `${kind} ${peer}`)
    const wasMerged = this.store.merge(series, time, value)
    if (wasMerged) return

    const details = symptomDetails(match, this.caller)
    // The server has survived a fault that would have aborted its start.
    const eventKind = kind === 'start-failed' ? 'data-error' : kind
    const event = newEvent(run, eventKind, match, { ...details, peer, value })
    // A timeout does not name the other side. A leader's is taken from a later record, and a follower's is its leader.
    if (advice?.variant === 'follower-silent') run.stream.departures.awaitFollower(event)
    else if (kind === 'sync-timeout' && run.state !== 'leading') event.subject = run.leader
    this.store.add(series, event)
  }

  /** A failed start is logged up to three times: by the loader, by the main class and on standard error. */
  fail(run: Run, match: Match, code = match.rule.startCode ?? match.rule.code): void {
    const { rule, header, groups } = match
    const details = detailsOf(match, code)
    const { failure } = this
    const isNextAttempt = this.hasExited && header.isStamped
    const isRepeat = failure?.run === run && run.state === 'start-failed' && !isNextAttempt
    if (!isRepeat) {
      this.failure = Object.assign(this.enter(run, 'start-failed', match), details)
    } else if (isMoreSpecific(details, failure)) {
      const { line, text } = newEvent(run, 'start-failed', match)
      Object.assign(failure, details, { rule, line, text })
    }
    this.failureLine = match.lineNumber
    this.hasExited = header.text.includes('exiting')
    if (rule.literal === 'not in the peer list') this.runs.reject(run, Number(groups?.subject))
  }

  listen(run: Run, match: Match): void {
    this.store.add(this.seriesOf(run, match.rule), newEvent(run, 'listening', match))
  }

  exit(run: Run, match: Match): void {
    const isAfterFailure =
      match.lineNumber - this.failureLine <= EXIT_LINES && this.failure?.run.state === 'start-failed'
    // The exit that ends a failed start is no event of its own, even if it was attributed to a run without a state.
    const endsFailedStart = run.state === 'start-failed' || (isAfterFailure && run.state === undefined)
    if (endsFailedStart) return

    const event = this.enter(run, 'exited', { ...match, time: exitTime(match) })
    Object.assign(event, detailsOf(match, match.rule.code), { value: valueIn(match.groups) })
  }

  /** Returns the number of expiries in the current burst, including this one. */
  private countExpiry(time: number): number {
    if (Math.abs(time - this.burstStart) > EXPIRY_BURST_MS || this.burstSize === 0) {
      this.burstStart = time
      this.burstSize = 0
    }
    return ++this.burstSize
  }

  private seriesOf({ id, inheritedId }: Run, key: SeriesKey): Series {
    const memberSeries = this.series.getOrInsertComputed(id ?? inheritedId, () => new Map())
    const isPeerKey = typeof key === 'string' && key !== STATE_SERIES
    const overflows = isPeerKey && memberSeries.size >= MAX_SERIES_PER_MEMBER && !memberSeries.has(key)
    const seriesKey = overflows ? OVERFLOW_SERIES : key
    return memberSeries.getOrInsertComputed(seriesKey, () => this.store.newSeries())
  }
}

/** A supervisor's time in whole seconds is moved to the end of that second, after the server's last record. */
function exitTime({ header, time }: Match): number {
  const isTruncated = !header.isStamped && time % SECOND_MS === 0
  return isTruncated ? time + SECOND_MS - 1 : time
}
