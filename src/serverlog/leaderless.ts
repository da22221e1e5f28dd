/*
 * Finds the periods without a leader.
 *
 * A server logs nothing when it is stopped or killed, and one member can look for a leader while the others have one.
 * A period therefore counts only if it ends with a new leader, or if no member shows that it is still serving.
 */
import type { History, Member, MemberEvent } from './members.ts'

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

const OUT_OF_QUORUM = /^(?:election-stalled|join-failed|leader-lost|not-serving|peer-|quorum-lost)/

/** Events before `since` are ignored. */
export function leaderlessPeriods({ events, members }: History, since: number): readonly LeaderlessPeriod[] {
  const periods: LeaderlessPeriod[] = []
  const absent = new Map<Member, Absence>()
  const states = new Map<Member, MemberEvent>()
  let leader: Member | undefined
  let lastEnd = since
  const serving = (): Member[] =>
    [...states.values()].flatMap(({ kind, member }) => (kind === 'serving' ? [member] : []))
  const period = (to: number): LeaderlessPeriod | undefined => {
    const recent = [...absent.values()].filter(({ event }) => event.time >= lastEnd)
    const drops = recent.filter(({ hasDropped }) => hasDropped).map(({ event }) => event.time)
    const starts =
      drops.length > 0
        ? drops.filter((time) => time >= Math.max(...drops) - SAME_LOSS_MS)
        : recent.map(({ event }) => event.time)
    return starts.length === 0
      ? undefined
      : { from: Math.min(...starts), to, witnesses: [...absent.values()].map(({ event }) => event) }
  }
  // A log that begins after the last election shows no state, but would show the loss of the leader.
  const isContradicted = ({ from, to }: LeaderlessPeriod): boolean =>
    members.some(
      (member) =>
        !states.has(member) &&
        member.states[0]?.kind !== 'start' &&
        member.lastTime > from + STILL_RUNNING_MS &&
        !member.events.some(({ kind, time, until }) => until >= from && !(time > to) && OUT_OF_QUORUM.test(kind)),
    )
  for (const event of events) {
    const { kind, member, time } = event
    if (!(time >= since) || event.run.isStandalone) continue
    const before = states.get(member)?.kind
    if (kind === 'looking' && !absent.has(member)) {
      absent.set(member, { event, hasDropped: before !== 'start' })
    } else if (kind === 'start' || kind === 'start-failed' || kind === 'exited') {
      absent.delete(member)
    } else if (kind === 'serving') {
      const isNewLeader = before === 'leading'
      if (isNewLeader || (leader === undefined && serving().length === 0)) {
        const endedPeriod = period(time)
        if (endedPeriod !== undefined && (isNewLeader || !isContradicted(endedPeriod))) periods.push(endedPeriod)
        lastEnd = time + 1
      }
      if (isNewLeader) leader = member
      absent.delete(member)
    } else if (!/^(looking|leading|following|observing)$/.test(kind)) {
      continue
    }
    if (member === leader && kind !== 'serving') leader = undefined
    states.set(member, event)
  }
  const open = period(Number.NaN)
  const isStillLooking = [...absent.keys()].some((member) => states.get(member)!.kind === 'looking')
  // A healthy member can be silent while another one fails to join it.
  const hasDropped = [...absent.values()].some((absence) => absence.hasDropped)
  const hasStopped = ({ id, lastTime }: Member): boolean =>
    hasDropped || events.some(({ peer, until }) => peer === id && until > lastTime)
  const hasLeader =
    open === undefined ||
    isContradicted(open) ||
    serving().some((member) => member.lastTime > open.from + STILL_RUNNING_MS || !hasStopped(member))
  return hasLeader || !isStillLooking ? periods : [...periods, open]
}
