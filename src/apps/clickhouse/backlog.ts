/*
 * Measures how long a replica's work has waited. A replica copies entries from the table's log to its own queue, and
 * executes them from there. Its backlog consists of the log entries that it has not copied and the entries in its
 * queue.
 */

import { baseName } from '../../support/znode-path.ts'
import { ageAt, type Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf } from '../values.ts'
import { longOperationIn, sequenceName, sequenceNumbers } from './formats.ts'
import { MAX_DELAY_MS, MAX_QUEUE_SIZE, MUTATION_STALL_MS } from './limits.ts'
import type { Logs, QueueEntry, Replica, ReplicaFacts } from './replica.ts'

export function hasBacklog({ replica }: ReplicaFacts): boolean {
  return (replica.lag ?? 0) > 0 || (replica.queueSize ?? 0) > 0
}

/** Adds the ages of the oldest unread log entry and the oldest queue entry, and the entries if any may be overdue. */
export async function withAges(facts: ReplicaFacts, logs: Logs, context: Context): Promise<ReplicaFacts> {
  const { replica, queue, mutationPointer } = facts
  const unreadPath = firstUnreadPath(replica, logs)
  const queuePaths = oldestQueuePaths(queue)
  const lagMs = unreadPath === undefined ? null : await ageAt(unreadPath, context)
  const queueAgeMs = queuePaths.length === 0 ? null : await ageAt(queuePaths[0]!, context)

  const hasWork = replica.active === true && queuePaths.length > 0
  const mayBeOverdue =
    hasWork && ((queueAgeMs ?? 0) > MAX_DELAY_MS || (await hasOldMutation(logs, mutationPointer, context)))
  const entries = mayBeOverdue ? await readEntries(queuePaths, context) : []
  return { ...facts, replica: { ...replica, lagMs, queueAgeMs }, entries }
}

function firstUnreadPath({ lag, logPointer }: Replica, { root, log }: Logs): string | undefined {
  if (!lag) return undefined
  // The lag is known only if both the log and the pointer are.
  const entry = log!.find((number) => number >= logPointer!)
  return entry === undefined ? undefined : root.below(sequenceName('log/log-', entry))
}

function oldestQueuePaths(queue: TreeNode | undefined): string[] {
  if (queue === undefined) return []
  const numbers = sequenceNumbers(queue, 'queue-').slice(0, MAX_QUEUE_SIZE)
  return numbers.map((number) => queue.below(sequenceName('queue-', number)))
}

async function hasOldMutation({ root, mutations }: Logs, pointer: number | null, context: Context): Promise<boolean> {
  const oldestMutation = pointer === null ? undefined : mutations.find((number) => number > pointer)
  if (oldestMutation === undefined) return false
  const ageMs = await ageAt(root.below(sequenceName('mutations/', oldestMutation)), context)
  return ageMs !== null && ageMs > MUTATION_STALL_MS
}

/** Entries of a queue or of the log. Deleted entries are omitted. */
export async function readEntries(paths: readonly string[], context: Context): Promise<readonly QueueEntry[]> {
  const pendingAges = Promise.all(paths.map((path) => ageAt(path, context)))
  const [rawValues, agesMs] = await Promise.all([context.values.all(paths), pendingAges])
  return paths.flatMap((path, i) => {
    const bytes = bytesOf(rawValues[i])
    return bytes === null ? [] : [{ name: baseName(path), ageMs: agesMs[i] ?? 0, operation: longOperationIn(bytes) }]
  })
}
