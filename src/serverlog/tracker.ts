/*
 * Routes the records of one stream, which is the lines of a file that have the same origin. A client's record goes to
 * the client tracker, and a server's record to its lifecycle. Warnings and errors that no rule explains are counted.
 *
 * A match is a record with its best rule. A verdict classifies the complete record: its writer, its level, and whether
 * it is routine. A run is one server process.
 */

import { ClientTracker } from './client-tracker.ts'
import { Departures } from './departures.ts'
import type { EventStore } from './event-store.ts'
import { newEvent, type Run, type Stream } from './events.ts'
import { type Match, recordLines } from './evidence.ts'
import { Faults } from './faults.ts'
import { asImageError, hasStartupContinued } from './launch.ts'
import { Lifecycle } from './lifecycle.ts'
import { levelOf } from './record.ts'
import { countRoutine } from './routine-counts.ts'
import { Runs } from './runs.ts'
import { isLaterOrUnknown } from './timestamps.ts'
import type { Groups } from './unexplained.ts'
import { type Verdict, verdictOf } from './verdict.ts'

/** Kinds that need the whole record, because clients log them too or the same message has several causes. */
const AMBIGUOUS_KINDS: ReadonlySet<string> = new Set([
  'bind-failed',
  'client-mismatch',
  'fatal-error',
  'peer-unresolved',
  'sasl-failure',
  'sync-timeout',
  'tls-failure',
])
/** Rules of these kinds do not explain an exception in their record. */
const PARTIAL_KINDS: ReadonlySet<string> = new Set(['fact', 'leader-lost', 'serving', 'session', 'standalone', 'vote'])
/** A container or service with a matching name counts as a server, even if it fails before ZooKeeper starts. */
const SERVER_NAME = /zookeeper|\bzk/i

export class Tracker {
  readonly stream: Stream
  private readonly store: EventStore
  private readonly runs: Runs
  private readonly faults: Faults
  private readonly lifecycle: Lifecycle
  private readonly client: ClientTracker
  /** Keyed by member id, which is undefined while it is unknown. */
  private readonly unexplainedGroups = new Map<number | 'client' | undefined, Groups>()

  constructor(file: string, tag: string, store: EventStore) {
    const flags = { isServer: false, isClient: false, hasStockLayout: false, hasMatch: false, isStamped: false }
    const peers = { returnedPeers: new Set<number>(), departures: new Departures() }
    this.stream = { file, tag, ...flags, ...peers, facts: new Map(), routineCounts: new Map() }
    this.store = store
    this.runs = new Runs(this.stream)
    this.faults = new Faults(store, this.runs)
    this.lifecycle = new Lifecycle(this.stream, this.runs, this.faults)
    this.client = new ClientTracker(this.stream, store)
  }

  /** `isMarked` is true if the record is marked as a warning, an error or an exception. */
  accept(scannedMatch: Match, isMarked: boolean): void {
    const match = scannedMatch.rule.kind === 'unmatched' ? asImageError(scannedMatch) : scannedMatch
    const { rule, header } = match
    const { stream, faults } = this
    stream.isStamped ||= header.isStamped
    if (faults.isLaunching && (header.isStamped || levelOf(header.text) === 'info')) faults.isLaunching = false

    // Classifying is costly. Each later step that relies on a verdict handles only generic or ambiguous rules.
    const verdict = rule.isGeneric || AMBIGUOUS_KINDS.has(rule.kind) ? verdictOf(match) : undefined
    if (rule.kind === 'unmatched' && !verdict!.isNotable) return
    if (verdict?.writer === 'client') {
      stream.isClient = true
      if (!this.client.accept(match, verdict.clientFault)) this.countUnexplained(match, verdict)
      return
    }
    this.acceptServerRecord(match, verdict, isMarked)
  }

  private acceptServerRecord(match: Match, verdict: Verdict | undefined, isMarked: boolean): void {
    const { rule } = match
    const { stream } = this
    stream.isServer ||= !rule.isGeneric || verdict?.writer === 'server'
    // These messages are no fault if their exception is a routine one, as when the other side has disconnected.
    const isDisconnect =
      (rule.kind === 'sasl-failure' || rule.kind === 'fatal-error') && verdict!.routine?.needsException
    if (rule.kind === 'unmatched' || rule.kind === 'client' || isDisconnect) {
      return this.countUnexplained(match, verdict!)
    }
    // A complaint of the start script or the JVM is only a warning if the server went on to start.
    if (rule.launch === 'possible' && hasStartupContinued(match)) {
      return this.countUnexplained(match, { ...verdict!, level: 'warning' })
    }
    stream.isServer ||= rule.launch !== undefined && SERVER_NAME.test(stream.tag)
    stream.hasMatch ||= !isFromOtherProgram(match)
    this.lifecycle.apply(this.runOf(match), match, verdict)
    if (isMarked) this.countRemainder(match)
  }

  /** Counts a warning, error or exception that the rule of its record ignores or explains only in part. */
  private countRemainder(match: Match): void {
    const { rule } = match
    if (rule.kind === 'noise') countRoutine(this.stream.routineCounts, rule, match)
    if (!PARTIAL_KINDS.has(rule.kind)) return
    const recordVerdict = verdictOf(match)
    if (recordVerdict.isNotable && (recordVerdict.level === 'error' || recordVerdict.routine !== undefined)) {
      this.countUnexplained(match, recordVerdict)
    }
  }

  /** `time` is the time of the last line, which may not have matched any rule. */
  finish(time: number): void {
    const { stream } = this
    stream.isServer ||= stream.hasStockLayout && !stream.isClient
    if (!Number.isNaN(time)) this.noteTime(this.runs.latest, time)
  }

  private runOf(match: Match): Run {
    const run = this.runs.of(match)
    const { kind, launch } = match.rule
    // A start script writes before the next run begins, so its lines do not show that the last one was still alive.
    const isBeforeNextRun = (kind === 'banner' || launch !== undefined) && !Number.isNaN(run.lastTime)
    this.noteTime(run, match.time, !isBeforeNextRun)
    return run
  }

  private noteTime(run: Run, time: number, isFromRun: boolean = true): void {
    const facts = this.runs.factsOf(run)
    if (isLaterOrUnknown(time, facts.lastTime)) facts.lastTime = time
    if (isFromRun && isLaterOrUnknown(time, run.lastTime)) run.lastTime = time
    if (Number.isNaN(run.firstTime)) run.firstTime = time
  }

  /** Counts a warning or an error that no rule explains, unless it is routine. */
  private countUnexplained(match: Match, verdict: Verdict): void {
    const { level, routine, signature } = verdict
    if (level !== 'error' && level !== 'warning') return
    if (routine !== undefined) {
      countRoutine(this.stream.routineCounts, routine, match)
      // Some routine messages are still grouped, because they become a finding in large numbers.
      if (!routine.mayFlood) return
    }

    const run = this.writerOf(match, verdict)
    // The start-failed event already includes the launcher's output.
    if (run.state === 'start-failed' && !match.header.isStamped && levelOf(match.header.text) === undefined) return

    const groups = this.groupsOf(run)
    const key = routine?.message.source ?? signature
    const wasCounted = groups.count(key, match.time, match.lineNumber)
    if (wasCounted) return

    const kind = unexplainedKind(verdict)
    const code = kind === 'flood' ? 'diagnose.log-flood' : `diagnose.${kind}`
    groups.add(key, newEvent(run, kind, match, { code, subject: key, value: 1 }))
  }

  private groupsOf(run: Run): Groups {
    const writer = run.isClient ? 'client' : (run.id ?? run.inheritedId)
    return this.unexplainedGroups.getOrInsertComputed(writer, () => this.store.newGroups())
  }

  private writerOf(match: Match, { writer, routine }: Verdict): Run {
    if (writer === 'client') return this.client.run
    return routine === undefined ? this.runOf(match) : this.runs.peek(match)
  }
}

function unexplainedKind({ routine, level }: Verdict): 'flood' | 'unknown-error' | 'unknown-warning' {
  if (routine !== undefined) return 'flood'
  return level === 'error' ? 'unknown-error' : 'unknown-warning'
}

/** Whether an uncaught exception has a stack trace with no ZooKeeper or JVM agent frames. */
function isFromOtherProgram(match: Match): boolean {
  if (match.rule.literal !== 'Exception in thread') return false
  const texts = recordLines(match)
  return texts.length > 1 && !texts.some((text) => /zookeeper|sun\.(?:instrument|management)/i.test(text))
}
