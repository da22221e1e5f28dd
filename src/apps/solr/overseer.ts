/* The overseer of a Solr cluster, its election and its queues. */

import { plural } from '../../support/plural.ts'
import { type Age, ageOf, type Context, readIfPresent } from '../application.ts'
import { jsonObject } from '../format.ts'
import type { TreeNode } from '../node.ts'
import { bytesOf, type Value } from '../values.ts'
import { blockedText, reportBlocker, unblockRemedy } from './blocker.ts'
import { OVERSEER, type Request } from './formats.ts'
import { blockerOf, type Candidate, candidatesOf, descendant, type LiveNodes } from './layout.ts'
import { checkQueues, type OverseerQueue, queueOf, REQUEST_MS, readRequests } from './overseer-queues.ts'

export interface Overseer extends Age {
  /** @description Null if the znode is unreadable or unparsable. */
  readonly node: string | null
  readonly session: bigint | null
}

export interface OverseerState {
  readonly overseer: Overseer | null
  /** @description The nodes in the overseer's election, starting at its head. */
  readonly overseerCandidates: readonly string[]
  /** @description The overseer's two queues: state updates and Collections API requests. */
  readonly queues: readonly OverseerQueue[]
}

/**
 * Reads and checks the overseer, its election and its queues. The result's `requests` are those that the overseer is
 * presumably working on: each is marked as running, or is not overdue yet.
 */
export async function readOverseer(
  root: TreeNode,
  live: LiveNodes | null,
  context: Context,
): Promise<OverseerState & { readonly requests: readonly Request[] }> {
  const leaderZnode = descendant(root, 'overseer_elect', 'leader')
  const candidates = candidatesOf(descendant(root, 'overseer_elect', 'election'))
  const updates = queueOf(root, 'queue', context)
  const requests = queueOf(root, 'collection-queue-work', context)
  // The overseer's name is undefined if the leader znode is missing, and null if its value cannot be read.
  const [overseerName, queuedRequests, clusterPropsValue] = await Promise.all([
    readIfPresent(context, leaderZnode, OVERSEER),
    readRequests(root, requests.nodes, context),
    root.has('clusterprops.json') ? context.values.one(root.below('clusterprops.json')) : undefined,
  ])

  const overseer =
    overseerName === undefined
      ? null
      : { node: overseerName, session: leaderZnode?.session ?? null, ...ageOf(leaderZnode ?? undefined, context) }
  const isDisabled = isOverseerDisabled(clusterPropsValue)
  const isGone = isOverseerGone(overseerName, leaderZnode, live)
  const blocker = blockerOf(candidates, live, context)
  const { path } = root
  if (!isGone) {
    if (blocker !== undefined) reportBlocker("the overseer's election", blocker, path, context)
    checkQueues(path, updates.queue, requests.queue, queuedRequests, context)
  } else if (!isDisabled) {
    reportNoOverseer(path, { node: overseerName, candidates, blocker, live }, updates.queue, requests.queue, context)
  }
  return {
    overseer,
    overseerCandidates: candidates.map(({ name }) => name),
    queues: [updates.queue, requests.queue],
    requests: isGone ? [] : queuedRequests.filter(({ running, ageMs }) => running || ageMs <= REQUEST_MS),
  }
}

function isOverseerDisabled(clusterPropsValue: Value | undefined): boolean {
  const clusterProps = jsonObject(bytesOf(clusterPropsValue) ?? new Uint8Array())
  return String(clusterProps?.overseerEnabled) === 'false'
}

/** True if the leader znode is missing, is not ephemeral or names a stopped node. False if it cannot be read. */
function isOverseerGone(
  overseerName: string | null | undefined,
  leaderZnode: TreeNode | null | undefined,
  live: LiveNodes | null,
): boolean {
  if (overseerName === undefined) return true
  if (overseerName === null) return false
  return live?.names.has(overseerName) === false || !leaderZnode?.session
}

interface OverseerElection {
  /** The Solr node that the leader znode names. Undefined if that znode is missing, and null if it cannot be read. */
  readonly node: string | null | undefined
  readonly candidates: readonly Candidate[]
  readonly blocker: Candidate | undefined
  readonly live: LiveNodes | null
}

function reportNoOverseer(
  path: string,
  { node: overseerName, candidates, blocker, live }: OverseerElection,
  updates: OverseerQueue,
  requests: OverseerQueue,
  context: Context,
): void {
  // A stopped cluster without queued work needs no overseer.
  const queuedCount = (updates.items ?? 0) + (requests.items ?? 0)
  if (live?.names.size === 0 && queuedCount === 0) return

  const isBlocked = overseerName === undefined && blocker !== undefined && blocker === candidates[0]
  const reason = isBlocked ? blockedText(blocker) : absenceText(overseerName, candidates, live)
  const countsText = `${plural(requests.items ?? 0, 'request')} and ${plural(updates.items ?? 0, 'state update')}`
  const message = `the Solr cluster at ${path} has no overseer: ${reason}; ${countsText} are queued, and state.json may be stale`
  const evidence = { requests: requests.items, stateUpdates: updates.items, head: candidates[0]?.node.path }
  context.report.add('solr.no-overseer', 'error', message, {
    path,
    evidence,
    remedy: isBlocked ? unblockRemedy(blocker) : undefined,
  })
}

function absenceText(
  overseerName: string | null | undefined,
  candidates: readonly Candidate[],
  live: LiveNodes | null,
): string {
  if (live?.names.size === 0) return 'no node is live'
  if (overseerName !== undefined && overseerName !== null) {
    return `overseer_elect/leader names ${overseerName}, but no session of a live node owns it`
  }
  return candidates.length === 0
    ? 'no node is in the election'
    : `${candidates[0]!.name} heads the election but has not taken over`
}
