/* Findings for a quorum port that is blocked while the election port is open. */

import type { History, MemberEvent } from '../../../serverlog/members.ts'
import { listText } from '../../../support/plural.ts'
import { nextLastingService, recoveryOfAll, servingAfter } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import { mayBeAtMost } from '../incidents/unknown-times.ts'
import { lastTime, namesOf, type Problem } from '../problem.ts'
import { JOINING_MS } from './waits.ts'

/** A follower tries its leader several times. These words mark a late attempt, a timeout or the final failure. */
const RETRIES_EXHAUSTED = /Failed connect|exceeded|tries=[3-9]|timed out/

const MAX_ADDRESSES = 3

/**
 * Finds followers that elect a leader but cannot connect to it. One failed attempt is normal if the leader has just
 * stopped. The resulting election loops become part of this problem, and the other loops are returned unchanged.
 */
export function withBlockedQuorumPorts({ events }: History, loops: readonly Problem[]): readonly Problem[] {
  const blockedPorts: Problem[] = []
  const otherLoops = new Set(loops)
  for (const failures of incidentsOf(persistentJoinFailures(events), servingAfter)) {
    const loop = [...otherLoops].findLast((candidate) => overlapsFailures(candidate, failures))
    const problem = blockedQuorumPort(failures, loop)
    if (loop !== undefined) {
      // A loop that continues after the port has opened has another cause, and is reported instead.
      const loopOutlastsFailures = problem.recovery !== undefined && loop.recovery === undefined
      if (loopOutlastsFailures) continue
      otherLoops.delete(loop)
    }
    blockedPorts.push(problem)
  }
  return [...blockedPorts, ...otherLoops]
}

/** The failed connections to a leader that span several elections, or after which the member never served again. */
function persistentJoinFailures(events: readonly MemberEvent[]): readonly MemberEvent[] {
  const attempts = events
    .filter(({ kind, subject }) => kind === 'join-failed' && subject)
    .filter(({ text, member }) => RETRIES_EXHAUSTED.test(text) || member.states.length === 0)
  // An outage is identified by the service that ends it or, if none does, by its member.
  const byOutage = Map.groupBy(attempts, (event) => nextLastingService(event) ?? event.member)
  return [...byOutage.values()]
    .filter(isPersistent)
    .flat()
    .sort((a, b) => a.order - b.order)
}

function isPersistent(attempts: readonly MemberEvent[]): boolean {
  const first = attempts[0]!
  const last = attempts.at(-1)!
  const spansElection = first.member.states.some(
    ({ kind, order }) => kind === 'looking' && order > first.order && order < last.order,
  )
  return spansElection || nextLastingService(first) === undefined
}

function overlapsFailures({ events, recovery }: Problem, failures: readonly MemberEvent[]): boolean {
  const endedEarlier = recovery !== undefined && recovery.time < failures[0]!.time
  return !endedEarlier && mayBeAtMost(events[0]!.time, lastTime(failures) + JOINING_MS)
}

function blockedQuorumPort(failures: readonly MemberEvent[], loop: Problem | undefined): Problem {
  const shown = failures.at(-1)!
  const recovery = recoveryOfAll(failures)
  const addresses = [...new Set(failures.map(({ subject }) => subject!))].slice(-MAX_ADDRESSES)
  const isRefused = failures.some(({ text }) => /refused/.test(text))
  let reason = ''
  if (isRefused) reason = ' (connection refused)'
  else if (failures.some(({ text }) => /timed out/i.test(text))) reason = ' (timed out)'
  const advice = isRefused
    ? ', compare the server.N entries, and check in the log of the leader that it listens on this address'
    : ' in the firewall or network policy'
  const loopClause = loop ? `; ${loop.message}` : ''

  return {
    code: 'diagnose.election-loop',
    variant: 'quorum-port',
    severity: recovery ? 'warning' : 'error',
    message: `${namesOf(failures)} could not connect to the quorum port of the leader at ${listText(addresses)}${reason}${loopClause}`,
    remedy: `Votes arrive, so the election port is open. Allow the quorum port between all members${advice}.`,
    events: [...failures, ...(loop?.events ?? [])].sort((a, b) => a.order - b.order),
    shown,
    recovery,
  }
}
