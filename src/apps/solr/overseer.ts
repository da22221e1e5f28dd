/* The overseer of a Solr cluster, its election and its queues. */
import { hex64 } from '../../support/bigint.ts'
import type { Count } from '../../support/json-types.ts'
import { plural } from '../../support/plural.ts'
import { type Age, ageOf, bytesOf, type Context, jsonObject, parseValue, readParsed } from '../application.ts'
import type { TreeNode } from '../node.ts'
import { OVERSEER, REQUEST, type Request } from './formats.ts'
import { blockerOf, type Candidate, candidatesOf, descendant, type LiveNodes } from './layout.ts'

export interface Overseer extends Age {
  /** @description Null if the znode is unreadable or unparsable. */
  readonly node: string | null
  readonly session: bigint | null
}

export interface OverseerQueue {
  readonly path: string
  /** @description A request stays in its queue while it runs. Null if the queue is unreadable. */
  readonly items: Count | null
  readonly oldest: Age
}

export interface OverseerState {
  readonly overseer: Overseer | null
  /** @description The nodes in the overseer's election, starting at its head. */
  readonly overseerCandidates: readonly string[]
  /** @description The overseer's two queues: state updates and Collections API requests. */
  readonly queues: readonly OverseerQueue[]
}

/** The overseer applies a state update within seconds. */
const STATE_UPDATE_MS = 60_000
/** The client of a synchronous request times out after three minutes. */
const REQUEST_MS = 600_000
const MAX_READ_REQUESTS = 1000

interface QueuedRequest extends Request {
  readonly ageMs: number
  /** Only an asynchronous request is marked as running. */
  readonly running: boolean
}

/** Also returns the requests that the overseer is presumably working on. */
export async function readOverseer(
  root: TreeNode,
  live: LiveNodes | null,
  context: Context,
): Promise<OverseerState & { readonly requests: readonly Request[] }> {
  const znode = descendant(root, 'overseer_elect', 'leader')
  const candidates = candidatesOf(descendant(root, 'overseer_elect', 'election'))
  const updates = queueOf(root, 'queue', context)
  const requests = queueOf(root, 'collection-queue-work', context)
  const [node, queued, properties] = await Promise.all([
    znode && readParsed(context, znode.path, OVERSEER),
    readRequests(root, requests.nodes, context),
    root.has('clusterprops.json') ? context.values.one(root.below('clusterprops.json')) : undefined,
  ])
  const overseer =
    node === undefined ? null : { node, session: znode?.session ?? null, ...ageOf(znode ?? undefined, context) }
  const isDisabled = String(jsonObject(bytesOf(properties) ?? new Uint8Array())?.overseerEnabled) === 'false'
  const isGone = isOverseerGone(node, znode, live)
  const blocker = blockerOf(candidates, live, context)
  const { path } = root
  if (isGone && !isDisabled) {
    reportNoOverseer(path, { node, candidates, blocker, live }, updates.queue, requests.queue, context)
  } else if (!isGone) {
    if (blocker !== undefined) reportBlocker("the overseer's election", blocker, path, context)
    checkQueues(path, updates.queue, requests.queue, queued, context)
  }
  return {
    overseer,
    overseerCandidates: candidates.map(({ name }) => name),
    queues: [updates.queue, requests.queue],
    requests: isGone ? [] : queued.filter(({ running, ageMs }) => running || ageMs <= REQUEST_MS),
  }
}

/** `node` is undefined if the leader znode is missing, and null if its value is unknown. */
function isOverseerGone(
  node: string | null | undefined,
  znode: TreeNode | null | undefined,
  live: LiveNodes | null,
): boolean {
  if (node === undefined) return true
  if (node === null) return false
  return live?.names.has(node) === false || !znode?.session
}

interface OverseerElection {
  readonly node: string | null | undefined
  readonly candidates: readonly Candidate[]
  readonly blocker: Candidate | undefined
  readonly live: LiveNodes | null
}

function reportNoOverseer(
  path: string,
  { node, candidates, blocker, live }: OverseerElection,
  updates: OverseerQueue,
  requests: OverseerQueue,
  context: Context,
): void {
  // A stopped cluster without queued work needs no overseer.
  const waiting = (updates.items ?? 0) + (requests.items ?? 0)
  if (live?.names.size === 0 && waiting === 0) return

  const isBlocked = node === undefined && blocker !== undefined && blocker === candidates[0]
  const reason = isBlocked ? blockedText(blocker) : absenceText(node, candidates, live)
  const counts = `${plural(requests.items ?? 0, 'request')} and ${plural(updates.items ?? 0, 'state update')}`
  const message = `the Solr cluster at ${path} has no overseer: ${reason}; ${counts} are queued, and state.json may be stale`
  const evidence = { requests: requests.items, stateUpdates: updates.items, head: candidates[0]?.node.path }
  context.report.add('solr.no-overseer', 'error', message, {
    path,
    evidence,
    remedy: isBlocked ? unblockRemedy(blocker) : undefined,
  })
}

function absenceText(
  node: string | null | undefined,
  candidates: readonly Candidate[],
  live: LiveNodes | null,
): string {
  if (live?.names.size === 0) return 'no node is live'
  if (typeof node === 'string') return `overseer_elect/leader names ${node}, but no session of a live node owns it`
  return candidates.length === 0
    ? 'no node is in the election'
    : `${candidates[0]!.name} heads the election but has not taken over`
}

function ownerText({ node }: Candidate): string {
  return node.session === null ? 'is persistent' : `belongs to session ${hex64(node.session)}, which owns no live node`
}

export function blockedText(head: Candidate): string {
  return `the election is stuck, because its head ${head.node.name} ${ownerText(head)}`
}

export function unblockRemedy({ node }: Candidate): string {
  if (node.session === null) {
    return `Check with "zkops log history" which client created ${node.path}. It never expires.`
  }
  return `Find the client with session ${hex64(node.session)} in "zkops ensemble connections", and check why it is not a live node. The next candidate takes over when that session ends.`
}

export function reportBlocker(election: string, blocker: Candidate, path: string, { report }: Context): void {
  const message = `${election} can get stuck: its candidate ${blocker.node.name} ${ownerText(blocker)}`
  const evidence = { candidate: blocker.node.path }
  report.add('solr.stale-candidate', 'warning', message, { path, evidence, remedy: unblockRemedy(blocker) })
}

function queueOf(root: TreeNode, name: string, context: Context): { queue: OverseerQueue; nodes: readonly TreeNode[] } {
  const directory = descendant(root, 'overseer', name)
  // The other children, `qnr-`, are for responses.
  const nodes = directory?.sortedChildren().filter((child) => child.name.startsWith('qn-')) ?? []
  const items = directory === null ? null : nodes.length
  return { queue: { path: root.below(`overseer/${name}`), items, oldest: ageOf(nodes[0], context) }, nodes }
}

async function readRequests(
  root: TreeNode,
  nodes: readonly TreeNode[],
  context: Context,
): Promise<readonly QueuedRequest[]> {
  const first = nodes.slice(0, MAX_READ_REQUESTS)
  const values = await context.values.all(first.map(({ path }) => path))
  const markers = descendant(root, 'overseer', 'collection-map-running')
  return first.flatMap((node, index) => {
    const request = parseValue(context.report, node.path, values[index]!, REQUEST)
    if (!request) return []
    const running = request.asyncId !== null && markers?.has(`mn-${request.asyncId}`) === true
    return [{ ...request, running, ageMs: ageOf(node, context).ageMs ?? 0 }]
  })
}

function checkQueues(
  path: string,
  updates: OverseerQueue,
  requests: OverseerQueue,
  queued: readonly QueuedRequest[],
  { report }: Context,
): void {
  const minutes = (ms: number): string => plural(Math.floor(ms / 60_000), 'minute')
  const updateMs = updates.oldest.ageMs ?? 0
  if (updateMs > STATE_UPDATE_MS) {
    const message = `${updates.path} has ${plural(updates.items!, 'state update')}, the oldest for ${minutes(updateMs)}, so state.json is stale`
    report.add('solr.queue-stuck', 'error', message, { path, evidence: { items: updates.items, ageMs: updateMs } })
  }

  const old = queued.filter(({ ageMs }) => ageMs > REQUEST_MS)
  // A long task, such as a backup, holds a lock that other requests for its collection wait for.
  const busy = new Set(queued.filter(({ running }) => running).map(({ collection }) => collection))
  const stuck = old.find(({ collection }) => !busy.has(collection))
  const reported = stuck ?? old[0]
  if (reported === undefined) return

  const { operation, collection, ageMs } = reported
  const request = `${operation.toUpperCase()}${collection === null ? '' : ` of ${collection}`}`
  const message = `${requests.path} has ${plural(requests.items!, 'request')}; ${request} has not finished after ${minutes(ageMs)}`
  const details = { path, evidence: { items: requests.items, ageMs } }
  if (stuck === undefined) report.add('solr.in-progress', 'info', message, details)
  else report.add('solr.queue-stuck', 'warning', message, details)
}
