/* The queue of ON CLUSTER statements. Each host works through it in order, and records its result under `finished`. */

import { spanText } from '../../support/duration.ts'
import { groupBy } from '../../support/group.ts'
import { type HostPort, hostPort } from '../../support/host-port.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, bytesOf, type Context, parseValue } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { addressIn, DDL_ENTRY, type DdlEntry, errorCodeIn, parseHostId } from './formats.ts'
import { isHeld, pickReplica, pickStatus, TASK, type TableLayout } from './layout.ts'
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
  let servers: Promise<readonly Server[]> | undefined
  const isDown = async (id: string): Promise<boolean> => {
    // Current releases register the hosts in a sibling znode of the queue.
    const registration = queue.sibling('replicas')?.child(id)
    if (registration !== undefined && !registration.unreadable) return !isHeld(registration.child('active'))
    servers ??= readServers(tables, context)
    const matchingServers = (await servers).filter(({ address }) => isSameServer(address, parseHostId(id)))
    return matchingServers.length > 0 && matchingServers.every(({ active }) => !active)
  }

  const hosts = [...groupBy(waits, ({ id }) => id)].map(([id, hostWaits]) =>
    checkHost({ queue, nodes, id, tasks: hostWaits.map(({ task }) => task), isDown }, context),
  )
  return {
    kind: 'ddl-queue',
    path: queue.path,
    problems: (await Promise.all(hosts)).filter((isStuck) => isStuck).length,
    tasks: nodes.length,
    unfinished: tasks.map(({ node, statement, pending }) => ({
      name: node.name,
      statement,
      waitingFor: pending.map((id) => hostPort(parseHostId(id))),
      ...ageOf(node, context),
    })),
  }
}

async function readUnfinished(nodes: readonly TreeNode[], { values, report }: Context): Promise<readonly Task[]> {
  const candidates: Task[] = []
  const paths = nodes.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const node = nodes[index]!
    const { active, finished } = pickStatus(node)
    const isHalfRemoved = active === undefined && (node.creates ?? 0) > node.childCount
    const hasLostContent = isHalfRemoved && (finished === undefined || !bytesOf(value)?.length)
    if (finished?.unreadable || hasLostContent) return

    const entry = parseValue(report, node.path, value, DDL_ENTRY)
    if (!entry) return
    const done = new Set([...(finished?.children() ?? [])].map(({ name }) => name))
    // The cleanup also deletes the results, but a host that has finished a later task is past this one.
    const isPast = (id: string): boolean =>
      isHalfRemoved && nodes.slice(index + 1).some((later) => pickStatus(later).finished?.has(id))
    const pending = [...new Set(entry.hosts)].filter((id) => !done.has(id) && !isPast(id))
    if (pending.length > 0) candidates.push({ ...entry, node, pending, isHalfRemoved })
  })
  // A host may have finished since a live walk listed the task.
  const confirm = async (task: Task): Promise<Task> => {
    const results = await values.all(task.pending.map((id) => task.node.below(`finished/${id}`)))
    return { ...task, pending: task.pending.filter((_, i) => results[i] === 'missing') }
  }
  const tasks = await Promise.all(candidates.map(confirm))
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

/** Returns whether the host's oldest task is stuck. */
async function checkHost({ queue, nodes, id, tasks, isDown }: Host, context: Context): Promise<boolean> {
  const { node, statement, isHalfRemoved } = tasks[0]!
  const host = hostPort(parseHostId(id))
  const { ageMs } = ageOf(node, context)
  const resultIn = (task: TreeNode): TreeNode | undefined => pickStatus(task).finished?.child(id)
  const previous = nodes.slice(0, nodes.indexOf(node)).findLast(resultIn)
  const idleMs = Math.min(ageMs ?? 0, ageOf(previous && resultIn(previous), context).ageMs ?? Number.POSITIVE_INFINITY)
  const isRunning = (await context.stat(node.below(`active/${id}`))) !== 'missing'
  const isStopped = !isRunning && (await isDown(id))
  const isOverdue = (ageMs ?? 0) > DDL_TIMEOUT_MS
  const isIgnored = !isRunning && idleMs > DDL_START_MS
  const isStuck = isHalfRemoved || isOverdue || isStopped || isIgnored

  const { state, remedy } = explainWait(host, { isRunning, isStopped, isHalfRemoved })
  const task = `ON CLUSTER task ${node.name}${statement === null ? '' : ` (${statement})`} in ${queue.path}`
  const age = ageMs === null ? '' : ` for ${spanText(ageMs)}`
  const more = tasks.length === 1 ? '' : `; ${plural(tasks.length - 1, 'later task')} must wait too`
  const message = `${task} has waited${age} on ${host}, which ${state}${more}`
  const details = { path: queue.path, evidence: { task: node.name, host, tasks: tasks.length, ageMs } }
  if (isStuck) context.report.add('clickhouse.ddl-hanging', 'warning', message, { ...details, remedy })
  else context.report.add('clickhouse.ddl-unfinished', 'info', message, details)
  return isStuck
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

interface Server {
  readonly address: HostPort
  readonly active: boolean
}

/** Reads only one active replica per session. */
async function readServers(tables: readonly TableLayout[], { values }: Context): Promise<readonly Server[]> {
  const sessions = new Set<bigint | null>()
  const replicas: { readonly path: string; readonly active: boolean }[] = []
  for (const table of tables) {
    for (const replica of table.nodes.replicas?.children() ?? []) {
      const marker = pickReplica(replica).is_active
      if (replica.unreadable || (marker !== undefined && sessions.has(marker.session))) continue
      if (marker?.session) sessions.add(marker.session)
      replicas.push({ path: replica.below('host'), active: isHeld(marker) })
    }
  }

  const servers = new Map<string, Server>()
  const paths = replicas.map(({ path }) => path)
  await values.each(paths, (value, index) => {
    const address = addressIn(bytesOf(value))
    const { active } = replicas[index]!
    if (address !== null) servers.set(`${hostPort(address)} ${active}`, { address, active })
  })
  return [...servers.values()]
}

/** A replica records its fully qualified host name, while a cluster definition often has the short one. */
function isSameServer(a: HostPort, b: HostPort): boolean {
  if (a.port !== b.port) return false
  const hostA = normalizeHost(a.host)
  const hostB = normalizeHost(b.host)
  return hostA === hostB || hostA.startsWith(`${hostB}.`) || hostB.startsWith(`${hostA}.`)
}

function normalizeHost(host: string): string {
  return host === 'localhost' ? '127.0.0.1' : host.toLowerCase()
}

/** The size of a successful result: the code 0 and a line feed. */
const SUCCESS_BYTES = 2

/** Adds one note for each host, without the error text, which can contain a password. `tasks` are oldest first. */
async function noteFailures(queue: TreeNode, tasks: readonly TreeNode[], context: Context): Promise<void> {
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
    const earlier = hostFailures.length === 1 ? '' : `, as did ${plural(hostFailures.length - 1, 'earlier task')}`
    const message = `ON CLUSTER task ${task} in ${queue.path} failed on ${host} with code ${code}${earlier}`
    const evidence = { task, host, code, tasks: hostFailures.length }
    context.report.add('clickhouse.ddl-failed', 'info', message, { path: queue.path, evidence })
  }
}
