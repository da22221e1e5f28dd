/* Turns the matched records of one stream into events and facts about the members. */

import { addressText, LOOPBACK } from './address.ts'
import { ClientTracker } from './client-tracker.ts'
import { Departures } from './departures.ts'
import type { EventStore } from './event-store.ts'
import { type Facts, newEvent, type Run, type Stream } from './events.ts'
import { detachedCopy, type Match, recordLines } from './evidence.ts'
import { Faults } from './faults.ts'
import { asImageError, errorAfter, hasStartupContinued } from './launch.ts'
import { levelOf } from './record.ts'
import { countRoutine } from './routine-counts.ts'
import { MAX_MEMBERS, Runs } from './runs.ts'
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
/** Threads of the previous role can keep logging for this long after a state change. */
const SETTLED_MS = 2000
/** A container or service with a matching name counts as a server, even if it fails before ZooKeeper starts. */
const SERVER_NAME = /zookeeper|\bzk/i
const MAX_CLIENT_PORTS = 4

export class Tracker {
  readonly stream: Stream
  private readonly store: EventStore
  private readonly runs: Runs
  private readonly faults: Faults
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
    this.apply(this.runOf(match), match, verdict)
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
    this.noteTime(run, match.time)
    return run
  }

  private noteTime(run: Run, time: number): void {
    const facts = this.runs.factsOf(run)
    if (isLaterOrUnknown(time, facts.lastTime)) facts.lastTime = time
    if (isLaterOrUnknown(time, run.lastTime)) run.lastTime = time
    if (Number.isNaN(run.firstTime)) run.firstTime = time
  }

  private apply(run: Run, match: Match, verdict: Verdict | undefined): void {
    const { rule, groups, time } = match
    const { stream, faults } = this
    const facts = this.runs.factsOf(run)
    switch (rule.kind) {
      case 'noise':
      case 'client':
      case 'unmatched':
        return
      case 'vote':
        return this.noteVote(run, facts, match)
      case 'fact':
        this.updateFacts(run, facts, groups!)
        stream.departures.accept(run, match)
        // A loopback address may turn out to be the cause, so this line is kept as evidence.
        if (LOOPBACK.test(groups!.electionAddress ?? '')) faults.listen(run, match)
        return
      case 'banner':
        return this.noteBanner(run, facts, match)
      case 'peer-start':
      case 'standalone':
        return this.noteRole(run, facts, match)
      case 'start':
        facts.config = detachedCopy(groups!.config!)
        if (run.state === undefined) faults.enter(run, 'start', match)
        return
      case 'session':
      case 'synced':
      case 'serving':
        return this.noteProgress(run, match)
      case 'looking':
      case 'leading':
      case 'following':
      case 'observing':
        facts.role = 'quorum'
        faults.enter(run, rule.kind, match)
        return
      case 'join-failed':
      case 'not-serving':
        // These matter only until the member starts serving, which is unknown for a line without an id in a merged log.
        if (!this.runs.isAnonymous(run)) faults.symptom(run, rule.kind, match, undefined)
        return
      case 'exited':
        return faults.exit(run, match)
      case 'election-stalled':
        // A log with gaps may be missing the start of the election.
        if (run.state === 'serving' && time - run.stateSince > SETTLED_MS) faults.enter(run, 'looking', match)
        return faults.symptom(run, rule.kind, match, undefined)
      default:
        return faults.symptom(run, rule.kind, match, verdict?.advice)
    }
  }

  private noteVote(run: Run, facts: Facts, match: Match): void {
    const { stream } = this
    const peer = Number(match.groups?.subject)
    if (facts.votes.size < MAX_MEMBERS) facts.votes.set(peer, match.time)
    if (stream.returnedPeers.size < MAX_MEMBERS) stream.returnedPeers.add(peer)
    stream.departures.accept(run, match)
  }

  private noteBanner(run: Run, facts: Facts, match: Match): void {
    const { groups } = match
    const { faults } = this
    faults.isLaunching = true
    if (groups?.config !== undefined) facts.config ??= detachedCopy(groups.config)
    const errorLine = errorAfter(match)
    if (errorLine !== undefined) faults.fail(run, errorLine, 'diagnose.start-failed')
  }

  private noteRole(run: Run, facts: Facts, match: Match): void {
    const { rule } = match
    const { faults } = this
    run.isStandalone = rule.kind === 'standalone'
    facts.role = run.isStandalone ? 'standalone' : 'quorum'
    // After "no quorum defined in config", QuorumPeerMain hands over to the standalone server, which reads it again.
    this.runs.rereadsConfig = rule.literal.startsWith('no quorum')
    if (run.state !== 'start') faults.enter(run, 'start', match)
  }

  /** Records that a member is syncing or has begun to serve. */
  private noteProgress(run: Run, match: Match): void {
    const { rule } = match
    const { faults } = this
    if (this.runs.isAnonymous(run)) return
    if (indicatesServing(run, match)) faults.enter(run, 'serving', match)
    else if (rule.code !== undefined && run.state !== 'serving') faults.symptom(run, 'syncing', match, undefined)
  }

  private updateFacts(run: Run, facts: Facts, groups: NonNullable<Match['groups']>): void {
    for (const key of ['version', 'dataDir', 'dataLogDir'] as const) {
      if (groups[key] !== undefined) facts[key] = detachedCopy(groups[key])
    }
    if (groups.version !== undefined) run.version = facts.version
    if (groups.readOnly !== undefined) run.isReadOnly = true
    if (groups.phase !== undefined) run.logsPhases = true
    if (groups.hostName !== undefined) run.hostName = detachedCopy(groups.hostName)
    if (groups.leader !== undefined) run.leader = detachedCopy(addressText(groups.leader))
    if (groups.caller !== undefined && groups.caller !== this.faults.caller) {
      this.faults.caller = detachedCopy(groups.caller)
    }
    if (groups.electionAddress !== undefined) facts.electionAddress = detachedCopy(addressText(groups.electionAddress))
    if (groups.clientPort !== undefined) {
      const ports = new Set([Number(groups.clientPort), ...(facts.clientPorts ?? [])])
      facts.clientPorts = [...ports].slice(0, MAX_CLIENT_PORTS)
    }
    if (groups.workingDirectory !== undefined) run.workingDirectory = detachedCopy(groups.workingDirectory)
    if (run.workingDirectory !== undefined) resolvePaths(facts, run.workingDirectory)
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
    let groups = this.unexplainedGroups.get(writer)
    if (groups === undefined) {
      groups = this.store.newGroups()
      this.unexplainedGroups.set(writer, groups)
    }
    return groups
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

/** Whether a record of the kind `session`, `serving` or `synced` shows that the run has begun to serve clients. */
function indicatesServing(run: Run, match: Match): boolean {
  const { state, stateSince, isStandalone, isReadOnly, version, logsPhases } = run
  const { rule, groups, time, header } = match
  if (state === 'serving') return false
  if (rule.kind === 'session') {
    // A read-only server accepts sessions without a quorum. Early in an election, a session is left from the old role.
    if (isReadOnly || header.text.includes('ReadOnly') || state === 'exited') return false
    return state !== 'looking' || time - stateSince > SETTLED_MS
  }
  if (groups?.standaloneOnly !== undefined) return isStandalone && state === 'start'
  if (rule.kind === 'serving') return true
  // A follower of 3.4 logs nothing after the start of its sync, so that message counts as serving.
  // If the version is unknown, a run that logs no protocol phases is assumed to be 3.4.
  return version === undefined ? !logsPhases : version.startsWith('3.4.')
}

/** A ".." is kept, because the directory before it may be a symbolic link. */
function resolvePaths(facts: Facts, workingDirectory: string): void {
  for (const key of ['config', 'dataDir', 'dataLogDir'] as const) {
    const path = facts[key]
    if (path === undefined || path.startsWith('/')) continue
    const parts = `${workingDirectory}/${path}`.split('/').filter((part) => part !== '' && part !== '.')
    facts[key] = `/${parts.join('/')}`
  }
}
