/* Reads and checks the overseer's queues of state updates and of Collections API requests. */

import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context, parseValue } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { REQUEST, type Request } from './formats.ts'
import { descendant } from './layout.ts'

export interface OverseerQueue {
  readonly path: string
  /** @description A request stays in its queue while it runs. Null if the queue is unreadable. */
  readonly items: Count | null
  readonly oldest: Age
}

/** The overseer applies a state update within seconds. */
const STATE_UPDATE_MS = 60_000
/** The client of a synchronous request times out after three minutes, so one of this age is overdue. */
export const REQUEST_MS = 600_000
const MAX_READ_REQUESTS = 1000

interface QueuedRequest extends Request {
  readonly ageMs: number
  /** Only an asynchronous request is marked as running. */
  readonly running: boolean
}

export function queueOf(
  root: TreeNode,
  name: string,
  context: Context,
): { queue: OverseerQueue; nodes: readonly TreeNode[] } {
  const directory = descendant(root, 'overseer', name)
  // The other children, `qnr-`, are for responses.
  const nodes = directory?.sortedChildren().filter((child) => child.name.startsWith('qn-')) ?? []
  const items = directory === null ? null : nodes.length
  return { queue: { path: root.below(`overseer/${name}`), items, oldest: ageOf(nodes[0], context) }, nodes }
}

export async function readRequests(
  root: TreeNode,
  nodes: readonly TreeNode[],
  context: Context,
): Promise<readonly QueuedRequest[]> {
  const oldestNodes = nodes.slice(0, MAX_READ_REQUESTS)
  const values = await context.values.all(oldestNodes.map(({ path }) => path))
  const markers = descendant(root, 'overseer', 'collection-map-running')
  return oldestNodes.flatMap((node, index) => {
    const request = parseValue(context.report, node.path, values[index]!, REQUEST)
    if (!request) return []
    const running = request.asyncId !== null && markers?.has(`mn-${request.asyncId}`) === true
    return [{ ...request, running, ageMs: ageOf(node, context).ageMs ?? 0 }]
  })
}

export function checkQueues(
  path: string,
  updates: OverseerQueue,
  requests: OverseerQueue,
  queuedRequests: readonly QueuedRequest[],
  { report }: Context,
): void {
  const minutes = (ms: number): string => plural(Math.floor(ms / 60_000), 'minute')
  const updateMs = updates.oldest.ageMs ?? 0
  if (updateMs > STATE_UPDATE_MS) {
    const message = `${updates.path} has ${plural(updates.items!, 'state update')}, the oldest for ${minutes(updateMs)}, so state.json is stale`
    report.add('solr.queue-stuck', 'error', message, { path, evidence: { items: updates.items, ageMs: updateMs } })
  }

  const overdueRequests = queuedRequests.filter(({ ageMs }) => ageMs > REQUEST_MS)
  // A long task, such as a backup, holds a lock that other requests for its collection wait for.
  const busyCollections = new Set(queuedRequests.filter(({ running }) => running).map(({ collection }) => collection))
  const stuckRequest = overdueRequests.find(({ collection }) => !busyCollections.has(collection))
  const reportedRequest = stuckRequest ?? overdueRequests[0]
  if (reportedRequest === undefined) return

  const { operation, collection, ageMs } = reportedRequest
  const request = `${operation.toUpperCase()}${collection === null ? '' : ` of ${collection}`}`
  const message = `${requests.path} has ${plural(requests.items!, 'request')}; ${request} has not finished after ${minutes(ageMs)}`
  const details = { path, evidence: { items: requests.items, ageMs } }
  if (stuckRequest === undefined) report.add('solr.in-progress', 'info', message, details)
  else report.add('solr.queue-stuck', 'warning', message, details)
}
