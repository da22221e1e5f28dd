/*
 * Reports the active ResourceManager of each YARN cluster. With Hadoop's elector, both the lock znode and the
 * breadcrumb znode must name it. With Curator's elector, it is the leader of a latch.
 */

import { decodeActiveRmInfo } from '../formats/payload/hadoop.ts'
import { printableText } from '../formats/payload/text.ts'
import { type Context, type Module, readParsed, wholeSubtree } from './application.ts'
import { type ElectorState, electorState, uncoveredInElector } from './hadoop.ts'
import { BREADCRUMB, findElectors, LOCK } from './hadoop-electors.ts'
import type { TreeNode } from './node.ts'
import { contendersIn } from './recipes/contenders.ts'
import { inOrder } from './recipes/wait-queue.ts'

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
  // Undefined means a missing znode, and null a value that cannot be read.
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
