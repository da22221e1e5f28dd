/*
 * Finds the unfinished ON CLUSTER tasks. The value of a task lists its hosts, and a host is pending until it has a
 * result under the task's `finished` znode.
 */

import { type Context, parseValue } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { Report } from '../report.ts'
import { bytesOf, type Value, type ValueReader } from '../values.ts'
import { DDL_ENTRY, type DdlEntry } from './formats.ts'
import { pickStatus } from './layout.ts'

export interface Task extends DdlEntry {
  readonly node: TreeNode
  /** The ids of the hosts that have not finished it. */
  readonly pending: readonly string[]
  /** Whether the task's `active` znode was deleted, which is the first step in the cleanup of an old task. */
  readonly isHalfRemoved: boolean
}

/** Returns the tasks that at least one host has yet to finish, oldest first. */
export async function readUnfinished(
  nodes: readonly TreeNode[],
  { values, report }: Context,
): Promise<readonly Task[]> {
  const unconfirmedTasks: Task[] = []
  const paths = nodes.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const task = parseTask(nodes, index, value, report)
    if (task !== undefined && task.pending.length > 0) unconfirmedTasks.push(task)
  })
  const tasks = await Promise.all(unconfirmedTasks.map((task) => withoutFinishedHosts(task, values)))
  return tasks.filter(({ pending }) => pending.length > 0).sort((a, b) => (a.node.name < b.node.name ? -1 : 1))
}

/** Parses the task at `index` in the queue. Undefined if its hosts or their results are unknown. */
function parseTask(nodes: readonly TreeNode[], index: number, value: Value, report: Report): Task | undefined {
  const node = nodes[index]!
  const { active, finished } = pickStatus(node)
  // `creates` counts every child that was ever created.
  const hasDeletedChild = (node.creates ?? 0) > node.childCount
  const isHalfRemoved = active === undefined && hasDeletedChild
  const hasLostContent = isHalfRemoved && (finished === undefined || !bytesOf(value)?.length)
  if (finished?.unreadable || hasLostContent) return undefined

  const entry = parseValue(report, node.path, value, DDL_ENTRY)
  if (!entry) return undefined
  const finishedHosts = new Set([...(finished?.children() ?? [])].map(({ name }) => name))
  // The cleanup deletes a task's results too. Hosts work in order, so a result for a later task counts instead.
  const hasMovedOn = (id: string): boolean =>
    isHalfRemoved && nodes.slice(index + 1).some((laterTask) => pickStatus(laterTask).finished?.has(id))
  const pending = [...new Set(entry.hosts)].filter((id) => !finishedHosts.has(id) && !hasMovedOn(id))
  return { ...entry, node, pending, isHalfRemoved }
}

/** A host may have finished since a live walk listed the task, so the missing results are looked up again. */
async function withoutFinishedHosts(task: Task, values: ValueReader): Promise<Task> {
  const results = await values.all(task.pending.map((id) => task.node.below(`finished/${id}`)))
  return { ...task, pending: task.pending.filter((_, i) => results[i] === 'missing') }
}
