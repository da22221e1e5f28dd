/* The kinds of faults that a running member logs, with their descriptions and the evidence of their end. */

import { EXPIRY_BURST_MS } from '../../../serverlog/faults.ts'
import type { MemberEvent } from '../../../serverlog/members.ts'
import type { EventKind } from '../../../serverlog/rules/rule.ts'
import type { Severity } from '../../../support/finding.ts'
import { occurrences, secondsText } from '../problem.ts'
import { probeText } from './probes.ts'
import { START_FAILURES } from './start-failures.ts'
import { rootCauseText } from './unexplained.ts'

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

const durationText = (ms: number): string => (ms > 0 ? ` for up to ${secondsText(ms)}` : '')

export const FAULTS: Readonly<Partial<Record<EventKind, Fault>>> = {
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

/** Whether the member survives the fault, and logs it again at each occurrence. */
export function recurs({ kind }: MemberEvent): boolean {
  const { severity, endsWith } = FAULTS[kind]!
  return severity === undefined && (endsWith ?? 'serving') === 'serving'
}

/**
 * A snapshot that was written during a transaction has a stale digest, which the next start logs once. If the tree itself
 * is wrong, the next transaction fails its digest too, and the process logs that with another message.
 */
export function isStaleSnapshotDigest(event: MemberEvent): boolean {
  const { kind, member, run } = event
  if (kind !== 'digest-mismatch' || wasServing(event)) return false
  const ofProcess = member.events.filter((other) => other.run === run)
  const mismatches = ofProcess.filter((other) => other.kind === kind)
  const isStartLogged = ofProcess.some((other) => other.kind === 'start')
  return isStartLogged && occurrences(mismatches) === 1 && !event.text.includes('First digest mismatch on txn')
}

export function wasServing({ member, order }: MemberEvent): boolean {
  return (member.states.findLast((state) => state.order < order)?.kind ?? 'serving') === 'serving'
}
