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
  /** The departure for the last closed election connection, which the leader may still confirm. */
  private lastElectionDisconnect: LogEvent | undefined
  /** When the leader last dropped a follower with an unknown address. The initial NaN matches no time. */
  private unknownFollowerDroppedAt = Number.NaN

  events(): readonly LogEvent[] {
    return [...this.latestDepartures.values()]
  }

  clear(): void {
    this.latestDepartures.clear()
  }

  /**
   * Keeps a leader's timeout event until later records identify its follower. The leader logs the follower's address
   * after the timeout, and the follower's id whenever it joins.
   */
  awaitFollower(timeout: LogEvent): void {
    const pendingTimeouts = this.timeouts.filter(({ peer }) => peer === undefined)
    this.timeouts = [...pendingTimeouts.slice(-MAX_MEMBERS), timeout]
  }

  /** The capture groups of the rule, in rules/lifecycle.ts, show which message the record is. */
  accept(run: Run, match: Match): void {
    const { time, groups = {} } = match
    const {
      broken: disconnectedPeerId,
      dropped: droppedAddress,
      droppedId,
      reconfigured,
      outsider: outsiderId,
      learner: learnerAddress,
      observer,
      subject: learnerId,
    } = groups
    if (disconnectedPeerId !== undefined) {
      // "Connection broken for id N": an election connection has closed.
      const confirmation = isSameExit(time, this.unknownFollowerDroppedAt) ? LEFT_LEADER : UNCONFIRMED
      this.lastElectionDisconnect = this.add(run, match, Number(disconnectedPeerId), confirmation)
    } else if (droppedAddress !== undefined) {
      this.followerDropped(run, match, droppedAddress, droppedId)
    } else if (reconfigured !== undefined) {
      if (time > this.reconfiguredAt) this.reconfiguredAt = time
    } else if (outsiderId !== undefined) {
      if (this.outsiders.size < MAX_MEMBERS) this.outsiders.add(Number(outsiderId))
    } else if (learnerAddress !== undefined && this.followers.size < MAX_MEMBERS) {
      this.learnerJoined(Number(learnerId), learnerAddress, { isObserver: observer !== undefined })
    }
  }

  /**
   * Handles the leader's GOODBYE record: names the follower in a recent timeout event, and records its departure. Only
   * ZooKeeper 3.10 and later provide `loggedId`.
   */
  private followerDropped(run: Run, match: Match, address: string, loggedId: string | undefined): void {
    const { time } = match
    const [followerId] = [...this.followers].find(([, followerAddress]) => followerAddress === address) ?? []
    const timeout = this.timeouts.find((event) => {
      const isStale = time - event.time > SAME_EXIT_MS
      return event.subject === undefined && !isStale
    })
    if (timeout !== undefined) {
      timeout.subject = detachedCopy(addressText(address))
      timeout.peer = loggedId === undefined ? followerId : Number(loggedId)
    }
    if (followerId !== undefined) {
      this.add(run, match, followerId, LEFT_LEADER)
      return
    }

    // An unknown follower is identified by the election connection that closes at the same time.
    this.unknownFollowerDroppedAt = time
    const { lastElectionDisconnect } = this
    if (lastElectionDisconnect !== undefined && isSameExit(time, lastElectionDisconnect.time)) {
      lastElectionDisconnect.value = LEFT_LEADER
    }
  }

  private learnerJoined(id: number, learnerAddress: string, { isObserver }: { isObserver: boolean }): void {
    // The server is in the leader's configuration now, so its departures count again.
    this.outsiders.delete(id)
    // A follower returns from another port, so only its host is compared. A loopback host could be any member.
    const hostPrefix = LOOPBACK.test(learnerAddress) ? undefined : addressText(learnerAddress).replace(/\d+$/, '')
    for (const timeout of this.timeouts) {
      if (hostPrefix && timeout.subject?.startsWith(hostPrefix)) timeout.peer ??= id
    }
    // Observers are not tracked, because they also disconnect from the leader to switch to an observer master.
    if (!isObserver) this.followers.set(id, detachedCopy(learnerAddress))
  }

  /**
   * Records and returns the latest departure of a peer. A confirmed departure for the same exit is kept instead.
   * Returns undefined if the peer is not in the configuration, or if too many peers are tracked.
   */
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
