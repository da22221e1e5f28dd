/*
 * Reports which node is active in an election of Hadoop's ActiveStandbyElector.
 *
 * HDFS NameNodes and YARN ResourceManagers both use this elector for automatic failover. The winner creates the
 * ephemeral lock and fences the node that the persistent breadcrumb names. It then writes its own data to the
 * breadcrumb and becomes active, so a node counts as active only if both znodes name it.
 */

import { isDeepStrictEqual } from 'node:util'
import { decodeActiveNodeInfo, decodeActiveRmInfo } from '../formats/payload/hadoop.ts'
import { printableText } from '../formats/payload/text.ts'
import type { Count, Int } from '../support/json-types.ts'
import { ageOf, type Context, dateOf, type Module, readParsed, wholeSubtree } from './application.ts'
import { covered, uncoveredIn } from './coverage.ts'
import { BREADCRUMB, findElectors, LOCK } from './hadoop-electors.ts'
import type { TreeNode } from './node.ts'
import { contendersIn } from './recipes/contenders.ts'
import { inOrder } from './recipes/wait-queue.ts'

export interface NameNode {
  readonly id: string
  readonly host: string
  readonly port: Int
  readonly zkfcPort: Int
}

export interface ElectorState {
  /** @description The id in ActiveStandbyElectorLock. */
  readonly elected: string | null
  readonly electedSince: Date | null
  /** @description The session that holds the lock. */
  readonly session: bigint | null
  /** @description The id in ActiveBreadCrumb. */
  readonly lastActive: string | null
  /** @description When that node became active. */
  readonly lastActivation: Date | null
  /** @description Activations since ActiveBreadCrumb was created. A graceful resignation deletes it. */
  readonly activations: Count | null
}

export interface Nameservice extends ElectorState {
  readonly path: string
  readonly name: string
  /** @description Null unless the lock and the breadcrumb agree. */
  readonly active: NameNode | null
}

const NODE_INFO = { name: "Hadoop's ActiveNodeInfo message", parse: decodeActiveNodeInfo }

const uncoveredInElector = uncoveredIn(covered(`${LOCK} ${BREADCRUMB}`))

export const hdfs: Module<Nameservice> = {
  async find(survey, report) {
    const directories = await findElectors(survey, 'hdfs', report)
    return directories.map((directory) => ({
      ...wholeSubtree('hdfs', 'HDFS nameservice', directory),
      running: directory.has(LOCK),
      uncovered: () => uncoveredInElector(directory),
      read: (context) => readNameservice(directory, context),
    }))
  },
  summarize: ({ active }) =>
    active === null ? 'no confirmed active NameNode' : `active ${active.id} on ${active.host}`,
}

function electorState(
  directory: TreeNode,
  { elected, lastActive }: Pick<ElectorState, 'elected' | 'lastActive'>,
  context: Context,
  lock: TreeNode | undefined = directory.child(LOCK),
): ElectorState {
  const breadcrumb = directory.child(BREADCRUMB)?.znode?.stat
  return {
    elected,
    electedSince: ageOf(lock, context).since,
    session: lock?.session ?? null,
    lastActive,
    lastActivation: dateOf(breadcrumb?.mtime),
    // The first activation creates the breadcrumb. Each later one increments its version, read as unsigned.
    activations: breadcrumb === undefined ? null : (breadcrumb.version >>> 0) + 1,
  }
}

async function readNameservice(directory: TreeNode, context: Context): Promise<Nameservice> {
  const { path, name } = directory
  const [lock, breadcrumb] = await Promise.all([
    readParsed(context, directory.below(LOCK), NODE_INFO),
    readParsed(context, directory.below(BREADCRUMB), NODE_INFO),
  ])
  // A value is undefined if its znode is missing. It is null if it cannot be read, which allows no conclusion.
  const isConfirmed = Boolean(lock) && isDeepStrictEqual(lock, breadcrumb)
  const lastActiveText = breadcrumb ? `${breadcrumb.namenodeId} on ${breadcrumb.hostname}` : undefined
  if (lock === undefined) {
    const message = `nameservice ${name} has no active NameNode${lastActiveText ? `; the last one was ${lastActiveText}` : ''}`
    context.report.add('hdfs.no-active', 'error', message, { path })
  } else if (lock && breadcrumb && !isConfirmed) {
    const message = `${lock.namenodeId} holds the lock of ${name} but cannot become active until it has fenced ${lastActiveText}`
    context.report.add('hdfs.fencing', 'error', message, { path })
  } else if (lock && breadcrumb === undefined) {
    const message = `${lock.namenodeId} holds the lock of ${name} but is not recorded as active`
    context.report.add('hdfs.in-transition', 'warning', message, { path })
  }

  const ids = { elected: lock?.namenodeId ?? null, lastActive: breadcrumb?.namenodeId ?? null }
  return {
    path,
    name,
    active:
      lock && isConfirmed
        ? { id: lock.namenodeId, host: lock.hostname, port: lock.port, zkfcPort: lock.zkfcPort }
        : null,
    ...electorState(directory, ids, context),
  }
}

export interface YarnCluster extends ElectorState {
  readonly path: string
  readonly clusterId: string
  /** @description Null unless the lock and the breadcrumb agree. With the Curator elector, the leader of the latch. */
  readonly active: { readonly id: string } | null
  readonly elector: 'hadoop' | 'curator'
}

const RM_INFO = { name: "YARN's ActiveRMInfoProto message", parse: decodeActiveRmInfo }
const RM_ID = { name: 'the id of a ResourceManager', parse: printableText }

export const yarn: Module<YarnCluster> = {
  async find(survey, report) {
    const directories = await findElectors(survey, 'yarn', report)
    return directories.map((directory) => {
      // YARN can use a Curator LeaderLatch instead of Hadoop's elector. There is no lock znode then.
      const latchLeader = directory.has(LOCK) ? undefined : inOrder(contendersIn(directory, 'election'))[0]?.node
      return {
        ...wholeSubtree('yarn', 'YARN cluster', directory),
        running: directory.has(LOCK) || latchLeader !== undefined,
        uncovered: () => (latchLeader ? [] : uncoveredInElector(directory)),
        read: (context) =>
          latchLeader ? readYarnLatch(directory, latchLeader, context) : readYarnElector(directory, context),
      }
    })
  },
  summarize: ({ active }) => (active === null ? 'no confirmed active ResourceManager' : `active ${active.id}`),
}

async function readYarnElector(directory: TreeNode, context: Context): Promise<YarnCluster> {
  const { path, name } = directory
  const [lock, breadcrumb] = await Promise.all([
    readParsed(context, directory.below(LOCK), RM_INFO),
    readParsed(context, directory.below(BREADCRUMB), RM_INFO),
  ])
  // As for HDFS, undefined means a missing znode, and null a value that cannot be read.
  const ids = { elected: lock?.rmId ?? null, lastActive: breadcrumb?.rmId ?? null }
  const active = lock && lock.rmId === breadcrumb?.rmId ? { id: lock.rmId } : null
  if (lock === undefined) {
    const lastActiveText = breadcrumb ? `; the last one was ${breadcrumb.rmId}` : ''
    context.report.add('yarn.no-active', 'error', `cluster ${name} has no active ResourceManager${lastActiveText}`, {
      path,
    })
  } else if (lock !== null && breadcrumb !== null && active === null) {
    const message = `${lock.rmId} holds the lock of ${name} but is not recorded as active`
    context.report.add('yarn.in-transition', 'warning', message, { path })
  }
  return { path, clusterId: name, active, elector: 'hadoop', ...electorState(directory, ids, context) }
}

async function readYarnLatch(directory: TreeNode, latchLeader: TreeNode, context: Context): Promise<YarnCluster> {
  const elected = (await readParsed(context, latchLeader.path, RM_ID)) ?? null
  return {
    path: directory.path,
    clusterId: directory.name,
    active: elected === null ? null : { id: elected },
    elector: 'curator',
    ...electorState(directory, { elected, lastActive: null }, context, latchLeader),
  }
}
