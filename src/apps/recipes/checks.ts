/*
 * Checks the sessions and watches of the contenders for a lock or an election. Each waiter should watch only its
 * predecessor. A herd effect occurs if the deletion of one znode wakes many clients instead.
 */

import { hex64 } from '../../support/bigint.ts'
import type { Context } from '../application.ts'
import type { TreeNode } from '../node.ts'
import type { Contender } from './contenders.ts'
import type { WaitQueue } from './wait-queue.ts'

/** Reports disconnected holders, persistent contenders and herd effects. */
export function checkWaitQueue(path: string, { holders, waiters }: WaitQueue<Contender>, context: Context): void {
  for (const { node } of holders) checkConnected(path, node, context)
  const waitQueue = [...holders, ...waiters]
  for (const { node } of waitQueue.filter(({ node, session }) => session === null && !node.unreadable)) {
    const message = `${node.path} is persistent, so it stays in line after its client stops`
    context.report.add('recipe.persistent-contender', 'warning', message, { path, evidence: { node: node.path } })
  }
  checkHerd(path, waitQueue, context)
}

/** Reports a holder or leader whose client is not connected. */
export function checkConnected(path: string, node: TreeNode, { report, sessions }: Context): void {
  const { session } = node
  if (session === null || !sessions.isDisconnected(session)) return
  const message = `session ${hex64(session)} holds ${path} but is not connected to any member`
  report.add('clients.no-connection', 'warning', message, { path, evidence: { session, node: node.path } })
}

/** More watchers than this on one contender are reported as a herd effect, even if they are not in the wait queue. */
const MAX_OUTSIDE_WATCHERS = 10

/** Reports each contender whose deletion wakes more sessions than the recipe needs. */
function checkHerd(path: string, waitQueue: readonly Contender[], { sessions, report }: Context): void {
  // Null means that the watches are unknown.
  if (sessions.watchers(path) === null) return
  const queuedSessions = new Set(waitQueue.map(({ session }) => session))
  const herdingSessions = findHerdingWaiters(waitQueue, sessions)
  for (const { node, session } of waitQueue) {
    const watchers = [...(sessions.watchers(node.path) ?? [])].filter((watcher) => watcher !== session)
    const outsideWatcherCount = watchers.filter((watcher) => !queuedSessions.has(watcher)).length
    const wakesWaiters = watchers.length > 1 && watchers.some((watcher) => herdingSessions.has(watcher))
    if (outsideWatcherCount <= MAX_OUTSIDE_WATCHERS && !wakesWaiters) continue
    const message = `${watchers.length} sessions watch ${node.path}: its deletion notifies all of them`
    report.add('clients.herd', 'warning', message, { path, evidence: { node: node.path, sessions: watchers.length } })
  }
}

/**
 * The sessions of the exclusive waiters that do not watch their predecessor. Readers are left out, because they wait
 * for the same writer by design. If a waiter does watch its predecessor, its other watches are merely stale.
 */
function findHerdingWaiters(waitQueue: readonly Contender[], sessions: Context['sessions']): ReadonlySet<bigint> {
  const waiters = new Set<bigint>()
  for (const [i, { mode, session }] of waitQueue.entries()) {
    if (i === 0 || mode !== 'exclusive' || session === null) continue
    const predecessor = waitQueue[i - 1]!
    if (!sessions.watchers(predecessor.node.path)?.has(session)) waiters.add(session)
  }
  return waiters
}
