/* Trackers for locks and elections. */
import { printableText } from '../../formats/payload/text.ts'
import { getOrInsert } from '../../support/group.ts'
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

function contenderOf(node: TrackedNode): TrackedEntry {
  return getOrInsert(cachedContenders, node, () => {
    const { path, session, czxid } = node
    return { ...parseContender(baseName(path))!, node, session, czxid, who: idIn(node) }
  })
}

/** Only kazoo's contenders can be persistent. */
const KAZOO_LOCK = /__r?lock__-?\d+$/
const MAX_ID_BYTES = 200

/** The participant's data, if it is short text. */
function idIn({ path, data }: TrackedNode): string | null {
  if (data === null || data.length === 0 || data.length > MAX_ID_BYTES) return null
  if (redactedData(path, data) === null) return null
  return printableText(data)
}

function occupantsOf(kind: string, path: string, role: Role, queue: WaitQueue<TrackedEntry>): Occupant[] {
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
  const curatorQueues = new Set<string>()
  const kazooQueues = new Set<string>()
  return {
    observe(path) {
      if (path.endsWith(KAZOO_LOCK_SUFFIX)) kazooQueues.add(path)
    },
    groupOf(path, isEphemeral) {
      if (!isEphemeral && !KAZOO_LOCK.test(path)) return undefined
      const name = parseContender(baseName(path))
      const directory = parentPath(path)
      if (name?.role === 'lock') return directory
      if (name?.role !== 'lease') return undefined
      if (name.library === 'kazoo') {
        return kazooQueues.has(directory + KAZOO_LOCK_SUFFIX) ? directory + KAZOO_LOCK_SUFFIX : undefined
      }
      if (baseName(directory) !== 'leases') return undefined
      const queuePath = childPath(parentPath(directory), 'locks')
      curatorQueues.add(queuePath)
      return queuePath
    },
    occupants(group, nodes) {
      const contenders = nodes.map(contenderOf)
      const isKazoo = group.endsWith(KAZOO_LOCK_SUFFIX)
      if (!isKazoo && !curatorQueues.has(group)) return occupantsOf('locks', group, 'holder', lockWaitQueue(contenders))
      const path = isKazoo ? group.slice(0, -KAZOO_LOCK_SUFFIX.length) : parentPath(group)
      const withRole = (role: WaitQueueEntry['role']): TrackedEntry[] =>
        contenders.filter((contender) => contender.role === role)
      return occupantsOf('locks', path, 'holder', semaphoreWaitQueue(withRole('lease'), withRole('lock')))
    },
    confirms: (path) => !curatorQueues.has(path),
  }
}

const SOLR_ELECTION = /\/(overseer_elect|leader_elect\/[^/]+)\/election\//

/** `electionPath` is a path that the user specified as an election. It is tracked regardless of its znodes' names. */
export function electionTracker(electionPath: string | undefined): Tracker {
  return {
    groupOf(path, isEphemeral) {
      const name = isEphemeral ? parseContender(baseName(path)) : undefined
      if (name === undefined || isYarnLatch(path) || SOLR_ELECTION.test(path)) return undefined
      const isExplicitPath = parentPath(path) === electionPath && name.mode === 'exclusive' && !name.readWrite
      return name.role === 'election' || isExplicitPath ? parentPath(path) : undefined
    },
    occupants: (group, nodes) => occupantsOf('elections', group, 'leader', lockWaitQueue(nodes.map(contenderOf))),
  }
}

function isYarnLatch(path: string): boolean {
  return /\/yarn-leader-election\/[^/]+\/_c_[^/]+-latch-\d{10}$/.test(path)
}

export function yarnLatchTracker(): Tracker {
  return {
    groupOf: (path, isEphemeral) =>
      isEphemeral && isYarnLatch(path) && parseContender(baseName(path)) ? parentPath(path) : undefined,
    occupants: (group, nodes) => occupantsOf('yarn', group, 'active', lockWaitQueue(nodes.map(contenderOf))),
  }
}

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
          : { ...commonFields, path: directory, role: 'master', who: idIn(node) }
      }),
    confirms: (path) => workersMarker.confirms(path) && rootsWithMaster.has(path),
  }
}
