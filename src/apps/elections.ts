/* Leader elections: Curator's LeaderLatch, ZooKeeper's own recipe, and the master-worker pattern. */
import { plural } from '../support/plural.ts'
import type { Context, Inspectable, Module } from './application.ts'
import { lockLayout } from './locks.ts'
import type { TreeNode } from './node.ts'
import { checkConnected, checkWaitQueue } from './recipes/checks.ts'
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
import { isAssigned, type Sequence, sequenceOf } from './recipes/sequence.ts'
import { lockWaitQueue } from './recipes/wait-queue.ts'
import type { Survey } from './survey.ts'

export interface Election {
  readonly path: string
  readonly recipe: string
  readonly confidence: Confidence
  readonly leader: Participant | null
  /** @description The other participants. The next leader is first. */
  readonly candidates: readonly Participant[]
  /** @description Null unless this is the master-worker pattern. */
  readonly workers: readonly Participant[] | null
  readonly sequence: Sequence | null
}

export const elections: Module<Election> = {
  find(survey) {
    const queuedElections = survey.withSessions.map(detectRecipeElection)
    const masterElections = survey
      .parentsOf('workers')
      .map((directory) => detectMasterWorker(directory, { isExplicitPath: false }))
    return [...queuedElections, ...masterElections].filter((election) => election !== undefined)
  },
  summarize({ leader, candidates, workers }) {
    const othersText = workers === null ? plural(candidates.length, 'candidate') : plural(workers.length, 'worker')
    return `${leader === null ? 'no leader' : `led by ${participantName(leader)}`}, ${othersText}`
  },
}

function detectRecipeElection(directory: TreeNode): Inspectable<Election> | undefined {
  const contenders = contendersIn(directory, 'election')
  if (contenders.length === 0) return undefined
  const { library } = contenders[0]!
  const type = library === 'curator' ? 'Curator LeaderLatch' : `${LIBRARY_NAMES[library]} election`
  return createElection(directory, contenders, type)
}

/** LeaderSelector and kazoo's Election are stored as locks, so they are elections only if selected by path. */
export function electionAtRoot({ root }: Survey): Inspectable<Election> | undefined {
  const lock = lockLayout(root)
  if (lock === undefined) {
    const waitQueue = unknownWaitQueue(root)
    return waitQueue.length > 0
      ? createElection(root, waitQueue, 'probable election')
      : detectMasterWorker(root, { isExplicitPath: true })
  }
  // A semaphore or a read-write lock can have several holders, so it cannot be an election.
  if (lock.leases !== undefined || lock.contenders.some(({ readWrite }) => readWrite)) return undefined
  const { library } = lock.contenders[0]!
  const type = library === 'curator' ? 'Curator LeaderSelector' : `${LIBRARY_NAMES[library]} election`
  return createElection(root, lock.contenders, type)
}

/** Returns the children if all are ephemeral and sequential, but their names match no known recipe. */
export function unknownWaitQueue(directory: TreeNode): readonly Contender[] {
  const waitQueue = contendersIn(directory, 'unknown')
  const isQueued = ({ session, sequence }: Contender): boolean => session !== null && isAssigned(directory, sequence)
  return waitQueue.length === directory.childCount && waitQueue.every(isQueued) ? waitQueue : []
}

function createElection(directory: TreeNode, contenders: readonly Contender[], type: string): Inspectable<Election> {
  const { path } = directory
  const subtrees = contenders.map(({ node }) => node)
  return {
    kind: 'elections',
    path,
    type,
    running: contenders.some(({ session }) => session !== null),
    subtrees,
    async read(context) {
      const dataByNode = await readData(subtrees, context)
      // A contender that was deleted since the survey has no entry in the map, and is left out.
      const waitQueue = lockWaitQueue(contenders.filter(({ node }) => dataByNode.has(node)))
      checkWaitQueue(path, waitQueue, context)
      const participantOf = ({ node }: Contender): Participant => participant(node, dataByNode.get(node)!, context)
      return {
        path,
        recipe: type,
        confidence: confidenceOf(contenders[0]!),
        leader: waitQueue.holders.map(participantOf)[0] ?? null,
        candidates: waitQueue.waiters.map(participantOf),
        workers: null,
        sequence: sequenceOf(path, directory, contenders, context),
      }
    },
  }
}

/** `workers` is a common name, so without a master this requires a `tasks` or `assign` sibling, or an explicit path. */
function detectMasterWorker(
  directory: TreeNode,
  { isExplicitPath }: { isExplicitPath: boolean },
): Inspectable<Election> | undefined {
  const master = directory.child('master')
  const workersNode = directory.child('workers')
  if (workersNode === undefined) return undefined
  const hasPersistentMaster = master !== undefined && master.session === null && !master.unreadable
  if (hasPersistentMaster) return undefined

  const workers = workersNode.sortedChildren().filter(({ session, unreadable }) => session !== null || unreadable)
  const subtrees = directory.childrenNamed(['master', 'workers', 'tasks', 'assign'])
  // A single subtree means that only `workers` exists.
  const isAmbiguous = subtrees.length === 1 && !isExplicitPath
  if (master === undefined && (workers.length === 0 || isAmbiguous)) return undefined
  return {
    kind: 'elections',
    path: directory.path,
    type: 'master-worker',
    running: true,
    subtrees,
    read: (context) => readMasterWorker(directory.path, master, workers, context),
  }
}

async function readMasterWorker(
  path: string,
  master: TreeNode | undefined,
  workers: readonly TreeNode[],
  context: Context,
): Promise<Election> {
  const dataByNode = await readData(master === undefined ? workers : [master, ...workers], context)
  const participantOf = (node: TreeNode): Participant => participant(node, dataByNode.get(node)!, context)
  const hasMaster = master !== undefined && dataByNode.has(master)
  if (hasMaster) {
    checkConnected(path, master, context)
  } else {
    const message = `${path} has ${plural(workers.length, 'worker')} but no master`
    context.report.add('elections.no-master', 'warning', message, { path })
  }
  return {
    path,
    recipe: 'master-worker',
    confidence: 'strong',
    leader: hasMaster ? participantOf(master) : null,
    candidates: [],
    workers: workers.filter((node) => dataByNode.has(node)).map(participantOf),
    sequence: null,
  }
}
