/* Reassesses the problems in the logs by the present state of the ensemble. */

import type { MemberEvent } from '../../serverlog/members.ts'
import { recoveryOfAll, restartAfter, statesAfter } from './later-states.ts'
import { areServing, type Ids, type LiveState, mayBe } from './present.ts'
import { asSecondInstance, atTime, isSecondInstance, lastOfEachMember, lastTime, type Problem } from './problem.ts'
import { QUIET_MS, RETRY_MS, rhythmOf } from './recency.ts'

const WAIT_FOR_PEERS = /peer-un|no-leader/
const DEAD_THREAD = /out-of-memory|fatal-error/
const REFUSED_CLIENT = /connection-limit|client-ahead/
const ENDS_WITH_PROCESS = /unknown-|log-flood|tls|sasl/

/** The default maxSessionTimeout, and the time to start serving. */
const EXPIRY_DELAY_MS = 60_000
/** Faults that count as resolved once the affected members are serving. */
const OUTAGE = /peer-un|no-leader|election-loop|isolated|sync-timeout|leader-epoch-behind|other-id/

/** Whether the hosts of all these members were examined, and do not show the fault. */
function isRuledOut({ code, shown }: Problem, present: LiveState, ids: Ids): boolean {
  const members = present.members.filter((member) => mayBe(member, ids, present))
  // The free space says nothing about a quota.
  const isVisible = members.length > 0 && !shown.text.includes('quota exceeded')
  return isVisible && members.every(({ obstacles }) => obstacles?.includes(code) === false)
}

/** Whether a fault is over if its members are serving now. */
function endsWithService(problem: Problem, present: LiveState, ids: Ids): boolean {
  const { code, events, stopsStart, variant } = problem
  // Members whose election port is blocked keep serving until the next election.
  if (variant === 'blocked') return false
  if (stopsStart || events[0]!.kind === 'exited' || OUTAGE.test(code)) return true
  if (code === 'data.not-writable') return isRuledOut(problem, present, ids)
  // A new role replaces the threads that died.
  if (DEAD_THREAD.test(code)) return lastOfEachMember(events).every(hasRejoined)
  // The server needed a file descriptor to answer.
  return code === 'diagnose.open-files'
}

/**
 * Refusals end when no client tries again, an error with the process that logged it, and a flood of routine warnings when
 * no member is missing.
 */
function hasCeased({ code, recurs, events, shown }: Problem, present: LiveState, ids: Ids): boolean {
  if (!recurs || !present.endsLogs || rhythmOf(events)) return false
  if (REFUSED_CLIENT.test(code)) return Date.parse(present.at) - lastTime(events) > RETRY_MS
  if (!areServing(present, ids)) return false
  if (shown.kind === 'session-expired') return followsOutage(events.at(-1)!)
  if (!ENDS_WITH_PROCESS.test(code)) return false
  if (shown.kind === 'flood' && present.members.every(({ condition }) => condition === 'serving')) return true
  return recoveryOfAll(events, restartAfter) !== undefined
}

/** The sessions of clients that gave up during an outage expire one timeout after the service has returned. */
function followsOutage({ member, order, until }: MemberEvent): boolean {
  const began = member.states.findLast((state) => state.order < order && state.kind !== 'serving')
  return began !== undefined && until - began.time <= EXPIRY_DELAY_MS
}

function hasRejoined(event: MemberEvent): boolean {
  return statesAfter(event).some(({ kind }) => kind === 'looking')
}

/** Marks a fault as recovered if the present state of all members that it concerns rules it out. */
export function withLiveRecovery(problem: Problem, present: LiveState | undefined): Problem {
  const { code, events, recovery, shown, peer = shown.peer } = problem
  if (present === undefined || recovery !== undefined) return problem
  const concerned = [...new Set(events.map(({ member }) => member.id)), ...(peer === undefined ? [] : [peer])]

  // The logs are collected after the check, so they can show a later crash. Much later times are in another zone.
  const afterCheckMs = lastTime(events) - Date.parse(present.at)
  const isLater = present.endsLogs && !OUTAGE.test(code) && afterCheckMs > 0 && afterCheckMs < QUIET_MS
  if (isLater) return problem

  const when = atTime(Date.parse(present.at))
  if (code === 'data.disk-full' && isRuledOut(problem, present, concerned)) {
    return { ...problem, severity: 'warning', recovery: { text: `the disk had space${when}`, time: Number.NaN } }
  }
  if (hasCeased(problem, present, concerned)) return { ...problem, hasCeased: true }
  if (!areServing(present, concerned) || !endsWithService(problem, present, concerned)) return problem
  if (present.endsLogs && isSecondInstance(shown)) return asSecondInstance(problem)
  const text = `the health check found ${concerned.length > 1 ? 'these members' : 'it'} serving${when}`
  return { ...problem, severity: severityOnceServing(problem), recovery: { text, time: Number.NaN } }
}

function severityOnceServing({ code, severity, events }: Problem): Problem['severity'] {
  // With INFO lines, the waits of an ordinary start or restart would not have been reported at all.
  const isOrdinary =
    WAIT_FOR_PEERS.test(code) && (severity !== 'error' || events.every(({ member }) => member.states.length === 0))
  return isOrdinary || severity === 'info' ? 'info' : 'warning'
}
