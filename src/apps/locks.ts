/* Mutexes, read-write locks and semaphores of Curator, kazoo and ZooKeeper's own recipes. */
import { textOf } from '../formats/txnlog/filter.ts'
import type { Count } from '../support/json-types.ts'
import { plural } from '../support/plural.ts'
import { parentPath } from '../support/znode-path.ts'
import type { Context, Inspectable, Module } from './application.ts'
import type { TreeNode } from './node.ts'
import {
  type Confidence,
  type Contender,
  checkWaitQueue,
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
    // Both directories of a semaphore lead to the same lock.
    const layoutByPath = new Map(layouts.map((layout) => [layout.path, layout]))
    return [...layoutByPath.values()].map(lockAt)
  },
  summarize({ holders, waiters }) {
    const holdersText =
      holders.length === 1 ? `held by ${participantName(holders[0]!)}` : plural(holders.length, 'holder')
    return `${holdersText}, ${waiters.length} waiting`
  },
}

/** The lock that the children of this directory belong to. */
export function lockLayout(directory: TreeNode): LockLayout | undefined {
  const semaphore = curatorSemaphore(directory) ?? kazooSemaphore(directory)
  if (semaphore !== undefined) return semaphore
  const contenders = contendersIn(directory, 'lock')
  return contenders.length === 0 ? undefined : { path: directory.path, directory, contenders }
}

function curatorSemaphore(directory: TreeNode): LockLayout | undefined {
  if (directory.name !== 'locks' && directory.name !== 'leases') return undefined
  const waitQueue = directory.name === 'locks' ? directory : directory.sibling('locks')
  const pool = directory.name === 'leases' ? directory : directory.sibling('leases')
  if (pool === undefined) return undefined
  const isCurator = ({ library }: Contender): boolean => library === 'curator'
  const leases = contendersIn(pool, 'lease').filter(isCurator)
  const contenders = contendersIn(waitQueue, 'lock')
  const isStarting = pool.childCount === 0 && contenders.some(isCurator)
  if (leases.length === 0 && !isStarting) return undefined
  return { path: parentPath(directory.path), directory: pool, contenders, leases }
}

function kazooSemaphore(node: TreeNode): LockLayout | undefined {
  const isWaitQueue = node.name.endsWith(KAZOO_LOCK_SUFFIX)
  const isRoot = node.parent === undefined
  if (!isWaitQueue && !isRoot && contendersIn(node, 'lease').length === 0) return undefined
  const pool = isWaitQueue ? node.sibling(node.name.slice(0, -KAZOO_LOCK_SUFFIX.length)) : node
  const waitQueue = isWaitQueue ? node : node.sibling(node.name + KAZOO_LOCK_SUFFIX)
  if (pool === undefined || waitQueue === undefined) return undefined
  const leases = contendersIn(pool, 'lease')
  const contenders = contendersIn(waitQueue, 'lock')
  if (leases.length + contenders.length === 0) return undefined
  return { path: pool.path, directory: waitQueue, contenders, leases }
}

function lockAt(layout: LockLayout): Inspectable<Lock> {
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
  const hasSize = leases !== undefined && participants[0]!.library === 'kazoo'
  const [data, sizeValue] = await Promise.all([readData(nodes, context), hasSize ? context.values.one(path) : null])
  const exists = ({ node }: Contender): boolean => data.has(node)
  const remainingContenders = contenders.filter(exists)
  const waitQueue =
    leases === undefined
      ? lockWaitQueue(remainingContenders)
      : semaphoreWaitQueue(leases.filter(exists), remainingContenders)
  checkWaitQueue(path, waitQueue, context)
  const describeContender = ({ node, mode }: Contender): LockContender => ({
    mode: leases === undefined ? mode : 'lease',
    ...participant(node, data.get(node)!, context),
  })
  const sizeText = textOf(bytesOf(sizeValue) ?? new Uint8Array())
  return {
    path,
    recipe,
    confidence: confidenceOf(participants[0]!),
    holders: waitQueue.holders.map(describeContender),
    waiters: waitQueue.waiters.map(describeContender),
    maxLeases: /^\d{1,9}$/.test(sizeText) ? Number(sizeText) : null,
    sequence: sequenceOf(path, directory, participants, context),
  }
}
