/* Findings for members that have not joined a quorum: they repeat elections, are syncing, or have no leader. */

import type { LeaderlessPeriod } from '../../serverlog/leaderless.ts'
import type { History, Member, MemberEvent } from '../../serverlog/members.ts'
import { nextLastingService, recoveryOfAll, servingAfter, statesAfter } from './later-states.ts'
import { lastsUntilLogEnd, MAX_SILENCE_MS, SHUTDOWN_MS } from './missing-peers.ts'
import { conditionsOf } from './present.ts'
import { atTime, namesOf, type Problem, secondsText } from './problem.ts'
import { incidentsOf, MAX_PAUSE_MS } from './recency.ts'
import type { Present } from './result.ts'
import { rootCauseText } from './unexplained.ts'
import { mayBeAtLeast, mayBeAtMost } from './unknown-times.ts'
import { ELECTION_MS, RESTART_MS, waitsOf } from './waits.ts'

const SIGNS_OF_NO_LEADER = /quorum-lost|election-stalled|not-serving/

/** More elections than this in one wait for a leader are a loop. */
const FAILED_ROUNDS = 3
/** This many elections, each within ROUND_GAP_MS of the last, are a loop even if the member served in between. */
const FREQUENT_ROUNDS = 8
const ROUND_GAP_MS = 60_000

export function electionLoops({ members }: History): readonly Problem[] {
  const loops = members.flatMap((member) => {
    const failedWaits = waitsOf(member).filter(({ rounds }) => rounds.length > FAILED_ROUNDS)
    return failedWaits.length > 0 ? failedWaits.map(({ rounds }) => rounds) : frequentElections(member)
  })
  const rounds = loops.flat().sort((a, b) => a.order - b.order)
  return incidentsOf(rounds, servingAfter).map((events): Problem => {
    const recovery = recoveryOfAll(events)
    const reasons = events[0]!.member.events.filter(
      ({ order }) => order > events[0]!.order && order < events.at(-1)!.order,
    )
    const shown =
      reasons.find(({ kind }) => kind === 'join-failed') ??
      reasons.find(({ kind }) => kind === 'leader-lost') ??
      events[0]!
    const incidentRounds = new Set(events)
    const longest = Math.max(...loops.map((loop) => loop.filter((round) => incidentRounds.has(round)).length))
    return {
      code: 'diagnose.election-loop',
      severity: recovery ? 'warning' : 'error',
      message: `${namesOf(events)} went through up to ${longest} elections in a row without keeping a role`,
      events,
      shown,
      recovery,
    }
  })
}

/** Finds members that failed to take their role after an election, if the logs end too early to show a loop. */
export function failedJoins({ members }: History): readonly Problem[] {
  return members.flatMap(({ name, events }): Problem[] => {
    const shown = events.findLast(({ kind, subject }) => kind === 'join-failed' && subject === undefined)
    if (shown === undefined || nextLastingService(shown) !== undefined) return []
    const message = `${name} failed to take its role after an election: ${rootCauseText(shown.text)}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown }]
  })
}

/** The long series of elections that follow each other closely within one process. */
function frequentElections({ states }: Member): MemberEvent[][] {
  const series: MemberEvent[][] = []
  let previousRound: MemberEvent | undefined
  for (const event of states) {
    if (event.kind === 'start') previousRound = undefined
    if (event.kind !== 'looking') continue

    const continuesSeries = previousRound !== undefined && event.time - previousRound.time <= ROUND_GAP_MS
    if (continuesSeries) series.at(-1)!.push(event)
    else series.push([event])
    previousRound = event
  }
  return series.filter(({ length }) => length >= FREQUENT_ROUNDS)
}

/** Finds the members that are still receiving a snapshot. The logs alone show that only for a plausible duration. */
export function snapshotTransfers(history: History, present: Present | undefined): readonly Problem[] {
  const { members, departures, end } = history
  return members.flatMap(({ id, name, events }): Problem[] => {
    const shown = events.findLast(({ kind }) => kind === 'syncing')
    if (shown === undefined || statesAfter(shown).length > 0) return []
    // A peer saw the member leave after the transfer began.
    if (departures.some(({ peer, time }) => peer === id && time > shown.time + ELECTION_MS)) return []
    const conditions = conditionsOf(present, [id]).filter((condition) => condition !== 'unknown')
    const isWaiting = conditions.includes('cut-off') || conditions.includes('no-leader')
    const ageMs = end - shown.time
    const isUnderWay = conditions.length > 0 ? isWaiting : ageMs >= RESTART_MS && ageMs < MAX_PAUSE_MS
    if (!isUnderWay) return []

    const since = atTime(shown.time).replace('at', 'since')
    const peer = id ?? undefined
    const message = `${name} has been receiving a snapshot from the leader${since}`
    return [{ code: shown.code!, severity: 'warning', message, events: [shown], shown, peer }]
  })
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
