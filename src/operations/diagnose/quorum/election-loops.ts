/*
 * Findings for members that repeat elections. A round is one election, and a loop is a series of rounds of one member.
 * The loops of all members that belong to one incident share a finding.
 */

import type { History, Member, MemberEvent } from '../../../serverlog/members.ts'
import { runsOf } from '../../../support/group.ts'
import { recoveryOfAll, servingAfter } from '../incidents/later-states.ts'
import { incidentsOf } from '../incidents/recency.ts'
import { namesOf, type Problem } from '../problem.ts'
import { waitsOf } from './waits.ts'

/** More elections than this in one wait for a leader are a loop. */
const FAILED_ROUNDS = 3
/** This many elections, each within ROUND_GAP_MS of the last, are a loop even if the member served in between. */
const FREQUENT_ROUNDS = 8
const ROUND_GAP_MS = 60_000

type Rounds = readonly MemberEvent[]

export function electionLoops({ members }: History): readonly Problem[] {
  const loops = members.flatMap(loopsOf)
  const rounds = loops.flat().sort((a, b) => a.order - b.order)
  return incidentsOf(rounds, servingAfter).map((incident) => loopProblem(incident, loops))
}

function loopsOf(member: Member): readonly Rounds[] {
  const failedWaits = waitsOf(member).filter(({ rounds }) => rounds.length > FAILED_ROUNDS)
  return failedWaits.length > 0 ? failedWaits.map(({ rounds }) => rounds) : frequentElections(member)
}

/** The long series of elections that follow each other closely within one process. */
function frequentElections({ states }: Member): MemberEvent[][] {
  const roundsAndStarts = states.filter(({ kind }) => kind === 'looking' || kind === 'start')
  const continuesSeries = (previous: MemberEvent, event: MemberEvent): boolean =>
    previous.kind === 'looking' && event.kind === 'looking' && event.time - previous.time <= ROUND_GAP_MS
  return runsOf(roundsAndStarts, continuesSeries).filter(({ length }) => length >= FREQUENT_ROUNDS)
}

function loopProblem(incident: Rounds, loops: readonly Rounds[]): Problem {
  const recovery = recoveryOfAll(incident)
  const incidentRounds = new Set(incident)
  const loopLengths = loops.map((loop) => loop.filter((round) => incidentRounds.has(round)).length)
  return {
    code: 'diagnose.election-loop',
    severity: recovery ? 'warning' : 'error',
    message: `${namesOf(incident)} went through up to ${Math.max(...loopLengths)} elections in a row without keeping a role`,
    events: incident,
    shown: eventToQuote(incident),
    recovery,
  }
}

/** Prefers a record that says why the first member could not keep its role. */
function eventToQuote(incident: Rounds): MemberEvent {
  const firstRound = incident[0]!
  const lastRound = incident.at(-1)!
  const events = firstRound.member.events.filter(({ order }) => order > firstRound.order && order < lastRound.order)
  return (
    events.find(({ kind }) => kind === 'join-failed') ?? events.find(({ kind }) => kind === 'leader-lost') ?? firstRound
  )
}
