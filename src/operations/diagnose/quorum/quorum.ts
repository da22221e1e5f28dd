/*
 * Findings for members that are outside a quorum when the logs end: they have failed to take their role, are syncing,
 * or have no leader.
 */

import type { LeaderlessPeriod } from '../../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { MAX_PAUSE_MS } from '../detectors/rhythm.ts'
import { rootCauseText } from '../detectors/unexplained.ts'
import { nextLastingService, statesAfter } from '../incidents/later-states.ts'
import { mayBeAtLeast, mayBeAtMost } from '../incidents/unknown-times.ts'
import { conditionsOf } from '../live/present.ts'
import { atTime, namesOf, type Problem, secondsText } from '../problem.ts'
import type { Present } from '../result.ts'
import { lastsUntilLogEnd, SHUTDOWN_MS } from './missing-peers.ts'
import { MAX_SILENCE_MS } from './peer-activity.ts'
import { ELECTION_MS, RESTART_MS, waitsOf } from './waits.ts'

const SIGNS_OF_NO_LEADER = /quorum-lost|election-stalled|not-serving/

/** Finds members that failed to take their role after an election, if the logs end too early to show a loop. */
export function failedJoins({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, events }): Problem[] => {
    const shown = events.findLast(({ kind, subject }) => kind === 'join-failed' && subject === undefined)
    if (shown === undefined || nextLastingService(shown) !== undefined) return []
    const message = `${name} failed to take its role after an election: ${rootCauseText(shown.text)}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown }]
  })
}

/** Finds the members that are still receiving a snapshot. */
export function snapshotTransfers(history: History, present: Present | undefined): readonly Problem[] {
  return history.members.flatMap(({ id, name, events }): Problem[] => {
    const shown = events.findLast(({ kind }) => kind === 'syncing')
    if (shown === undefined || !isStillSyncing(id, shown, history, present)) return []

    const since = atTime(shown.time).replace('at', 'since')
    const message = `${name} has been receiving a snapshot from the leader${since}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown, peer: id ?? undefined }]
  })
}

function isStillSyncing(
  id: number | null,
  syncStart: MemberEvent,
  { departures, end }: History,
  present: Present | undefined,
): boolean {
  if (statesAfter(syncStart).length > 0) return false
  const wasSeenLeaving = departures.some(({ peer, time }) => peer === id && time > syncStart.time + ELECTION_MS)
  if (wasSeenLeaving) return false

  const conditions = conditionsOf(present, [id]).filter((condition) => condition !== 'unknown')
  if (conditions.length > 0) return conditions.includes('cut-off') || conditions.includes('no-leader')
  // The logs alone show a transfer only for a plausible duration.
  const ageMs = end - syncStart.time
  return ageMs >= RESTART_MS && ageMs < MAX_PAUSE_MS
}

export function missingLeader({ members, end }: History, periods: readonly LeaderlessPeriod[]): readonly Problem[] {
  const isLeaderless = periods.some(lastsUntilLogEnd)
  const events = members.flatMap((member) => signOfNoLeader(member, end, isLeaderless))
  if (events.length === 0) return []
  events.sort((a, b) => a.order - b.order)
  const waitedMs = events[0]!.member.lastTime - events[0]!.time
  const message = `${namesOf(events)} had no leader when the logs end${waitedMs > 0 ? `, after ${secondsText(waitedMs)}` : ''}`
  return [{ code: 'diagnose.no-leader', severity: 'error', message, events, shown: events[0]! }]
}

/** The event since which a member has been without a leader, if that still holds at the `end` of the logs. */
function signOfNoLeader(member: Member, end: number, isLeaderless: boolean): MemberEvent[] {
  if (member.states.length === 0) {
    return member.events.filter(({ kind }) => SIGNS_OF_NO_LEADER.test(kind)).slice(-1)
  }
  const wait = waitsOf(member).at(-1)
  if (wait === undefined || wait.end !== undefined || member.states.at(-1)!.kind !== 'looking') return []
  const waitedMs = member.lastTime - wait.rounds[0]!.time
  // The log of a member that was stopped in the LOOKING state is no evidence for the time after that.
  const isCurrent = mayBeAtMost(end - member.lastTime, MAX_SILENCE_MS)
  return isCurrent && mayBeAtLeast(waitedMs, toleratedWaitMs(isLeaderless, wait.hasServed)) ? [wait.rounds[0]!] : []
}

/** How long a member may wait for a leader before that is reported. */
function toleratedWaitMs(isLeaderless: boolean, hasServed: boolean | undefined): number {
  if (!isLeaderless) return RESTART_MS
  // A member that has served may just be the last one in a shutdown of the ensemble.
  return hasServed ? SHUTDOWN_MS : 0
}
