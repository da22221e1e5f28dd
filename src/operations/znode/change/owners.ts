/* Warns when an application owns znodes that are to be deleted. */

import type { Owner } from '../../../apps/owners.ts'
import { znodeFinding } from '../../../change/znodes/findings.ts'
import { readStats } from '../../../change/znodes/read.ts'
import type { Finding } from '../../../support/finding.ts'
import { childPath } from '../../../support/znode-path.ts'
import { sampledOwners } from './owner-sample.ts'
import type { PlanContext } from './plan-context.ts'

const SHOWN_IDLE_OWNERS = 10

/** These kinds have no state that an application could lose, unless a session owns one of their znodes. */
const STATELESS_KINDS: ReadonlySet<string> = new Set(['locks', 'elections', 'services'])

/** Matches the path of task_queue, in that path itself and in any path of its `ddl` subtree. */
const TASK_QUEUE_ROOT = /^.*\/task_queue(?=\/ddl(\/|$)|$)/

const CLICKHOUSE_TABLE_REMEDY =
  'To remove a replica, run SYSTEM DROP REPLICA in ClickHouse. To rebuild the metadata of a read-only table, run SYSTEM RESTORE REPLICA.'
const CLICKHOUSE_DDL_REMEDY =
  'ClickHouse removes finished tasks by itself. Check system.distributed_ddl_queue for unfinished ones.'

export async function ownerFindings(planning: PlanContext): Promise<Finding[]> {
  const { path } = planning.data
  const queueFindings = await ddlQueueFindings(planning)
  const reportedPaths = new Set(queueFindings.map((finding) => finding.path))
  const owners = (await sampledOwners(planning)).filter((owner) => !reportedPaths.has(owner.path))

  const runningOwners = owners.filter(({ running }) => running)
  const idleOwners = owners.filter(({ running, kind }) => !running && !STATELESS_KINDS.has(kind))
  return [
    ...runningOwners.map((owner) => runningOwnerFinding(owner, path)),
    ...idleOwnerFindings(idleOwners, path),
    ...queueFindings,
  ]
}

function runningOwnerFinding(owner: Owner, deletedPath: string): Finding {
  const message = `the running application ${owner.kind} at ${owner.path} owns znodes in ${deletedPath}`
  return znodeFinding('znode.in-use', 'warning', message, ownerDetails(owner))
}

/** Reports the first applications without a session. The last finding counts the rest. */
function idleOwnerFindings(owners: readonly Owner[], deletedPath: string): Finding[] {
  const shownOwners = owners.slice(0, SHOWN_IDLE_OWNERS)
  const omittedCount = owners.length - shownOwners.length
  return shownOwners.map((owner) => {
    const more = owner === shownOwners.at(-1) && omittedCount > 0 ? `; at least ${omittedCount} more are affected` : ''
    const message = `${owner.type} at ${owner.path} owns znodes in ${deletedPath}: no session of it was found, but it may still need them${more}`
    return znodeFinding('znode.owned', 'warning', message, ownerDetails(owner))
  })
}

function ownerDetails({ kind, path }: Owner) {
  const remedy = kind === 'clickhouse' ? CLICKHOUSE_TABLE_REMEDY : undefined
  return { path, evidence: { application: kind }, remedy }
}

/**
 * Finds ClickHouse's queue of ON CLUSTER statements at, above or below the path. No ephemeral znode shows that the
 * queue is in use, so any queue that exists is reported.
 */
async function ddlQueueFindings({ connection, data: { path } }: PlanContext): Promise<Finding[]> {
  const enclosingRoot = TASK_QUEUE_ROOT.exec(path)?.[0]
  const roots =
    enclosingRoot === undefined
      ? ['task_queue', 'clickhouse/task_queue'].map((name) => childPath(path, name))
      : [enclosingRoot]
  const queuePaths = roots.map((root) => `${root}/ddl`)
  const znodes = await readStats(connection, queuePaths)
  const existingQueues = znodes.filter(({ state }) => state !== 'missing')
  return existingQueues.map(({ path: queue }) => {
    const message = `the ClickHouse DDL queue at ${queue} owns znodes in ${path}: servers may be using it`
    const details = { path: queue, evidence: { application: 'clickhouse' }, remedy: CLICKHOUSE_DDL_REMEDY }
    return znodeFinding('znode.owned', 'warning', message, details)
  })
}
