/* Reassesses the problems in the logs by the present state of the ensemble. */

import type { MemberEvent } from '../../../serverlog/members.ts'
import { mayBeFromZkops } from '../detectors/probes.ts'
import { rhythmOf } from '../detectors/rhythm.ts'
import { isBareEnd } from '../finding-roles.ts'
import { areServing, type Ids, type LiveState, mayBe } from '../live/present.ts'
import { asSecondInstance, atTime, isSecondInstance, lastOfEachMember, lastTime, type Problem } from '../problem.ts'
import { isLatestOfLoop, recoveryOfAll, restartAfter, statesAfter } from './later-states.ts'
import { QUIET_MS, RETRY_MS } from './recency.ts'

const WAIT_FOR_PEERS = new Set(['diagnose.no-leader', 'diagnose.peer-unreachable', 'diagnose.peer-unresolved'])
const DEAD_THREAD = new Set(['diagnose.fatal-error', 'diagnose.out-of-memory'])
const REFUSED_CLIENT = new Set(['diagnose.client-ahead', 'diagnose.connection-limit'])
const ENDS_WITH_PROCESS = new Set([
  'diagnose.log-flood',
  'diagnose.sasl',
  'diagnose.tls',
  'diagnose.unknown-error',
  'diagnose.unknown-warning',
])

/** A simulated start finds these faults, except for a record that exceeds only the server's own jute.maxbuffer. */
const DAMAGED_FILES = /^log\.(?!length)|^data\.(?:epoch-|no-snapshot|no-valid-snapshot|snapshot-)/

/** The default maxSessionTimeout, and the time to start serving. */
const EXPIRY_DELAY_MS = 60_000
/** Faults that count as resolved once the affected members are serving. */
const OUTAGE = new Set([
  'data.other-id',
  'diagnose.election-loop',
  'diagnose.isolated',
  'diagnose.leader-epoch-behind',
  'diagnose.no-leader',
  'diagnose.peer-unreachable',
  'diagnose.peer-unresolved',
  'diagnose.sync-timeout',
])

/** Whether the hosts of all these members were examined, and do not show the fault. */
function isRuledOut({ code, shown }: Problem, present: LiveState, ids: Ids): boolean {
  const members = present.members.filter((member) => mayBe(member, ids, present))
  // The free space says nothing about a quota.
  const isVisible = members.length > 0 && !shown.text.includes('quota exceeded')
  // `obstacles` is undefined for a host that was not examined, which rules nothing out.
  return isVisible && members.every(({ obstacles }) => obstacles?.includes(code) === false)
}

/** Whether a fault is over if its members are serving now. */
function endsWithService(problem: Problem, present: LiveState, ids: Ids): boolean {
  const { code, events, stopsStart, variant } = problem
  // Members whose election port is blocked keep serving until the next election.
  if (variant === 'blocked') return false
  if (stopsStart || events[0]!.kind === 'exited' || OUTAGE.has(code)) return true
  if (code === 'data.not-writable' || code === 'data.unreadable') return isRuledOut(problem, present, ids)
  // A new role replaces the threads that died.
  if (DEAD_THREAD.has(code)) return lastOfEachMember(events).every(hasRejoined)
  // The server needed a file descriptor to answer.
  return code === 'diagnose.open-files'
}

/**
 * Whether a fault that is logged on every occurrence has stopped. Refusals have stopped if no client has tried again.
 * An error has stopped if its process was restarted, and a flood of warnings also if every member serves. This can be
 * decided only if the logs reach up to the health check, and the fault is not periodic.
 */
function hasCeased({ code, recurs, events, shown }: Problem, present: LiveState, ids: Ids): boolean {
  if (!recurs || !present.endsLogs || rhythmOf(events)) return false
  if (REFUSED_CLIENT.has(code)) return Date.parse(present.at) - lastTime(events) > RETRY_MS
  if (!areServing(present, ids)) return false
  if (shown.kind === 'session-expired') return followsOutage(events.at(-1)!)
  if (!ENDS_WITH_PROCESS.has(code)) return false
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

/** Each check by zkops can add such a record. It is no fault of a server, and has kept no member out if all serve. */
function mayBeOwnProbe({ events }: Problem, { members }: LiveState): boolean {
  return events.every(mayBeFromZkops) && members.every(({ condition }) => condition === 'serving')
}

/** Why the host shows that an exit or a failed start does not explain the present, if it does so. */
function endedRunText({ code, shown, events, stopsStart }: Problem, present: LiveState, ids: Ids): string | undefined {
  const members = present.members.filter((candidate) => mayBe(candidate, ids, present))
  const lastEvent = events.at(-1)!
  const isEndOfRun = stopsStart || lastEvent.kind === 'exited'
  if (members.length !== 1 || !isEndOfRun || areServing(present, ids)) return undefined

  const { startedAtMs, wasStopped, hasIntactFiles, loopsOnStartFault } = members[0]!
  if (hasIntactFiles && DAMAGED_FILES.test(code)) return `its files were intact${atTime(Date.parse(present.at))}`
  if (stopsStart && !isBareEnd({ variant: shown.advice?.variant ?? '' })) return undefined
  const wasKilled = shown.advice?.variant === 'killed'
  // The stop script of some releases uses SIGKILL.
  if (wasKilled && wasStopped) return 'its unit was stopped on request'
  if (wasKilled && loopsOnStartFault) return 'started again'
  const hasStartedAgain = startedAtMs > lastEvent.time && !isLatestOfLoop(lastEvent)
  return hasStartedAgain ? `started again${atTime(startedAtMs)}` : undefined
}

/** Marks a fault as recovered if the present state of all members that it concerns rules it out. */
export function withLiveRecovery(problem: Problem, present: LiveState | undefined): Problem {
  const { code, events, recovery, shown, peer = shown.peer } = problem
  if (present === undefined || recovery !== undefined) return problem
  const concerned = [...new Set(events.map(({ member }) => member.id)), ...(peer === undefined ? [] : [peer])]

  // The logs are collected after the check, so they can show a later crash. Much later times are in another zone.
  const afterCheckMs = lastTime(events) - Date.parse(present.at)
  const wasLoggedAfterCheck = present.endsLogs && !OUTAGE.has(code) && afterCheckMs > 0 && afterCheckMs < QUIET_MS
  if (wasLoggedAfterCheck) return problem

  const when = atTime(Date.parse(present.at))
  if (code === 'data.disk-full' && isRuledOut(problem, present, concerned)) {
    return { ...problem, severity: 'warning', recovery: { text: `the disk had space${when}`, time: Number.NaN } }
  }
  const endOfRun = endedRunText(problem, present, concerned)
  if (endOfRun !== undefined)
    return { ...problem, severity: 'warning', recovery: { text: endOfRun, time: Number.NaN, mayBeDown: true } }
  if (mayBeOwnProbe(problem, present)) return { ...problem, severity: 'info' }
  if (hasCeased(problem, present, concerned)) return { ...problem, hasCeased: true }
  if (!areServing(present, concerned) || !endsWithService(problem, present, concerned)) return problem
  if (present.endsLogs && isSecondInstance(shown)) return asSecondInstance(problem)
  const text = `the health check found ${concerned.length > 1 ? 'these members' : 'it'} serving${when}`
  return { ...problem, severity: severityOnceServing(problem), recovery: { text, time: Number.NaN } }
}

/** A shared fault no longer belongs to a member whose present state rules it out, so another one is quoted. */
export function withRemainingMembers(problem: Problem, present: LiveState | undefined): Problem {
  const { events, shown, sharedBy, recovery } = problem
  if (sharedBy === undefined || recovery !== undefined || present === undefined) return problem
  const remaining = lastOfEachMember(events).filter((last) => {
    const ownPart = { ...problem, shown: last, events: events.filter(({ member }) => member === last.member) }
    return sharedBy.includes(last.member) && withLiveRecovery(ownPart, present).recovery === undefined
  })
  const members = remaining.map(({ member }) => member)
  return { ...problem, sharedBy: members, shown: members.includes(shown.member) ? shown : (remaining[0] ?? shown) }
}

function severityOnceServing({ code, severity, events }: Problem): Problem['severity'] {
  // With INFO lines, the waits of an ordinary start or restart would not have been reported at all.
  const isOrdinary =
    WAIT_FOR_PEERS.has(code) && (severity !== 'error' || events.every(({ member }) => member.states.length === 0))
  return isOrdinary || severity === 'info' ? 'info' : 'warning'
}
