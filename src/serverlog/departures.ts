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
const UNCONFIRMED = 0
type Confirmation = typeof LEFT_LEADER | typeof UNCONFIRMED

function isSameExit(time: number, otherTime: number): boolean {
  return Math.abs(time - otherTime) <= SAME_EXIT_MS
}

export class Departures {
  /** The time of the last membership change, which closes the election connections and can remove the peer. */
  reconfiguredAt = Number.NEGATIVE_INFINITY
  /** Keyed by the ids of the member and its peer. */
  private readonly latestDepartures = new Map<string, LogEvent>()
  /** The address of each follower's connection to the leader. */
  private readonly followers = new Map<number, string>()
  /** The servers that connected to the leader without being in its configuration. */
  private readonly outsiders = new Set<number>()
  /** The timeouts of a leader that do not name their follower yet. */
  private timeouts: LogEvent[] = []
  private lastElectionDisconnect: LogEvent | undefined
  private unknownFollowerDroppedAt = Number.NaN

  events(): readonly LogEvent[] {
    return [...this.latestDepartures.values()]
  }

  clear(): void {
    this.latestDepartures.clear()
  }

  /** The leader logs the address of the follower after a timeout, and its id whenever it joins. */
  awaitFollower(timeout: LogEvent): void {
    const pendingTimeouts = this.timeouts.filter(({ peer }) => peer === undefined)
    this.timeouts = [...pendingTimeouts.slice(-MAX_MEMBERS), timeout]
  }

  /** The capture groups of the rule, in rules/lifecycle.ts, show which message the record is. */
  accept(run: Run, match: Match): void {
    const { time, groups = {} } = match
    const { broken, dropped, droppedId, reconfigured, outsider, learner, observer, subject } = groups
    if (broken !== undefined) {
      const confirmation = isSameExit(time, this.unknownFollowerDroppedAt) ? LEFT_LEADER : UNCONFIRMED
      this.lastElectionDisconnect = this.add(run, match, Number(broken), confirmation)
    } else if (dropped !== undefined) {
      this.followerDropped(run, match, dropped, droppedId)
    } else if (reconfigured !== undefined) {
      if (time > this.reconfiguredAt) this.reconfiguredAt = time
    } else if (outsider !== undefined) {
      if (this.outsiders.size < MAX_MEMBERS) this.outsiders.add(Number(outsider))
    } else if (learner !== undefined && this.followers.size < MAX_MEMBERS) {
      this.learnerJoined(Number(subject), learner, { isObserver: observer !== undefined })
    }
  }

  private followerDropped(run: Run, match: Match, address: string, loggedId: string | undefined): void {
    const { time } = match
    const [follower] = [...this.followers].find(([, followerAddress]) => followerAddress === address) ?? []
    const timeout = this.timeouts.find((event) => {
      const isStale = time - event.time > SAME_EXIT_MS
      return event.subject === undefined && !isStale
    })
    if (timeout !== undefined) {
      timeout.subject = detachedCopy(addressText(address))
      timeout.peer = loggedId === undefined ? follower : Number(loggedId)
    }
    if (follower !== undefined) {
      this.add(run, match, follower, LEFT_LEADER)
      return
    }

    // An unknown follower is identified by the election connection that closes at the same time.
    this.unknownFollowerDroppedAt = time
    const { lastElectionDisconnect } = this
    if (lastElectionDisconnect !== undefined && isSameExit(time, lastElectionDisconnect.time)) {
      lastElectionDisconnect.value = LEFT_LEADER
    }
  }

  private learnerJoined(id: number, learner: string, { isObserver }: { isObserver: boolean }): void {
    this.outsiders.delete(id)
    // A follower returns from another port, so only its host is compared. A loopback host could be any member.
    const host = LOOPBACK.test(learner) ? undefined : addressText(learner).replace(/\d+$/, '')
    for (const timeout of this.timeouts) {
      if (host && timeout.subject?.startsWith(host)) timeout.peer ??= id
    }
    // Observers are not tracked, because they also disconnect from the leader to switch to an observer master.
    if (!isObserver) this.followers.set(id, detachedCopy(learner))
  }

  private add(run: Run, match: Match, peer: number, confirmation: Confirmation): LogEvent | undefined {
    const key = `${run.id} ${peer}`
    const previous = this.latestDepartures.get(key)
    if (this.outsiders.has(peer) || (previous === undefined && this.latestDepartures.size >= MAX_MEMBERS)) {
      return undefined
    }
    if (previous?.value === LEFT_LEADER && isSameExit(match.time, previous.time)) return previous
    const details = { code: 'diagnose.peer-unreachable', peer, value: confirmation }
    const event = newEvent(run, 'peer-unreachable', match, details)
    this.latestDepartures.set(key, event)
    return event
  }
}
