/* Warns when an application owns znodes that are to be deleted. */
import type { Owner } from '../../../apps/owners.ts'
import { znodeFinding } from '../../../change/znodes/findings.ts'
import { readStats } from '../../../change/znodes/read.ts'
import type { Session } from '../../../net/client/types.ts'
import type { Finding } from '../../../support/finding.ts'
import { noProgress } from '../../../support/progress.ts'
import { childPath, isWithin } from '../../../support/znode-path.ts'
import { liveTree } from '../../../znodes/live/source.ts'
import type { PlanContext } from './plan-context.ts'

/** Detection keeps its tree in memory, so it gets a sample. This limits each child list outside the deleted subtree. */
const MAX_CHILDREN_OUTSIDE = 2000
/** The total number of znodes that are listed inside the deleted subtree. */
const SAMPLED_ZNODES = 2000
/** The number of planned deletes whose paths are always in the sample. */
const SAMPLED_DELETES = 20
/** The root of an application has few children, and is recognized only if all of them are listed. */
const MAX_APP_ROOT_CHILDREN = 50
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
  const owners = (await sampledOwners(planning)).filter(
    (owner) =>
      (owner.running || !STATELESS_KINDS.has(owner.kind)) && !queueFindings.some((queue) => queue.path === owner.path),
  )
  const idleOwners = owners.filter(({ running }) => !running)
  const shownOwners = [...owners.filter(({ running }) => running), ...idleOwners.slice(0, SHOWN_IDLE_OWNERS)]
  const omittedCount = idleOwners.length - SHOWN_IDLE_OWNERS

  const findings = shownOwners.map((owner) => {
    const { kind, type, path: root, running } = owner
    const remedy = kind === 'clickhouse' ? CLICKHOUSE_TABLE_REMEDY : undefined
    const details = { path: root, evidence: { application: kind }, remedy }
    const claim = `at ${root} owns znodes in ${path}`
    if (running) return znodeFinding('znode.in-use', 'warning', `the running application ${kind} ${claim}`, details)
    const more = owner === shownOwners.at(-1) && omittedCount > 0 ? `; at least ${omittedCount} more are affected` : ''
    const message = `${type} ${claim}: no session of it was found, but it may still need them${more}`
    return znodeFinding('znode.owned', 'warning', message, details)
  })
  return [...findings, ...queueFindings]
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

async function sampledOwners({ connection, data: { path }, planner, edits }: PlanContext): Promise<readonly Owner[]> {
  const { applicationsOwning } = await import('../../../apps/owners.ts')
  const { real } = connection
  // The sample always includes ephemerals, because they show that an application is running.
  const deletedPaths = edits.phases.delete.first.slice(0, SAMPLED_DELETES).map((edit) => edit.path)
  const requiredPaths = [path, ...planner.observed.ephemerals.first, ...deletedPaths].map(real)
  return connection.read((session) => {
    const children = sampledChildren(session, real(path), requiredPaths)
    return applicationsOwning(liveTree({ session: { ...session, children }, real, findings: [] }, noProgress), path)
  })
}

/** Lists children as the session does, but reduces a long list to the names that lead to `requiredPaths`. */
function sampledChildren(session: Session, subtree: string, requiredPaths: readonly string[]): Session['children'] {
  let remainingZnodes = SAMPLED_ZNODES
  const limitFor = (isInside: boolean): number => (isInside ? Math.max(remainingZnodes, 0) : MAX_CHILDREN_OUTSIDE)
  return async (parent) => {
    const stat = await session.exists(parent)
    if (stat === null) return session.children(parent)

    const isInside = isWithin(parent, subtree)
    if (stat.numChildren > limitFor(isInside)) {
      const names = requiredChildren(parent, requiredPaths)
      // A short list that leads to a required path may be an application's root, so it is listed despite the limit.
      if (names.length === 0 || stat.numChildren > MAX_APP_ROOT_CHILDREN) return { names, stat }
    }
    if (isInside) remainingZnodes -= stat.numChildren
    return stat.numChildren === 0 ? { names: [], stat } : session.children(parent)
  }
}

function requiredChildren(parent: string, requiredPaths: readonly string[]): string[] {
  const nameStart = parent === '/' ? 1 : parent.length + 1
  const descendants = requiredPaths.filter((path) => path !== parent && isWithin(path, parent))
  return [...new Set(descendants.map((path) => path.slice(nameStart).split('/', 1)[0]!))]
}
