/*
 * Explains why an ON CLUSTER task waits for a host. A host runs its tasks in order, so only its oldest unfinished one
 * is examined.
 */

import { spanText } from '../../support/duration.ts'
import { hostPort } from '../../support/host-port.ts'
import { plural } from '../../support/plural.ts'
import { ageOf, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { Task } from './ddl-tasks.ts'
import { parseHostId } from './formats.ts'
import { pickStatus } from './layout.ts'
import { DDL_START_MS, DDL_TIMEOUT_MS } from './limits.ts'

interface Host {
  readonly queue: TreeNode
  /** All tasks, oldest first. */
  readonly nodes: readonly TreeNode[]
  readonly id: string
  /** The tasks that the host has not finished. */
  readonly tasks: readonly Task[]
  isDown(id: string): Promise<boolean>
}

/** Reports the host's oldest unfinished task, and returns whether it is stuck. */
export async function checkHost({ queue, nodes, id, tasks, isDown }: Host, context: Context): Promise<boolean> {
  const { node, statement, isHalfRemoved } = tasks[0]!
  const host = hostPort(parseHostId(id))
  const { ageMs } = ageOf(node, context)
  // The host could start the task once the task existed and the host had finished its previous one.
  const idleMs = Math.min(ageMs ?? 0, msSinceLastResult(id, nodes.slice(0, nodes.indexOf(node)), context))
  const isRunning = (await context.stat(node.below(`active/${id}`))) !== 'missing'
  const isStopped = !isRunning && (await isDown(id))
  const isOverdue = (ageMs ?? 0) > DDL_TIMEOUT_MS
  const isIgnored = !isRunning && idleMs > DDL_START_MS
  const isStuck = isHalfRemoved || isOverdue || isStopped || isIgnored

  const { state, remedy } = explainWait(host, { isRunning, isStopped, isHalfRemoved })
  const task = `ON CLUSTER task ${node.name}${statement === null ? '' : ` (${statement})`} in ${queue.path}`
  const ageText = ageMs === null ? '' : ` for ${spanText(ageMs)}`
  const laterTasksText = tasks.length === 1 ? '' : `; ${plural(tasks.length - 1, 'later task')} must wait too`
  const message = `${task} has waited${ageText} on ${host}, which ${state}${laterTasksText}`
  const details = { path: queue.path, evidence: { task: node.name, host, tasks: tasks.length, ageMs } }
  if (isStuck) context.report.add('clickhouse.ddl-hanging', 'warning', message, { ...details, remedy })
  else context.report.add('clickhouse.ddl-unfinished', 'info', message, details)
  return isStuck
}

/** Infinite if the host has finished none of the tasks, or the time is unknown. */
function msSinceLastResult(id: string, earlierTasks: readonly TreeNode[], context: Context): number {
  const resultIn = (task: TreeNode): TreeNode | undefined => pickStatus(task).finished?.child(id)
  const lastFinishedTask = earlierTasks.findLast(resultIn)
  if (lastFinishedTask === undefined) return Number.POSITIVE_INFINITY
  return ageOf(resultIn(lastFinishedTask), context).ageMs ?? Number.POSITIVE_INFINITY
}

interface TaskProgress {
  readonly isRunning: boolean
  readonly isStopped: boolean
  readonly isHalfRemoved: boolean
}

function explainWait(host: string, progress: TaskProgress): { state: string; remedy?: string } {
  if (progress.isRunning) {
    return {
      state: 'is still running it',
      remedy: `Check the progress of the statement in system.processes on ${host}.`,
    }
  }
  if (progress.isStopped) return { state: 'seems to be down' }
  if (progress.isHalfRemoved) {
    return {
      state: 'cannot start it, because its active znode is missing',
      remedy: `Check the log of ${host} for DDLWorker errors with code 341, and whether the statement has taken effect there.`,
    }
  }
  return { state: 'has not started it' }
}
