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

/** Detection keeps its tree in memory, so it gets a sample of a wide or large subtree. */
const WIDE_CHILDREN = 2000
const SAMPLED_ZNODES = 2000
/** The root of an application has few children, and is recognized only if all of them are listed. */
const ROOT_CHILDREN = 50
const SHOWN_OWNERS = 10

/** These kinds have no state that an application could lose, unless a session owns one of their znodes. */
const STATELESS: ReadonlySet<string> = new Set(['locks', 'elections', 'services'])

const CLICKHOUSE_TABLE =
  'To remove a replica, run SYSTEM DROP REPLICA in ClickHouse. To rebuild the metadata of a read-only table, run SYSTEM RESTORE REPLICA.'
const CLICKHOUSE_DDL =
  'ClickHouse removes finished tasks by itself. Check system.distributed_ddl_queue for unfinished ones.'

export async function ownerFindings(planning: PlanContext): Promise<Finding[]> {
  const { path } = planning.data
  const queues = await ddlQueueFindings(planning)
  const owners = (await sampledOwners(planning)).filter(
    (owner) => (owner.running || !STATELESS.has(owner.kind)) && !queues.some((queue) => queue.path === owner.path),
  )
  const idle = owners.filter(({ running }) => !running)
  const shown = [...owners.filter(({ running }) => running), ...idle.slice(0, SHOWN_OWNERS)]
  const findings = shown.map((owner) => {
    const { kind, type, path: root, running } = owner
    const remedy = kind === 'clickhouse' ? CLICKHOUSE_TABLE : undefined
    const details = { path: root, evidence: { application: kind }, remedy }
    const claim = `at ${root} owns znodes in ${path}`
    if (running) return znodeFinding('znode.in-use', 'warning', `the running application ${kind} ${claim}`, details)
    const more =
      owner === shown.at(-1) && idle.length > SHOWN_OWNERS
        ? `; at least ${idle.length - SHOWN_OWNERS} more are affected`
        : ''
    const message = `${type} ${claim}: no session of it was found, but it may still need them${more}`
    return znodeFinding('znode.owned', 'warning', message, details)
  })
  return [...findings, ...queues]
}

/** ClickHouse uses its queue of ON CLUSTER statements without an ephemeral znode. */
async function ddlQueueFindings({ connection, data: { path } }: PlanContext): Promise<Finding[]> {
  const enclosing = /^.*\/task_queue(?=\/ddl(\/|$)|$)/.exec(path)?.[0]
  const roots =
    enclosing === undefined ? ['task_queue', 'clickhouse/task_queue'].map((name) => childPath(path, name)) : [enclosing]
  const queues = roots.map((root) => `${root}/ddl`)
  return (await readStats(connection, queues)).flatMap(({ path: queue, state }) => {
    const message = `the ClickHouse DDL queue at ${queue} owns znodes in ${path}: servers may be using it`
    const details = { path: queue, evidence: { application: 'clickhouse' }, remedy: CLICKHOUSE_DDL }
    return state === 'missing' ? [] : znodeFinding('znode.owned', 'warning', message, details)
  })
}

async function sampledOwners({ connection, data: { path }, planner, edits }: PlanContext): Promise<readonly Owner[]> {
  const { applicationsOwning } = await import('../../../apps/owners.ts')
  const { real } = connection
  // The sample always includes ephemerals, because they show that an application is running.
  const deleted = edits.phases.delete.first.slice(0, 20).map((one) => one.path)
  const known = [path, ...planner.observed.ephemerals.first, ...deleted].map(real)
  const knownChildren = (parent: string): string[] => {
    const below = known.filter((one) => one !== parent && isWithin(one, parent))
    return [...new Set(below.map((one) => one.slice(parent === '/' ? 1 : parent.length + 1).split('/', 1)[0]!))]
  }
  return connection.read((session) => {
    let budget = SAMPLED_ZNODES
    const children: Session['children'] = async (parent) => {
      const stat = await session.exists(parent)
      if (stat === null) return session.children(parent)
      const inside = isWithin(parent, real(path))
      if (stat.numChildren > (inside ? Math.max(budget, 0) : WIDE_CHILDREN)) {
        const names = knownChildren(parent)
        if (names.length === 0 || stat.numChildren > ROOT_CHILDREN) return { names, stat }
      }
      if (inside) budget -= stat.numChildren
      return stat.numChildren === 0 ? { names: [], stat } : session.children(parent)
    }
    return applicationsOwning(liveTree({ session: { ...session, children }, real, findings: [] }, noProgress), path)
  })
}
