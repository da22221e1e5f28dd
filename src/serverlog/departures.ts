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
      this.followerDropped(run, match, dropped, droppedId)
    } else if (reconfigured !== undefined) {
      if (time > this.reconfiguredAt) this.reconfiguredAt = time
    } else if (outsider !== undefined) {
      if (this.outsiders.size < MAX_MEMBERS) this.outsiders.add(Number(outsider))
    } else if (learner !== undefined && this.followers.size < MAX_MEMBERS) {
      this.learnerJoined(Number(subject), learner, observer !== undefined)
    }
  }

  private followerDropped(run: Run, match: Match, address: string, loggedId: string | undefined): void {
    const { time } = match
    const [follower] = [...this.followers].find(([, known]) => known === address) ?? []
    const timeout = this.timeouts.find((event) => event.subject === undefined && !(time - event.time > SAME_EXIT_MS))
    if (timeout !== undefined) {
      timeout.subject = detachedCopy(addressText(address))
      timeout.peer = loggedId === undefined ? follower : Number(loggedId)
    }
    if (follower !== undefined) {
      this.add(run, match, follower, true)
      return
    }

    // An unknown follower is identified by the election connection that closes at the same time.
    this.droppedAt = time
    const { lastBroken } = this
    if (lastBroken !== undefined && Math.abs(time - lastBroken.time) <= SAME_EXIT_MS) lastBroken.value = LEFT_LEADER
  }

  private learnerJoined(id: number, learner: string, isObserver: boolean): void {
    this.outsiders.delete(id)
    const host = LOOPBACK.test(learner) ? undefined : addressText(learner).replace(/\d+$/, '')
    for (const timeout of this.timeouts) {
      if (host && timeout.subject?.startsWith(host)) timeout.peer ??= id
    }
    // Observers are not tracked, because they also disconnect from the leader to switch to an observer master.
    if (!isObserver) this.followers.set(id, detachedCopy(learner))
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
