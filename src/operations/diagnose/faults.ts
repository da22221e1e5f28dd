/* The faults of a running member that a single log message identifies. */
import { EXPIRY_BURST_MS } from '../../serverlog/faults.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import type { EventKind } from '../../serverlog/rules/rule.ts'
import type { Severity } from '../../support/finding.ts'
import { groupBy } from '../../support/group.ts'
import { incidentsOf } from './incidents.ts'
import { isOccasionalProbe, probeText } from './probes.ts'
import {
  lastOfEachMember,
  namesOf,
  occurrences,
  type Problem,
  type Recovery,
  restartAfter,
  secondsText,
  servingAfter,
  statesAfter,
} from './problem.ts'
import { MAX_PAUSE_MS, QUIET_MS } from './recency.ts'
import { adviceText, START_FAILURES } from './start-failures.ts'
import { rootCauseText } from './unexplained.ts'
import { ELECTION_MS } from './waits.ts'

interface Fault {
  /** Completes a sentence that starts with the members. `worst` is the event with the largest value. */
  readonly describe: (worst: MemberEvent, all: readonly MemberEvent[]) => string
  /** The evidence that the fault ended: serving after a restart, serving after the last occurrence, or none. */
  readonly endsWith?: 'restart' | 'serving'
  /** The severity to use if the logs do not show that the fault ended. */
  readonly severity?: Severity
  /** The minimum value that triggers a finding. */
  readonly threshold?: number
}

const MASS_EXPIRY_SESSIONS = 10
const HARMLESS: ReadonlySet<string> = new Set(['diagnose.admin-port-in-use', 'diagnose.foreign-protocol'])
const BRIEF_LAG = { transactions: 1000, refusals: 2 }
const durationText = (ms: number): string => (ms > 0 ? ` for up to ${secondsText(ms)}` : '')

const FAULTS: Readonly<Partial<Record<EventKind, Fault>>> = {
  'disk-full': { describe: () => 'could not write to a full disk', endsWith: 'restart', severity: 'error' },
  'out-of-memory': { describe: () => 'ran out of memory', endsWith: 'restart', severity: 'error' },
  'open-files': { describe: () => 'ran out of file descriptors', endsWith: 'restart', severity: 'error' },
  'fatal-error': {
    describe: ({ text }) => `lost a thread or crashed: ${rootCauseText(text)}`,
    endsWith: 'restart',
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
    endsWith: 'restart',
  },
  'digest-mismatch': {
    describe: () => 'found that the data tree does not match the digests in the transactions',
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

export function runtimeFaults({ events, members }: History): readonly Problem[] {
  const faults = withoutVague(events.filter(({ kind }) => FAULTS[kind] !== undefined))
  const keyOf = ({ kind, code, advice }: MemberEvent): string => `${kind} ${code} ${advice?.phrase}`
  const incidents = [...groupBy(faults, keyOf).values()].flatMap((all) => incidentsOf(all, endAfter))
  return incidents.flatMap((all): Problem[] => {
    const { kind, code, advice } = all[0]!
    const { describe, severity = 'warning', threshold = 0 } = FAULTS[kind]!
    const events = all.filter(({ value }) => !(value < threshold))
    if (events.length === 0 || isOccasionalProbe(events)) return []
    const worst = events.reduce((max, event) => (event.value > max.value ? event : max))
    const ends = lastOfEachMember(events).map(recoveryAfter)
    const recovery = ends.includes(undefined) ? undefined : ends.sort((a, b) => a!.time - b!.time).at(-1)
    const suspect = /leader-silent|joining/.test(advice?.variant ?? '') ? leaderAt(members, worst) : undefined
    const message = `${namesOf(events)} ${adviceText(worst) ?? describe(worst, events)}${suspect ? `: ${suspect.name} was leading` : ''}`
    const isFatal = kind === 'data-error' && code !== 'data.snapshot-failed' && code !== 'data.unreadable'
    const grade =
      HARMLESS.has(code!) ||
      advice?.variant === 'feature-probe' ||
      isBriefLag(events) ||
      (recovery !== undefined && code === 'diagnose.peer-unresolved')
        ? 'info'
        : recovery !== undefined
          ? 'warning'
          : isFatal
            ? 'error'
            : severity
    return [{ code: code!, severity: grade, message, events, shown: worst, recovery, suspect, recurs: recurs(worst) }]
  })
}

function recurs({ kind }: MemberEvent): boolean {
  const { severity, endsWith } = FAULTS[kind]!
  return severity === undefined && endsWith !== 'restart'
}

function endAfter(event: MemberEvent): Recovery | undefined {
  const isPaused = recurs(event) && event.kind !== 'foreign-protocol'
  return recoveryAfter(event) ?? (isPaused ? { text: '', time: event.until + MAX_PAUSE_MS } : undefined)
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
  if (recurs(event) && (statesAfter(event)[0]?.time ?? 0) - event.until > QUIET_MS && wasServing(event))
    return undefined
  if (endsWith === 'restart') return restartAfter(event)
  // A member that restarted and served has opened its ports, however briefly it kept its role.
  return endsWith && (servingAfter(event) ?? (event.kind === 'bind-failed' ? restartAfter(event) : undefined))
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
          run.stream === event.run.stream && !(event.time < time - 60_000 || event.time > until + 60_000),
      ) ?? false
  return events.filter((event) => !isVague(event) || !isExplained(event))
}

/** A client that moves to another member can briefly be a few transactions ahead of it. */
function isBriefLag(events: readonly MemberEvent[]): boolean {
  const isMinorLag = ({ kind, member, value }: MemberEvent): boolean =>
    kind === 'client-ahead' && member.role === 'quorum' && value > 0 && value < BRIEF_LAG.transactions
  return occurrences(events) <= BRIEF_LAG.refusals && events.every(isMinorLag)
}
