/* The faults of a running member that a single log message identifies. */
import { EXPIRY_BURST_MS } from '../../serverlog/faults.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import type { EventKind } from '../../serverlog/rules/rule.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { isOccasionalProbe, probeText } from './probes.ts'
import {
  lastTime,
  listText,
  namesOf,
  occurrences,
  type Problem,
  type Recovery,
  recoveredAt,
  recoveryOfAll,
  restartAfter,
  secondsText,
  seriesOf,
  servingAfter,
  statesAfter,
} from './problem.ts'
import { incidentsOf, MAX_PAUSE_MS, QUIET_MS, rhythmOf } from './recency.ts'
import { adviceText, START_FAILURES } from './start-failures.ts'
import { rootCauseText } from './unexplained.ts'
import { ELECTION_MS } from './waits.ts'

interface Fault {
  /** Completes a sentence that starts with the members. `worst` is the event with the largest value. */
  readonly describe: (worst: MemberEvent, all: readonly MemberEvent[]) => string
  /**
   * The evidence that the fault ended, if any: serving after a restart, a snapshot sync or the last occurrence. A fault
   * that the process may survive also ends with lasting service, which for `rejoin` must be in a new role.
   */
  readonly endsWith?: 'restart' | 'service' | 'rejoin' | 'resync' | 'serving'
  /** The severity to use if the logs do not show that the fault ended. */
  readonly severity?: Severity
  /** The minimum value that triggers a finding. */
  readonly threshold?: number
}

const MASS_EXPIRY_SESSIONS = 10
const HARMLESS: ReadonlySet<string> = new Set(['diagnose.admin-port-in-use', 'diagnose.foreign-protocol'])
/** The records of one fault are at most this far apart. */
const SAME_FAULT_MS = 60_000
const BRIEF_LAG = { transactions: 1000, refusals: 2 }
const durationText = (ms: number): string => (ms > 0 ? ` for up to ${secondsText(ms)}` : '')

const FAULTS: Readonly<Partial<Record<EventKind, Fault>>> = {
  'disk-full': { describe: () => 'could not write to a full disk', endsWith: 'service', severity: 'error' },
  'out-of-memory': { describe: () => 'ran out of memory', endsWith: 'rejoin', severity: 'error' },
  'open-files': { describe: () => 'ran out of file descriptors', endsWith: 'service', severity: 'error' },
  'fatal-error': {
    describe: ({ text }) => `lost a thread or crashed: ${rootCauseText(text)}`,
    endsWith: 'rejoin',
    severity: 'error',
  },
  'port-in-use': {
    describe: () => 'could not listen on a port that is in use',
    endsWith: 'restart',
    severity: 'error',
  },
  'bind-failed': { describe: () => 'could not listen on one of its addresses', endsWith: 'serving', severity: 'error' },
  'foreign-protocol': { describe: (_, all) => probeText(all) },
  'data-error': {
    describe: ({ code }) => DATA_ERRORS[code!] ?? `failed because ${START_FAILURES[code!]}`,
    endsWith: 'rejoin',
  },
  'digest-mismatch': {
    describe: (event) =>
      isStaleSnapshotDigest(event)
        ? 'loaded a snapshot whose digest differs from the tree, but reported no transaction whose digest does'
        : 'found that the data tree does not match the digests in the transactions',
    endsWith: 'resync',
    severity: 'error',
  },
  'slow-fsync': {
    describe: ({ value }) => `waited${durationText(value)} for an fsync of the transaction log`,
    endsWith: 'serving',
  },
  'jvm-pause': { describe: ({ value }) => `paused${durationText(value)} in the JVM or its host`, endsWith: 'serving' },
  'sync-timeout': { describe: () => 'timed out waiting for another member', endsWith: 'serving' },
  'leader-epoch-behind': {
    describe: () => 'refused a leader whose epoch is lower than the accepted one',
    endsWith: 'serving',
    severity: 'error',
  },
  'oversized-packet': {
    describe: ({ value }) => `rejected a packet of ${value} bytes, which exceeds jute.maxbuffer`,
    endsWith: 'serving',
  },
  'connection-limit': { describe: () => 'refused connections above the connection limit' },
  'client-mismatch': { describe: () => 'rejected requests that it does not support' },
  'client-ahead': { describe: () => 'refused a client that has seen a higher zxid' },
  'tls-failure': { describe: () => 'had TLS failures' },
  'sasl-failure': { describe: () => 'had SASL authentication failures' },
  'ticket-expiry': { describe: () => 'stopped renewing its Kerberos ticket', endsWith: 'restart' },
  'session-expired': {
    describe: ({ value }) => `expired ${value} sessions within ${EXPIRY_BURST_MS / 1000} s`,
    threshold: MASS_EXPIRY_SESSIONS,
  },
}

const DATA_ERRORS: Readonly<Record<string, string>> = {
  'data.snapshot-failed': 'could not load a snapshot and skipped it',
  'data.unreadable': 'could not read a data file',
  'data.not-writable': 'could not write to a data directory',
}

export function runtimeFaults(history: History): readonly Problem[] {
  const { members } = history
  const isFault = ({ kind, value }: MemberEvent): boolean => kind in FAULTS && !(value < (FAULTS[kind]!.threshold ?? 0))
  const keyOf = (event: MemberEvent): string =>
    `${event.kind} ${event.code} ${event.advice?.phrase} ${isStaleSnapshotDigest(event)}`
  // A leader keeps its role when it drops a follower, so that incident ends when the follower serves again.
  const endOf = (event: MemberEvent): Recovery | undefined => {
    const follower = peerOf(event, members)
    return recoveryAfter(event) ?? (follower && recoveryAfter({ ...event, member: follower }))
  }

  const incidents = [...groupBy(withoutVague(history.events.filter(isFault)), keyOf).values()].flatMap((all) => {
    if (!recurs(all[0]!) || all[0]!.kind === 'foreign-protocol') return incidentsOf(all, endOf)
    const endOrPause = (event: MemberEvent): Recovery => endOf(event) ?? { text: '', time: event.until + MAX_PAUSE_MS }
    return incidentsOf(all, endOrPause, rhythmOf(all)?.since)
  })
  return incidents
    .filter((events) => !isOccasionalProbe(events))
    .map((events) => faultProblem(events, recoveryOfAll(events, endOf), history))
}

function peerOf({ peer }: MemberEvent, members: readonly Member[]): Member | undefined {
  return members.find(({ id }) => id === peer)
}

function faultProblem(events: readonly MemberEvent[], recovery: Recovery | undefined, history: History): Problem {
  const { kind, code, advice } = events[0]!
  const worst = events.reduce((max, event) => (event.value > max.value ? event : max))
  const blamesLeader = /leader-silent|joining/.test(advice?.variant ?? '')
  const suspect = blamesLeader ? leaderAt(history.members, worst) : peerOf(worst, history.members)
  const description = adviceText(worst) ?? FAULTS[kind]!.describe(worst, events)
  const message = `${namesOf(events)} ${description}${otherSide(events, suspect, history)}`
  const severity = severityOf(events, worst, recovery)
  return { code: code!, severity, message, events, shown: worst, recovery, suspect, recurs: recurs(worst) }
}

function severityOf(events: readonly MemberEvent[], worst: MemberEvent, recovery: Recovery | undefined): Severity {
  const { kind, code, advice } = events[0]!
  const isHarmless =
    HARMLESS.has(code!) || advice?.variant === 'feature-probe' || isBriefLag(events) || isStaleSnapshotDigest(worst)
  if (isHarmless) return 'info'
  if (recovery !== undefined) return code === 'diagnose.peer-unresolved' ? 'info' : 'warning'
  const isFatal = kind === 'data-error' && code !== 'data.snapshot-failed' && code !== 'data.unreadable'
  return isFatal ? 'error' : (FAULTS[kind]!.severity ?? 'warning')
}

/** Names the member or the clients to examine, which the message itself does not show. */
function otherSide(events: readonly MemberEvent[], suspect: Member | undefined, history: History): string {
  const { kind, advice, time } = events[0]!
  const sentence = (sides: readonly MemberEvent[], what: string): string => {
    const names = sides.flatMap(({ peer, subject }) =>
      peer === undefined ? (subject?.replace(/:\d+$/, '') ?? []) : `server ${peer}`,
    )
    return names.length === 0 ? '' : `: ${listText([...new Set(names)].slice(-3))} ${what}`
  }
  if (advice?.variant === 'follower-silent') return sentence(events, 'did not answer')
  if (kind === 'sync-timeout') {
    return suspect ? `: ${suspect.name} was leading` : sentence(events.slice(-1), 'was leading')
  }
  if (kind !== 'session-expired') return ''
  const end = lastTime(events) + QUIET_MS
  const returns = history.events.filter(
    (event) => event.kind === 'session-invalid' && !(event.until < time || event.time > end),
  )
  return sentence(returns, 'then tried to resume an expired session')
}

function recurs({ kind }: MemberEvent): boolean {
  const { severity, endsWith } = FAULTS[kind]!
  return severity === undefined && (endsWith ?? 'serving') === 'serving'
}

function leaderAt(members: readonly Member[], { time, member }: MemberEvent): Member | undefined {
  const elections = members.flatMap(
    ({ states }) => states.findLast((state) => state.kind === 'leading' && state.time < time) ?? [],
  )
  const followed = member.states.findLast((state) => /following|observing/.test(state.kind) && state.time < time)
  // The user may have passed only the log of an earlier leader.
  const same = elections.find((state) => Math.abs(state.time - (followed?.time ?? Number.NaN)) < ELECTION_MS)
  const witnessed = elections.find(({ member: { states }, run }) => {
    const role = states.findLast((state) => state.kind !== 'serving' && state.time < time)
    return role?.kind === 'leading' && run.lastTime > time
  })
  return (same ?? witnessed)?.member
}

function recoveryAfter(event: MemberEvent): Recovery | undefined {
  const { endsWith } = FAULTS[event.kind]!
  // A member that kept its role had nothing to recover from.
  if (recurs(event) && (statesAfter(event)[0]?.time ?? 0) - event.until > QUIET_MS && wasServing(event)) {
    return undefined
  }
  if (endsWith === 'restart') return restartAfter(event)
  if (endsWith === 'service' || endsWith === 'rejoin') return restartAfter(event) ?? survival(event, endsWith)
  if (endsWith === 'resync') {
    const sync = event.member.events.find(({ kind, order }) => kind === 'syncing' && order > event.order)
    return sync && servingAfter(sync)
  }
  // A member that restarted and served has opened its ports, however briefly it kept its role.
  return endsWith && (servingAfter(event) ?? (event.kind === 'bind-failed' ? restartAfter(event) : undefined))
}

/** A member rejoins even on a full disk, so only service that lasts shows that the fault is over. */
function survival(event: MemberEvent, endsWith: 'service' | 'rejoin'): Recovery | undefined {
  // A skipped snapshot stays damaged, and the start that skips it joins anyway.
  if (event.kind === 'data-error' && event.code !== 'data.not-writable') return undefined
  const { member, kind, order, until } = event
  const later = statesAfter(event)
  const relapse = member.events.find((other) => other.kind === kind && other.order > order)
  const end = relapse?.time ?? member.lastTime
  const lasts = (from: number, next: MemberEvent | undefined): boolean =>
    Math.min(next?.time ?? end, end) - from > QUIET_MS
  if (endsWith === 'service' && wasServing(event) && lasts(until, later[0])) return recoveredAt('last logged', until)
  const rejoined = later.find((state, i) => i > 0 && state.kind === 'serving' && lasts(state.time, later[i + 1]))
  return rejoined && recoveredAt('serving again', rejoined.time)
}

/**
 * A snapshot that was written during a transaction has a stale digest, which the next start logs once. If the tree itself
 * is wrong, the next transaction fails its digest too, and the process logs that with another message.
 */
function isStaleSnapshotDigest(event: MemberEvent): boolean {
  const { kind, member, run } = event
  if (kind !== 'digest-mismatch' || wasServing(event)) return false
  const ofProcess = member.events.filter((other) => other.run === run)
  const mismatches = ofProcess.filter((other) => other.kind === kind)
  const isStartLogged = ofProcess.some((other) => other.kind === 'start')
  return isStartLogged && occurrences(mismatches) === 1 && !event.text.includes('First digest mismatch on txn')
}

function wasServing({ member, order }: MemberEvent): boolean {
  return (member.states.findLast((state) => state.order < order)?.kind ?? 'serving') === 'serving'
}

/** One fault produces several records, and only some of them include the reason. */
function withoutVague(events: readonly MemberEvent[]): readonly MemberEvent[] {
  const topicOf = ({ kind }: MemberEvent): string => (kind === 'port-in-use' ? 'bind-failed' : kind)
  const isVague = ({ kind, advice }: MemberEvent): boolean =>
    kind === 'bind-failed'
      ? (advice?.variant.endsWith('-port') ?? true)
      : kind === 'tls-failure' && advice === undefined
  const explained = groupBy(events, (event) =>
    isVague(event) || event.code === 'diagnose.admin-port-in-use' ? undefined : topicOf(event),
  )
  const isExplained = (event: MemberEvent): boolean =>
    explained
      .get(topicOf(event))
      ?.some(
        ({ run, time, until }) =>
          run.stream === event.run.stream && !(event.time < time - SAME_FAULT_MS || event.time > until + SAME_FAULT_MS),
      ) ?? false
  return events.filter((event) => !isVague(event) || !isExplained(event))
}

/** A client that moves to another member can briefly be a few transactions ahead of it. */
function isBriefLag(events: readonly MemberEvent[]): boolean {
  const isMinorLag = ({ kind, member, value }: MemberEvent): boolean =>
    kind === 'client-ahead' && member.role === 'quorum' && value > 0 && value < BRIEF_LAG.transactions
  return (
    events.every(isMinorLag) &&
    seriesOf(events, MAX_PAUSE_MS).every((series) => occurrences(series) <= BRIEF_LAG.refusals)
  )
}
