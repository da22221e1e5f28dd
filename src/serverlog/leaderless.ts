/*
 * Finds the periods without a leader.
 *
 * A server logs nothing when it is stopped or killed, and one member can look for a leader while the others have one.
 * A period therefore counts only if it ends with a new leader, or if no member shows that it is still serving.
 */

import { isState } from './events.ts'
import type { History, Member, MemberEvent } from './members.ts'
import type { EventKind } from './rules/rule.ts'

export interface LeaderlessPeriod {
  readonly from: number
  /** NaN if the logs end first. */
  readonly to: number
  /** The first event of each member that was looking for a leader. */
  readonly witnesses: readonly MemberEvent[]
}

interface Absence {
  readonly event: MemberEvent
  /** True if the member was serving before the election, and false if it had just started. */
  readonly hasDropped: boolean
}

/** Members notice the loss of a leader within this time of each other. */
const SAME_LOSS_MS = 10_000
/** A member counts as still running if it logs anything this long after another member lost its leader. */
const STILL_RUNNING_MS = 1000

/** The symptoms that a member may log while it is not part of a quorum. */
const OUT_OF_QUORUM: ReadonlySet<EventKind> = new Set([
  'election-stalled',
  'join-failed',
  'leader-lost',
  'not-serving',
  'peer-unreachable',
  'peer-unresolved',
  'quorum-lost',
])

/** Events before `since` are ignored. */
export function leaderlessPeriods(history: History, since: number): readonly LeaderlessPeriod[] {
  const leadership = new Leadership(history, since)
  for (const event of history.events) {
    if (event.time >= since && !event.run.isStandalone) leadership.accept(event)
  }
  const { endedPeriods } = leadership
  const openPeriod = leadership.openPeriod()
  return openPeriod === undefined ? endedPeriods : [...endedPeriods, openPeriod]
}

/** Follows the state changes of all members in the order of time. */
class Leadership {
  readonly endedPeriods: LeaderlessPeriod[] = []
  private readonly history: History
  /** The members that have begun an election and do not serve yet. */
  private readonly absences = new Map<Member, Absence>()
  private readonly states = new Map<Member, EventKind>()
  private leader: Member | undefined
  /** Just after service last resumed. An election that began earlier cannot start another period. */
  private earliestNextStart: number

  constructor(history: History, since: number) {
    this.history = history
    this.earliestNextStart = since
  }

  accept(event: MemberEvent): void {
    const { kind, member, time } = event
    if (!isState(kind)) return

    const previousState = this.states.get(member)
    if (kind === 'looking' && !this.absences.has(member)) {
      this.absences.set(member, { event, hasDropped: previousState !== 'start' })
    } else if (kind === 'start' || kind === 'start-failed' || kind === 'exited') {
      this.absences.delete(member)
    } else if (kind === 'serving') {
      this.startServing(member, time, previousState)
    }
    if (member === this.leader && kind !== 'serving') this.leader = undefined
    this.states.set(member, kind)
  }

  /** The period that lasts until the end of the logs, if there is one. */
  openPeriod(): LeaderlessPeriod | undefined {
    const period = this.periodUntil(Number.NaN)
    const isStillLooking = [...this.absences.keys()].some((member) => this.states.get(member) === 'looking')
    if (period === undefined || !isStillLooking || this.isContradicted(period)) return undefined

    // A healthy member can be silent while another one fails to join it. Silence therefore means a stop only if a
    // member has lost its leader, or if the silent member was reported as a faulty peer after its own last line.
    const hasDropped = [...this.absences.values()].some((absence) => absence.hasDropped)
    const hasStopped = ({ id, lastTime }: Member): boolean =>
      hasDropped || this.history.events.some(({ peer, until }) => peer === id && until > lastTime)
    const stillServes = (member: Member): boolean =>
      member.lastTime > period.from + STILL_RUNNING_MS || !hasStopped(member)
    return this.servingMembers().some(stillServes) ? undefined : period
  }

  /**
   * Ends the current period if this member shows that there is a leader again. A new leader proves that there was none
   * before. A follower may only have rejoined, so its period counts only if no other log contradicts it.
   */
  private startServing(member: Member, time: number, previousState: EventKind | undefined): void {
    const isNewLeader = previousState === 'leading'
    const isFirstToServe = this.leader === undefined && this.servingMembers().length === 0
    if (isNewLeader || isFirstToServe) {
      const period = this.periodUntil(time)
      if (period !== undefined && (isNewLeader || !this.isContradicted(period))) this.endedPeriods.push(period)
      this.earliestNextStart = time + 1
    }
    if (isNewLeader) this.leader = member
    this.absences.delete(member)
  }

  private servingMembers(): Member[] {
    return [...this.states.keys()].filter((member) => this.states.get(member) === 'serving')
  }

  /** A period begins with the latest loss of a leader or, if no member had one, with the first election. */
  private periodUntil(to: number): LeaderlessPeriod | undefined {
    const absences = [...this.absences.values()]
    const recentAbsences = absences.filter(({ event }) => event.time >= this.earliestNextStart)
    if (recentAbsences.length === 0) return undefined

    const drops = recentAbsences.filter(({ hasDropped }) => hasDropped).map(({ event }) => event.time)
    const latestDrops = drops.filter((time) => time >= Math.max(...drops) - SAME_LOSS_MS)
    const starts = drops.length > 0 ? latestDrops : recentAbsences.map(({ event }) => event.time)
    return { from: Math.min(...starts), to, witnesses: absences.map(({ event }) => event) }
  }

  /**
   * Whether a member seems to have kept serving during the period. A log that begins after the last election shows no
   * state, so its member counts as serving if it keeps logging and does not report the loss of the leader.
   */
  private isContradicted({ from, to }: LeaderlessPeriod): boolean {
    const showsLoss = ({ kind, time, until }: MemberEvent): boolean => {
      // For a period without an end, `to` is NaN and no event is after it.
      const isAfterPeriod = time > to
      return until >= from && !isAfterPeriod && OUT_OF_QUORUM.has(kind)
    }
    return this.history.members.some((member) => {
      const showsNoState = !this.states.has(member) && member.states[0]?.kind !== 'start'
      return showsNoState && member.lastTime > from + STILL_RUNNING_MS && !member.events.some(showsLoss)
    })
  }
}
