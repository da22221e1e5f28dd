/* Mutexes, read-write locks and semaphores of Curator, kazoo and ZooKeeper's own recipes. */

import { textOf } from '../formats/txnlog/filter.ts'
import { distinctBy } from '../support/group.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { parentPath } from '../support/znode-path.ts'
import type { Context, Inspectable, Module } from './application.ts'
import type { TreeNode } from './node.ts'
import { checkWaitQueue } from './recipes/checks.ts'
import {
  type Confidence,
  type Contender,
  confidenceOf,
  contendersIn,
  LIBRARY_NAMES,
  type Participant,
  participant,
  participantName,
  readData,
} from './recipes/contenders.ts'
import { KAZOO_LOCK_SUFFIX, type Mode } from './recipes/names.ts'
import { type Sequence, sequenceOf } from './recipes/sequence.ts'
import { lockWaitQueue, semaphoreWaitQueue } from './recipes/wait-queue.ts'
import { bytesOf } from './values.ts'

export interface LockContender extends Participant {
  readonly mode: Mode
}

export interface Lock {
  readonly path: string
  readonly recipe: string
  readonly confidence: Confidence
  readonly holders: readonly LockContender[]
  /** @description The next one is first. */
  readonly waiters: readonly LockContender[]
  /** @description The size of a kazoo semaphore. Curator does not store it. */
  readonly maxLeases: Count | null
  readonly sequence: Sequence | null
}

export interface LockLayout {
  readonly path: string
  /** The directory whose sequence counter orders the wait queue. */
  readonly directory: TreeNode
  readonly contenders: readonly Contender[]
  /** Only a semaphore has leases. */
  readonly leases?: readonly Contender[]
}

export const locks: Module<Lock> = {
  find(survey) {
    // A kazoo semaphore that has only waiters has no ephemeral child itself, so the root is always tried.
    const layouts = [survey.root, ...survey.withSessions].map(lockLayout).filter((layout) => layout !== undefined)
    // Both directories of a semaphore yield the same layout, so duplicates are removed by path.
    return distinctBy(layouts, ({ path }) => path).map(createInspectableLock)
  },
  summarize({ holders, waiters }) {
    const holdersText =
      holders.length === 1 ? `held by ${participantName(holders[0]!)}` : plural(holders.length, 'holder')
    return `${holdersText}, ${waiters.length} waiting`
  },
}

/** The lock that the children of this directory belong to. */
export function lockLayout(directory: TreeNode): LockLayout | undefined {
  const semaphore = detectCuratorSemaphore(directory) ?? detectKazooSemaphore(directory)
  if (semaphore !== undefined) return semaphore
  const contenders = contendersIn(directory, 'lock')
  return contenders.length === 0 ? undefined : { path: directory.path, directory, contenders }
}

/** Curator keeps a semaphore's waiters in PATH/locks and its holders in PATH/leases. `directory` can be either. */
function detectCuratorSemaphore(directory: TreeNode): LockLayout | undefined {
  if (directory.name !== 'locks' && directory.name !== 'leases') return undefined
  const waitDirectory = directory.name === 'locks' ? directory : directory.sibling('locks')
  const leaseDirectory = directory.name === 'leases' ? directory : directory.sibling('leases')
  if (leaseDirectory === undefined) return undefined
  const isCurator = ({ library }: Contender): boolean => library === 'curator'
  const leases = contendersIn(leaseDirectory, 'lease').filter(isCurator)
  const contenders = contendersIn(waitDirectory, 'lock')
  // A client takes the internal lock before it creates its lease, so a semaphore in use can have no lease yet.
  const isStarting = leaseDirectory.childCount === 0 && contenders.some(isCurator)
  if (leases.length === 0 && !isStarting) return undefined
  return { path: parentPath(directory.path), directory: leaseDirectory, contenders, leases }
}

/** kazoo keeps a semaphore's holders in PATH and its waiters in a sibling with a suffix. `node` can be either. */
function detectKazooSemaphore(node: TreeNode): LockLayout | undefined {
  const isWaitQueue = node.name.endsWith(KAZOO_LOCK_SUFFIX)
  const isRoot = node.parent === undefined
  if (!isWaitQueue && !isRoot && contendersIn(node, 'lease').length === 0) return undefined
  const leaseDirectory = isWaitQueue ? node.sibling(node.name.slice(0, -KAZOO_LOCK_SUFFIX.length)) : node
  const waitDirectory = isWaitQueue ? node : node.sibling(node.name + KAZOO_LOCK_SUFFIX)
  if (leaseDirectory === undefined || waitDirectory === undefined) return undefined
  const leases = contendersIn(leaseDirectory, 'lease')
  const contenders = contendersIn(waitDirectory, 'lock')
  if (leases.length + contenders.length === 0) return undefined
  return { path: leaseDirectory.path, directory: waitDirectory, contenders, leases }
}

function createInspectableLock(layout: LockLayout): Inspectable<Lock> {
  const participants = [...(layout.leases ?? []), ...layout.contenders]
  const lockForm = participants.some(({ readWrite }) => readWrite) ? 'read-write lock' : 'lock'
  const form = layout.leases ? 'semaphore' : lockForm
  const type = `${LIBRARY_NAMES[participants[0]!.library]} ${form}`
  return {
    kind: 'locks',
    path: layout.path,
    type,
    running: participants.some(({ session }) => session !== null),
    subtrees: participants.map(({ node }) => node),
    read: (context) => readLock(layout, participants, type, context),
  }
}

async function readLock(
  layout: LockLayout,
  participants: readonly Contender[],
  recipe: string,
  context: Context,
): Promise<Lock> {
  const { path, directory, contenders, leases } = layout
  const nodes = participants.map(({ node }) => node)
  const storesMaxLeases = leases !== undefined && participants[0]!.library === 'kazoo'
  const [dataByNode, maxLeasesValue] = await Promise.all([
    readData(nodes, context),
    storesMaxLeases ? context.values.one(path) : null,
  ])
  const stillExists = ({ node }: Contender): boolean => dataByNode.has(node)
  const remainingContenders = contenders.filter(stillExists)
  const waitQueue =
    leases === undefined
      ? lockWaitQueue(remainingContenders)
      : semaphoreWaitQueue(leases.filter(stillExists), remainingContenders)
  checkWaitQueue(path, waitQueue, context)
  const describeContender = ({ node, mode }: Contender): LockContender => ({
    mode: leases === undefined ? mode : 'lease',
    ...participant(node, dataByNode.get(node)!, context),
  })
  const maxLeasesText = textOf(bytesOf(maxLeasesValue) ?? new Uint8Array())
  return {
    path,
    recipe,
    confidence: confidenceOf(participants[0]!),
    holders: waitQueue.holders.map(describeContender),
    waiters: waitQueue.waiters.map(describeContender),
    maxLeases: /^\d{1,9}$/.test(maxLeasesText) ? Number(maxLeasesText) : null,
    sequence: sequenceOf(path, directory, participants, context),
  }
}
