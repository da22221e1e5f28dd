/*
 * Orders problems from root causes to symptoms. The level of a problem is the position of its code in a fixed table.
 * Its depth is that level, adjusted for the circumstances: for example, a fault that stops a start is never deeper
 * than other start failures.
 */

import type { Problem } from '../problem.ts'

/** Ordered from causes to symptoms. Unlisted data faults have the same level as a failed start. */
const LEVELS: readonly (readonly string[])[] = [
  ['data.disk-full', 'diagnose.out-of-memory', 'diagnose.open-files', 'diagnose.thread-limit', 'diagnose.duplicate-id'],
  ['diagnose.port-in-use', 'diagnose.bind-failed'],
  ['data.digest-mismatch', 'data.snapshot-failed', 'diagnose.fatal-error'],
  ['diagnose.jvm-pause'],
  ['diagnose.slow-fsync'],
  ['diagnose.leader-epoch-behind', 'diagnose.oversized-packet', 'diagnose.tls', 'diagnose.sasl'],
  ['diagnose.loopback-bind', 'diagnose.server-lists-differ'],
  ['diagnose.unknown-error'],
  ['diagnose.isolated'],
  ['diagnose.sync-timeout'],
  ['diagnose.peer-unresolved'],
  ['diagnose.election-loop'],
  ['diagnose.peer-unreachable', 'diagnose.syncing'],
  ['diagnose.no-leader'],
  ['diagnose.client-ahead', 'diagnose.client-mismatch', 'diagnose.connection-limit', 'diagnose.admin-port-in-use'],
  ['diagnose.session-expiry', 'diagnose.client-on-election-port'],
  ['diagnose.log-flood', 'diagnose.foreign-protocol', 'diagnose.unknown-warning'],
]

const levelOfCode = (code: string): number => LEVELS.findIndex((codes) => codes.includes(code))

export const LEVEL = {
  resources: levelOfCode('data.disk-full'),
  start: levelOfCode('diagnose.bind-failed'),
  /** The faults of this level may concern either clients or peers. */
  connection: levelOfCode('diagnose.tls'),
}

/** Places a problem between two levels. */
const HALF_LEVEL = 0.5

const FIRST_CLIENT_LEVEL = LEVELS.length

/** The levels of client faults, from causes to symptoms. A fault without a category is a cause. */
const CLIENT_CATEGORIES = [undefined, 'transient', 'result', 'ordinary']

/** Words in a log message that show that the connection was between members. */
const QUORUM_TRAFFIC =
  /leader|learner|channel to|election|challenge|quorum|server addr|handling connection|while connecting|while listening/i

export function levelOf({ code }: Problem): number {
  const level = levelOfCode(code)
  return level === -1 ? LEVEL.start : level
}

/** A problem can cause only problems of a greater depth. The faults of clients follow those of all servers. */
export function depthOf(problem: Problem): number {
  const { clientFault, kind } = problem.shown
  if (clientFault !== undefined) return FIRST_CLIENT_LEVEL + CLIENT_CATEGORIES.indexOf(clientFault.category)

  if (isRejection(problem)) {
    // Only the side that rejects a certificate logs the reason, so the rejected side comes just after it.
    const levelOfReason = affectsQuorum(problem) ? levelOf(problem) : FIRST_CLIENT_LEVEL
    return levelOfReason + HALF_LEVEL
  }
  const isStartFailure = problem.stopsStart || kind === 'bind-failed'
  return isStartFailure ? Math.min(LEVEL.start, levelOf(problem)) : levelOf(problem)
}

/** Whether the other side of a TLS connection rejected the certificate of this side. */
export function isRejection({ shown }: Problem): boolean {
  return shown.advice?.variant === 'rejected'
}

/** A failure between a client and a member does not disturb the quorum. */
export function affectsQuorum(problem: Problem): boolean {
  return (
    levelOf(problem) !== LEVEL.connection ||
    problem.stopsStart === true ||
    problem.events.some(({ text }) => QUORUM_TRAFFIC.test(text))
  )
}
