/*
 * Finds the elections of Hadoop's ActiveStandbyElector, and reports which node is active.
 *
 * HDFS NameNodes and YARN ResourceManagers both use this elector for automatic failover. The winner creates the
 * ephemeral lock and fences the node that the persistent breadcrumb names. It then writes its own data to the
 * breadcrumb and becomes active, so a node counts as active only if both znodes name it.
 */

import { isDeepStrictEqual } from 'node:util'
import { decodeActiveNodeInfo, decodeActiveRmInfo } from '../formats/payload/hadoop.ts'
import { printableText } from '../formats/payload/text.ts'
import { groupBy } from '../support/group.ts'
import type { Count, Int } from '../support/json-types.ts'
import { baseName, parentPath } from '../support/znode-path.ts'
import { ageOf, bytesOf, type Context, dateOf, type Module, readParsed, wholeSubtree } from './application.ts'
import { covered, uncoveredIn } from './coverage.ts'
import { distinctNodes, type TreeNode } from './node.ts'
import { contendersIn } from './recipes/contenders.ts'
import { inOrder } from './recipes/wait-queue.ts'
import type { Report } from './report.ts'
import type { Survey } from './survey.ts'

export const LOCK = 'ActiveStandbyElectorLock'
export const BREADCRUMB = 'ActiveBreadCrumb'
/** The winner creates the lock and the breadcrumb. */
const ZNODES_PER_ELECTION = 2

type Owner = 'hdfs' | 'yarn'

/** The default parent znodes. */
const PARENTS = { hdfs: 'hadoop-ha', yarn: 'yarn-leader-election' } as const

interface Elector {
  readonly directory: TreeNode
  readonly owner: Owner | undefined
}

/** The election directories of HDFS or YARN, including those that are empty because no node is active. */
async function findElectors(survey: Survey, owner: Owner, report: Report): Promise<readonly TreeNode[]> {
  const marked = distinctNodes([...survey.parentsOf(LOCK), ...survey.parentsOf(BREADCRUMB)])
  const electors = await Promise.all(marked.map((directory) => identify(directory, survey)))
  const found: TreeNode[] = []
  for (const group of groupBy(electors, ({ directory }) => parentPath(directory.path)).values()) {
    const defaultOwner = group.find((elector) => elector.owner !== undefined)?.owner
    for (const elector of group) {
      if ((elector.owner ?? defaultOwner) === owner) found.push(elector.directory)
      else if (defaultOwner === undefined) reportUnknown(elector.directory, report)
    }
    const { parent } = group[0]!.directory
    const isShared = group.some((elector) => (elector.owner ?? defaultOwner) !== owner)
    if (parent === undefined || parent.path === '/' || isShared) continue
    // Next to an election, an empty directory that once had children is an election whose nodes resigned gracefully.
    found.push(...[...parent.children()].filter((node) => isVacant(node) && (node.creates ?? 0) >= ZNODES_PER_ELECTION))
  }
  return distinctNodes([...found, ...findUnmarked(survey, owner)])
}

/** The elections in the default parent that are vacant, or that use Curator's latch instead of the lock. */
function findUnmarked(survey: Survey, owner: Owner): readonly TreeNode[] {
  const { root } = survey
  const inDefaultParent = [...survey.named(PARENTS[owner]), root].flatMap((node) => {
    if (node.name === PARENTS[owner]) return [...node.children()]
    return baseName(parentPath(node.path)) === PARENTS[owner] ? [node] : []
  })
  const isLatch = (node: TreeNode): boolean =>
    owner === 'yarn' && node.someChild(({ name }) => name.includes('-latch-'))
  return inDefaultParent.filter((node) => isVacant(node) || isLatch(node))
}

function isVacant(node: TreeNode): boolean {
  return node.childCount === 0 && node.znode?.children === 0 && node.dataBytes === 0 && node.session === null
}

/** A truncated NameNode message can parse as a ResourceManager's, so the default HDFS parent takes precedence. */
async function identify(directory: TreeNode, { values }: Survey): Promise<Elector> {
  const read = await values.all([directory.below(LOCK), directory.below(BREADCRUMB)])
  const payloads = read.flatMap((value) => bytesOf(value) ?? [])
  const parent = baseName(parentPath(directory.path))
  if (payloads.some(decodeActiveNodeInfo) || parent === PARENTS.hdfs) return { directory, owner: 'hdfs' }
  return { directory, owner: payloads.some(decodeActiveRmInfo) || parent === PARENTS.yarn ? 'yarn' : undefined }
}

function reportUnknown(directory: TreeNode, report: Report): void {
  for (const { path, dataBytes, unreadable } of directory.childrenNamed([LOCK, BREADCRUMB])) {
    if (!unreadable) report.unparsable(path, 'the message of an HDFS NameNode or a YARN ResourceManager', dataBytes)
  }
}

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
  find: async (survey, report) =>
    (await findElectors(survey, 'hdfs', report)).map((directory) => ({
      ...wholeSubtree('hdfs', 'HDFS nameservice', directory),
      running: directory.has(LOCK),
      uncovered: () => uncoveredInElector(directory),
      read: (context) => readNameservice(directory, context),
    })),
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
    activations: breadcrumb === undefined ? null : (breadcrumb.version >>> 0) + 1,
  }
}

async function readNameservice(directory: TreeNode, context: Context): Promise<Nameservice> {
  const { path, name } = directory
  const [lock, breadcrumb] = await Promise.all([
    readParsed(context, directory.below(LOCK), NODE_INFO),
    readParsed(context, directory.below(BREADCRUMB), NODE_INFO),
  ])
  const agree = Boolean(lock) && isDeepStrictEqual(lock, breadcrumb)
  const previous = breadcrumb && `${breadcrumb.namenodeId} on ${breadcrumb.hostname}`
  if (lock === undefined) {
    const message = `nameservice ${name} has no active NameNode${previous ? `; the last one was ${previous}` : ''}`
    context.report.add('hdfs.no-active', 'error', message, { path })
  } else if (lock && breadcrumb && !agree) {
    const message = `${lock.namenodeId} holds the lock of ${name} but cannot become active until it has fenced ${previous}`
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
      lock && agree ? { id: lock.namenodeId, host: lock.hostname, port: lock.port, zkfcPort: lock.zkfcPort } : null,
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
