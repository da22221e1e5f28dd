/*
 * Reports the active NameNode of each HDFS nameservice. The elected NameNode holds the lock znode, and writes the
 * breadcrumb znode after it has fenced its predecessor. It is active only if both name it.
 */

import { isDeepStrictEqual } from 'node:util'
import { decodeActiveNodeInfo } from '../formats/payload/hadoop.ts'
import type { Int } from '../support/json-types.ts'
import { type Context, type Module, readParsed, wholeSubtree } from './application.ts'
import { type ElectorState, electorState, uncoveredInElector } from './hadoop.ts'
import { BREADCRUMB, findElectors, LOCK } from './hadoop-electors.ts'
import type { TreeNode } from './node.ts'

export interface NameNode {
  readonly id: string
  readonly host: string
  readonly port: Int
  readonly zkfcPort: Int
}

export interface Nameservice extends ElectorState {
  readonly path: string
  readonly name: string
  /** @description Null unless the lock and the breadcrumb agree. */
  readonly active: NameNode | null
}

const NODE_INFO = { name: "Hadoop's ActiveNodeInfo message", parse: decodeActiveNodeInfo }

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

async function readNameservice(directory: TreeNode, context: Context): Promise<Nameservice> {
  const { path, name } = directory
  const [lock, breadcrumb] = await Promise.all([
    readParsed(context, directory.below(LOCK), NODE_INFO),
    readParsed(context, directory.below(BREADCRUMB), NODE_INFO),
  ])
  checkElection(directory, lock, breadcrumb, context)

  const ids = { elected: lock?.namenodeId ?? null, lastActive: breadcrumb?.namenodeId ?? null }
  return { path, name, active: activeNameNode(lock, breadcrumb), ...electorState(directory, ids, context) }
}

/** Undefined if the znode is missing. Null if it cannot be read, which allows no conclusion. */
type StoredNodeInfo = ReturnType<typeof decodeActiveNodeInfo> | undefined

function activeNameNode(lock: StoredNodeInfo, breadcrumb: StoredNodeInfo): NameNode | null {
  if (!lock || !isDeepStrictEqual(lock, breadcrumb)) return null
  return { id: lock.namenodeId, host: lock.hostname, port: lock.port, zkfcPort: lock.zkfcPort }
}

function checkElection(
  { path, name }: TreeNode,
  lock: StoredNodeInfo,
  breadcrumb: StoredNodeInfo,
  context: Context,
): void {
  if (lock === null) return
  const lastActiveText = breadcrumb ? `${breadcrumb.namenodeId} on ${breadcrumb.hostname}` : undefined
  if (lock === undefined) {
    const message = `nameservice ${name} has no active NameNode${lastActiveText ? `; the last one was ${lastActiveText}` : ''}`
    context.report.add('hdfs.no-active', 'error', message, { path })
  } else if (breadcrumb && !isDeepStrictEqual(lock, breadcrumb)) {
    const message = `${lock.namenodeId} holds the lock of ${name} but cannot become active until it has fenced ${lastActiveText}`
    context.report.add('hdfs.fencing', 'error', message, { path })
  } else if (breadcrumb === undefined) {
    const message = `${lock.namenodeId} holds the lock of ${name} but is not recorded as active`
    context.report.add('hdfs.in-transition', 'warning', message, { path })
  }
}
