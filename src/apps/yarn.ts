/* The election of the active YARN ResourceManager, with Hadoop's elector or with Curator's LeaderLatch. */
import { decodeActiveRmInfo } from '../formats/payload/hadoop.ts'
import { printableText } from '../formats/payload/text.ts'
import { type Context, type Module, readParsed, wholeSubtree } from './application.ts'
import { BREADCRUMB, findElectors, LOCK } from './elector.ts'
import { type ElectorState, electorState, uncoveredInElector } from './hdfs.ts'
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
  find: async (survey, report) =>
    (await findElectors(survey, 'yarn', report)).map((directory) => {
      const leader = directory.has(LOCK) ? undefined : inOrder(contendersIn(directory, 'election'))[0]?.node
      return {
        ...wholeSubtree('yarn', 'YARN cluster', directory),
        running: directory.has(LOCK) || leader !== undefined,
        uncovered: () => (leader ? [] : uncoveredInElector(directory)),
        read: (context) => (leader ? readLatch(directory, leader, context) : readElector(directory, context)),
      }
    }),
  summarize: ({ active }) => (active === null ? 'no confirmed active ResourceManager' : `active ${active.id}`),
}

async function readElector(directory: TreeNode, context: Context): Promise<YarnCluster> {
  const { path, name } = directory
  const [lock, breadcrumb] = await Promise.all([
    readParsed(context, directory.below(LOCK), RM_INFO),
    readParsed(context, directory.below(BREADCRUMB), RM_INFO),
  ])
  const ids = { elected: lock?.rmId ?? null, lastActive: breadcrumb?.rmId ?? null }
  const active = lock && lock.rmId === breadcrumb?.rmId ? { id: lock.rmId } : null
  if (lock === undefined) {
    const previous = breadcrumb ? `; the last one was ${breadcrumb.rmId}` : ''
    context.report.add('yarn.no-active', 'error', `cluster ${name} has no active ResourceManager${previous}`, { path })
  } else if (lock !== null && breadcrumb !== null && active === null) {
    const message = `${lock.rmId} holds the lock of ${name} but is not recorded as active`
    context.report.add('yarn.in-transition', 'warning', message, { path })
  }
  return { path, clusterId: name, active, elector: 'hadoop', ...electorState(directory, ids, context) }
}

async function readLatch(directory: TreeNode, leader: TreeNode, context: Context): Promise<YarnCluster> {
  const elected = (await readParsed(context, leader.path, RM_ID)) ?? null
  return {
    path: directory.path,
    clusterId: directory.name,
    active: elected === null ? null : { id: elected },
    elector: 'curator',
    ...electorState(directory, { elected, lastActive: null }, context, leader),
  }
}
