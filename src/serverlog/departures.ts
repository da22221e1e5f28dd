/*
 * Records the last time that each peer closed its connections. Members dial a peer only during an election, so these
 * records are the only sign in a serving quorum's logs that a follower has stopped.
 */
import { addressText, LOOPBACK } from './address.ts'
import { type LogEvent, newEvent, type Run } from './events.ts'
import { detachedCopy, type Match } from './evidence.ts'
import { MAX_MEMBERS } from './runs.ts'

/** When a process exits, its election and quorum connections close within this time of each other. */
const SAME_EXIT_MS = 2000
/** The `value` of a departure that the leader confirms. An election connection alone can also be closed by a proxy. */
export const LEFT_LEADER = 1

export class Departures {
  /** The time of the last membership change, which closes the election connections and can remove the peer. */
  reconfiguredAt = Number.NEGATIVE_INFINITY
  /** Keyed by the ids of the member and its peer. */
  private readonly latest = new Map<string, LogEvent>()
  /** The address of each follower's connection to the leader. */
  private readonly followers = new Map<number, string>()
  private readonly outsiders = new Set<number>()
  /** The timeouts of a leader that do not name their follower yet. */
  private timeouts: LogEvent[] = []
  private lastBroken: LogEvent | undefined
  private droppedAt = Number.NaN

  events(): readonly LogEvent[] {
    return [...this.latest.values()]
  }

  clear(): void {
    this.latest.clear()
  }

  /** The leader logs the address of the follower after a timeout, and its id whenever it joins. */
  awaitFollower(timeout: LogEvent): void {
    this.timeouts = [...this.timeouts.filter(({ peer }) => peer === undefined).slice(-MAX_MEMBERS), timeout]
  }

  accept(run: Run, match: Match): void {
    const { time, groups = {} } = match
    const { broken, dropped, droppedId, reconfigured, outsider, learner, observer, subject } = groups
    if (broken !== undefined) {
      this.lastBroken = this.add(run, match, Number(broken), Math.abs(time - this.droppedAt) <= SAME_EXIT_MS)
    } else if (dropped !== undefined) {
      const [follower] = [...this.followers].find(([, address]) => address === dropped) ?? []
      const timeout = this.timeouts.find((one) => one.subject === undefined && !(time - one.time > SAME_EXIT_MS))
      const peer = droppedId === undefined ? follower : Number(droppedId)
      if (timeout !== undefined) Object.assign(timeout, { subject: detachedCopy(addressText(dropped)), peer })
      if (follower !== undefined) return void this.add(run, match, follower, true)
      this.droppedAt = time
      const { lastBroken } = this
      if (lastBroken !== undefined && Math.abs(time - lastBroken.time) <= SAME_EXIT_MS) lastBroken.value = LEFT_LEADER
    } else if (reconfigured !== undefined) {
      if (time > this.reconfiguredAt) this.reconfiguredAt = time
    } else if (outsider !== undefined) {
      if (this.outsiders.size < MAX_MEMBERS) this.outsiders.add(Number(outsider))
    } else if (learner !== undefined && this.followers.size < MAX_MEMBERS) {
      this.outsiders.delete(Number(subject))
      const host = LOOPBACK.test(learner) ? undefined : addressText(learner).replace(/\d+$/, '')
      for (const timeout of this.timeouts) {
        if (host && timeout.subject?.startsWith(host)) timeout.peer ??= Number(subject)
      }
      // Observers are not tracked, because they also disconnect from the leader to switch to an observer master.
      if (observer === undefined) this.followers.set(Number(subject), detachedCopy(learner))
    }
  }

  private add(run: Run, match: Match, peer: number, isConfirmed: boolean): LogEvent | undefined {
    const key = `${run.id} ${peer}`
    const previous = this.latest.get(key)
    if (this.outsiders.has(peer) || (previous === undefined && this.latest.size >= MAX_MEMBERS)) return undefined
    if (previous?.value === LEFT_LEADER && Math.abs(match.time - previous.time) <= SAME_EXIT_MS) return previous
    const details = { code: 'diagnose.peer-unreachable', peer, value: isConfirmed ? LEFT_LEADER : 0 }
    const event = newEvent(run, 'peer-unreachable', match, details)
    this.latest.set(key, event)
    return event
  }
}
