/* Reads and checks a database with the Replicated engine. */

import { textOf } from '../../formats/txnlog/filter.ts'
import { spanText } from '../../support/duration.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { ageAt, type Context, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { Report } from '../report.ts'
import { bytesOf } from '../values.ts'
import { POINTER, sequenceName, sequenceNumbers } from './formats.ts'
import { isHeld } from './layout.ts'
import { DDL_TIMEOUT_MS } from './limits.ts'

export interface DatabaseReplica {
  /** @description SHARD|REPLICA. */
  readonly name: string
  /** @description Null if it is unknown. Early releases do not record it. */
  readonly active: boolean | null
  readonly halfDropped: boolean
  /** @description The statements that it has not yet applied. */
  readonly lag: Count | null
  /** @description The age of the oldest of them that is still in the log. */
  readonly lagMs: Count | null
}

export interface Database {
  readonly kind: 'database'
  readonly path: string
  /** @description The number of its warnings and errors. */
  readonly problems: Count
  readonly maxLogPointer: Count | null
  readonly replicas: readonly DatabaseReplica[]
}

/** A database with the Replicated engine, whose replicas apply a common log of DDL statements. */
export async function readDatabase(root: TreeNode, context: Context): Promise<Database> {
  const { path } = root
  const replicasNode = root.child('replicas')!
  // This is read before the replicas' pointers, so that a statement added in between is not counted as lag.
  const maxLogPointer = (await readParsed(context, root.below('max_log_ptr'), POINTER)) ?? null
  const logNumbers = sequenceNumbers(root.child('log'), 'query-')
  const readReplica = async (node: TreeNode): Promise<DatabaseReplica> => {
    const [value, pointer] = await Promise.all([
      context.values.one(node.path),
      readParsed(context, node.below('log_ptr'), POINTER),
    ])
    const bytes = bytesOf(value)
    // The pointer is undefined if its znode is missing (a half-dropped replica), and null if it cannot be read.
    const isPointerKnown = pointer !== undefined && pointer !== null
    const lag = !isPointerKnown || maxLogPointer === null ? null : Math.max(0, maxLogPointer - pointer)
    const nextEntry = lag ? logNumbers.find((number) => number > pointer!) : undefined
    return {
      name: node.name,
      active: inferActive(node),
      halfDropped: pointer === undefined || (bytes !== null && textOf(bytes) === 'DROPPED'),
      lag,
      lagMs: nextEntry === undefined ? null : await ageAt(root.below(sequenceName('log/query-', nextEntry)), context),
    }
  }

  const replicas = await Promise.all(replicasNode.sortedChildren().map(readReplica))
  const report = new Report(context.report)
  for (const replica of replicas) checkReplica(path, replica, report)
  if (replicas.length === 0 && !replicasNode.unreadable) {
    const message = `database ${path} has no replicas: its znodes are left from a drop or a failed CREATE DATABASE`
    const remedy = 'Check in system.databases whether a server still has a database with this path.'
    report.add('clickhouse.no-replicas', 'warning', message, { path, remedy })
  }
  return { kind: 'database', path, problems: report.problems, maxLogPointer, replicas }
}

/**
 * Whether the replica is active, or null if that is unknown. Early releases never create the `active` znode, so its
 * absence means "inactive" only if a child of the replica was deleted at some time.
 */
function inferActive(replica: TreeNode): boolean | null {
  if (replica.has('active')) return isHeld(replica.child('active'))
  return (replica.creates ?? 0) > replica.childCount ? false : null
}

function checkReplica(path: string, replica: DatabaseReplica, report: Report): void {
  const { name, active, halfDropped, lag, lagMs } = replica
  const subject = `replica ${name} of database ${path}`
  const details = { path, evidence: { replica: name, lag, lagMs } }
  const lagText = `${plural(lag ?? 0, 'statement')} behind`
  if (halfDropped) {
    report.add('clickhouse.replica-incomplete', 'warning', `${subject} is half-dropped`, details)
  } else if (active === false) {
    const message = `${subject} is inactive${lag ? ` and ${lagText}` : ''}: DDL statements wait for it`
    const remedy =
      'Start its server. If it runs, check its log. If it was removed, check whether its data is still needed.'
    report.add('clickhouse.replica-inactive', 'warning', message, { ...details, remedy })
  } else if (lagMs !== null && lagMs > DDL_TIMEOUT_MS) {
    const message = `${subject} is ${lagText}; the oldest has waited for ${spanText(lagMs)}`
    const remedy = 'Check the log of its server for the statement that fails.'
    report.add('clickhouse.replica-lag', 'warning', message, { ...details, remedy })
  }
}
