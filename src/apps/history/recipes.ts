/* Trackers for locks and elections. */
import { printableText } from '../../formats/payload/text.ts'
import { baseName, childPath, parentPath } from '../../support/znode-path.ts'
import { redactedData } from '../application.ts'
import { KAZOO_LOCK_SUFFIX, parseContender } from '../recipes/names.ts'
import { lockWaitQueue, semaphoreWaitQueue, type WaitQueue, type WaitQueueEntry } from '../recipes/wait-queue.ts'
import { markedBy, type Occupant, type Role, type TrackedNode, type Tracker } from './tracker.ts'

interface TrackedEntry extends WaitQueueEntry {
  readonly node: TrackedNode
  readonly who: string | null
}

const cachedContenders = new WeakMap<TrackedNode, TrackedEntry>()

function parseContenderCached(node: TrackedNode): TrackedEntry {
  return cachedContenders.getOrInsertComputed(node, () => {
    const { path, session, czxid } = node
    return { ...parseContender(baseName(path))!, node, session, czxid, who: parseParticipantId(node) }
  })
}

/** Only kazoo's contenders can be persistent. */
const KAZOO_LOCK = /__r?lock__-?\d+$/
const MAX_ID_BYTES = 200

/** The participant's data, if it is short text. */
function parseParticipantId({ path, data }: TrackedNode): string | null {
  if (data === null || data.length === 0 || data.length > MAX_ID_BYTES) return null
  // Null means that the value must not be shown.
  if (redactedData(path, data) === null) return null
  return printableText(data)
}

function toOccupants(kind: string, path: string, role: Role, queue: WaitQueue<TrackedEntry>): Occupant[] {
  return [
    ...queue.holders.map(({ node, who }) => ({ kind, path, role, node, who, waiting: false })),
    ...queue.waiters.map(({ node, who }) => ({ kind, path, role, node, who, waiting: true })),
  ]
}

/**
 * A directory named `locks` looks like a mutex until a Curator semaphore creates `leases` next to it, which happens
 * only after the first client has acquired the mutex. Both cases therefore use the path of `locks` as their group.
 */
export function lockTracker(): Tracker {
  const curatorSemaphoreQueues = new Set<string>()
  const kazooSemaphoreQueues = new Set<string>()
  return {
    observe(path) {
      if (path.endsWith(KAZOO_LOCK_SUFFIX)) kazooSemaphoreQueues.add(path)
    },
    groupOf(path, isEphemeral) {
      if (!isEphemeral && !KAZOO_LOCK.test(path)) return undefined
      const contender = parseContender(baseName(path))
      const directory = parentPath(path)
      if (contender?.role === 'lock') return directory
      if (contender?.role !== 'lease') return undefined
      // A lease joins the group of its semaphore's wait queue, so that holders and waiters are evaluated together.
      if (contender.library === 'kazoo') {
        return kazooSemaphoreQueues.has(directory + KAZOO_LOCK_SUFFIX) ? directory + KAZOO_LOCK_SUFFIX : undefined
      }
      if (baseName(directory) !== 'leases') return undefined
      const queuePath = childPath(parentPath(directory), 'locks')
      curatorSemaphoreQueues.add(queuePath)
      return queuePath
    },
    hasWaitQueue: true,
    occupants(group, nodes) {
      const contenders = nodes.map(parseContenderCached)
      const isKazooSemaphore = group.endsWith(KAZOO_LOCK_SUFFIX)
      if (!isKazooSemaphore && !curatorSemaphoreQueues.has(group)) {
        return toOccupants('locks', group, 'holder', lockWaitQueue(contenders))
      }
      const path = isKazooSemaphore ? group.slice(0, -KAZOO_LOCK_SUFFIX.length) : parentPath(group)
      const withRole = (role: WaitQueueEntry['role']): TrackedEntry[] =>
        contenders.filter((contender) => contender.role === role)
      return toOccupants('locks', path, 'holder', semaphoreWaitQueue(withRole('lease'), withRole('lock')))
    },
    // Discards the events of a supposed mutex that has turned out to be the wait queue of a semaphore.
    confirms: (path) => !curatorSemaphoreQueues.has(path),
  }
}

const SOLR_ELECTION = /\/(overseer_elect|leader_elect\/[^/]+)\/election\//

/** `electionPath` is a path that the user specified as an election. It is tracked regardless of its znodes' names. */
export function electionTracker(electionPath: string | undefined): Tracker {
  return {
    groupOf(path, isEphemeral) {
      const contender = isEphemeral ? parseContender(baseName(path)) : undefined
      // YARN and Solr have their own trackers.
      if (contender === undefined || isYarnLatch(path) || SOLR_ELECTION.test(path)) return undefined
      const isExplicitPath = parentPath(path) === electionPath && contender.mode === 'exclusive' && !contender.readWrite
      return contender.role === 'election' || isExplicitPath ? parentPath(path) : undefined
    },
    hasWaitQueue: true,
    occupants: (group, nodes) =>
      toOccupants('elections', group, 'leader', lockWaitQueue(nodes.map(parseContenderCached))),
  }
}

function isYarnLatch(path: string): boolean {
  return /\/yarn-leader-election\/[^/]+\/_c_[^/]+-latch-\d{10}$/.test(path)
}

export function yarnLatchTracker(): Tracker {
  return {
    groupOf: (path, isEphemeral) =>
      isEphemeral && isYarnLatch(path) && parseContender(baseName(path)) ? parentPath(path) : undefined,
    hasWaitQueue: true,
    occupants: (group, nodes) => toOccupants('yarn', group, 'active', lockWaitQueue(nodes.map(parseContenderCached))),
  }
}

/** Tracks ROOT/master and ROOT/workers/NAME. Both names are common, so a root counts only if it has had both. */
export function masterWorkerTracker(): Tracker {
  const workersMarker = markedBy('/workers')
  const rootsWithMaster = new Set<string>()
  return {
    observe: workersMarker.observe,
    groupOf(path, isEphemeral) {
      if (!isEphemeral) return undefined
      if (path.endsWith('/master')) rootsWithMaster.add(parentPath(path))
      return /\/(master|workers\/[^/]+)$/.test(path) ? path : undefined
    },
    occupants: (group, nodes) =>
      nodes.map((node) => {
        const directory = parentPath(group)
        const commonFields = { kind: 'elections', node, waiting: false }
        return directory.endsWith('/workers')
          ? { ...commonFields, path: parentPath(directory), role: 'worker', who: baseName(group) }
          : { ...commonFields, path: directory, role: 'master', who: parseParticipantId(node) }
      }),
    confirms: (path) => workersMarker.confirms(path) && rootsWithMaster.has(path),
  }
}
