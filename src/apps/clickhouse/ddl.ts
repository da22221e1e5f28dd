/* The queue of ON CLUSTER statements. Each host works through it in order, and records its result under `finished`. */

import { spanText } from '../../support/duration.ts'
import { groupBy } from '../../support/group.ts'
import { hostPort } from '../../support/host-port.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context, parseValue } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { downHostTest } from './ddl-hosts.ts'
import { DDL_ENTRY, type DdlEntry, errorCodeIn, parseHostId } from './formats.ts'
import { pickStatus, TASK, type TableLayout } from './layout.ts'
import { DDL_START_MS, DDL_TIMEOUT_MS } from './limits.ts'

export interface DdlTask extends Age {
  readonly name: string
  /** @description Only the leading keywords, because the statement can contain a password. */
  readonly statement: string | null
  /** @description The hosts that have not finished it. */
  readonly waitingFor: readonly string[]
}

export interface DdlQueue {
  readonly kind: 'ddl-queue'
  readonly path: string
  /** @description The number of its warnings and errors. */
  readonly problems: Count
  readonly tasks: Count
  readonly unfinished: readonly DdlTask[]
}

interface Task extends DdlEntry {
  readonly node: TreeNode
  /** The ids of the hosts that have not finished it. */
  readonly pending: readonly string[]
  /** Whether the task's `active` znode was deleted, which is the first step in the cleanup of an old task. */
  readonly isHalfRemoved: boolean
}

/** `tables` must include every table in the tree, because their replicas show which servers are down. */
export async function readDdlQueue(
  queue: TreeNode,
  tables: readonly TableLayout[],
  context: Context,
): Promise<DdlQueue> {
  const nodes = queue.sortedChildren().filter(({ name }) => TASK.test(name))
  const [tasks] = await Promise.all([readUnfinished(nodes, context), noteFailures(queue, nodes, context)])
  const waits = tasks.flatMap((task) => task.pending.map((id) => ({ id, task })))
  const isDown = downHostTest(queue, tables, context)
  const hostChecks = [...groupBy(waits, ({ id }) => id)].map(([id, hostWaits]) =>
    checkHost({ queue, nodes, id, tasks: hostWaits.map(({ task }) => task), isDown }, context),
  )
  return {
    kind: 'ddl-queue',
    path: queue.path,
    problems: (await Promise.all(hostChecks)).filter((isStuck) => isStuck).length,
    tasks: nodes.length,
    unfinished: tasks.map(({ node, statement, pending }) => ({
      name: node.name,
      statement,
      waitingFor: pending.map((id) => hostPort(parseHostId(id))),
      ...ageOf(node, context),
    })),
  }
}

/** Returns the tasks that at least one host has yet to finish, oldest first. */
async function readUnfinished(nodes: readonly TreeNode[], { values, report }: Context): Promise<readonly Task[]> {
  const unconfirmedTasks: Task[] = []
  const paths = nodes.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const node = nodes[index]!
    const { active, finished } = pickStatus(node)
    // `creates` counts every child that was ever created.
    const hasDeletedChild = (node.creates ?? 0) > node.childCount
    const isHalfRemoved = active === undefined && hasDeletedChild
    const hasLostContent = isHalfRemoved && (finished === undefined || !bytesOf(value)?.length)
    if (finished?.unreadable || hasLostContent) return

    const entry = parseValue(report, node.path, value, DDL_ENTRY)
    if (!entry) return
    const finishedHosts = new Set([...(finished?.children() ?? [])].map(({ name }) => name))
    // The cleanup deletes a task's results too. Hosts work in order, so a result for a later task counts instead.
    const hasMovedOn = (id: string): boolean =>
      isHalfRemoved && nodes.slice(index + 1).some((laterTask) => pickStatus(laterTask).finished?.has(id))
    const pending = [...new Set(entry.hosts)].filter((id) => !finishedHosts.has(id) && !hasMovedOn(id))
    if (pending.length > 0) unconfirmedTasks.push({ ...entry, node, pending, isHalfRemoved })
  })
  // A host may have finished since a live walk listed the task, so the missing results are looked up again.
  const dropFinishedHosts = async (task: Task): Promise<Task> => {
    const results = await values.all(task.pending.map((id) => task.node.below(`finished/${id}`)))
    return { ...task, pending: task.pending.filter((_, i) => results[i] === 'missing') }
  }
  const tasks = await Promise.all(unconfirmedTasks.map(dropFinishedHosts))
  return tasks.filter(({ pending }) => pending.length > 0).sort((a, b) => (a.node.name < b.node.name ? -1 : 1))
}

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
async function checkHost({ queue, nodes, id, tasks, isDown }: Host, context: Context): Promise<boolean> {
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

/** The size of a successful result: the code 0 and a line feed. */
const SUCCESS_BYTES = 2

/** Adds one note for each host, without the error text, which can contain a password. `tasks` are oldest first. */
async function noteFailures(queue: TreeNode, tasks: readonly TreeNode[], context: Context): Promise<void> {
  // Only a result that is longer than a success can be a failure. Its `code` is filled in by the read below.
  const results = tasks.flatMap((task) =>
    [...(pickStatus(task).finished?.children() ?? [])]
      .filter(({ dataBytes }) => dataBytes > SUCCESS_BYTES)
      .map((node) => ({ task: task.name, node, code: 0 })),
  )
  const paths = results.map(({ node }) => node.path)
  await context.values.each(paths, (value, index) => {
    results[index]!.code = errorCodeIn(bytesOf(value))
  })
  const failures = results.filter(({ code }) => code !== 0)
  for (const [id, hostFailures] of groupBy(failures, ({ node }) => node.name)) {
    const { task, code } = hostFailures.at(-1)!
    const host = hostPort(parseHostId(id))
    const earlierTasksText =
      hostFailures.length === 1 ? '' : `, as did ${plural(hostFailures.length - 1, 'earlier task')}`
    const message = `ON CLUSTER task ${task} in ${queue.path} failed on ${host} with code ${code}${earlierTasksText}`
    const evidence = { task, host, code, tasks: hostFailures.length }
    context.report.add('clickhouse.ddl-failed', 'info', message, { path: queue.path, evidence })
  }
}
