/* The automatic failover of HDFS nameservices. */
import { isDeepStrictEqual } from 'node:util'
import { decodeActiveNodeInfo } from '../formats/payload/hadoop.ts'
import type { Count, Int } from '../support/json-types.ts'
import { ageOf, type Context, dateOf, type Module, readParsed, wholeSubtree } from './application.ts'
import { covered, uncoveredIn } from './coverage.ts'
import { BREADCRUMB, findElectors, LOCK } from './elector.ts'
import type { TreeNode } from './node.ts'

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

export const uncoveredInElector = uncoveredIn(covered(`${LOCK} ${BREADCRUMB}`))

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

export function electorState(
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
